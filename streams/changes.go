package streams

import "odradek/internal/client/manifest"

// ErrIncompatible is wrapped by the error of [App.Run] if the topology or its topics have changed
// in a way that would give wrong results, or that requires other instances to stop first. The error
// lists the differences and the ways to resolve them.
var ErrIncompatible error = manifest.ErrIncompatible

// RenameStore makes the store that is now called name continue the one that was created as
// original. The store keeps that changelog, so the call must stay in the code. It deploys by
// rolling restart.
//
// Nothing is copied, and instances with either name can run in one group.
//
// Some steps derive further names from theirs, such as <name>-timers, and each needs its own call.
// The error of [App.Run] lists the calls.
func (t *Topology) RenameStore(original, name string) { t.builder.Rename(true, original, name) }

// RenameRepartition is [Topology.RenameStore] for a repartition topic and its unprocessed records.
func (t *Topology) RenameRepartition(original, name string) {
	t.builder.Rename(false, original, name)
}

// DiscardStore consents to deleting a store's data, if this deployment cannot use it: for example
// because the store was removed or has another window size. A store that remains starts empty at
// the committed offsets, and requires all earlier instances to stop first. A removed store's
// changelog is deleted at the end of a rolling restart. A store without a conflict keeps its data.
//
// The reason is any text that identifies the change. A call takes effect only in the first
// deployment that has it with that reason, so it may stay in the code.
func (t *Topology) DiscardStore(name, reason string) {
	t.builder.Declare(manifest.DiscardStore, name, reason)
}

// DiscardRepartition is [Topology.DiscardStore] for the unprocessed records of a repartition topic.
func (t *Topology) DiscardRepartition(name, reason string) {
	t.builder.Declare(manifest.DiscardRepartition, name, reason)
}

// DiscardOffsets consents to reading an input from its beginning into the existing state, if the
// topic was recreated or its committed offsets are lost. See [Topology.DiscardStore] for the
// reason.
func (t *Topology) DiscardOffsets(topic, reason string) {
	t.builder.Declare(manifest.DiscardOffsets, topic, reason)
}

// Keep declares that the data of the named store or repartition topic stays valid despite a
// difference that the library cannot judge: another codec, input, class of step, session gap, join
// window or emission mode, or a JSON field that replaces another. For example, a key codec's type
// may have been renamed. Keep also accepts that a new [FromTable] or [GroupTableBy] lacks the rows
// that the application has already read. It does not apply to another kind or size of window. See
// [Topology.DiscardStore] for the reason.
func (t *Topology) Keep(name, reason string) { t.builder.Declare(manifest.Keep, name, reason) }
