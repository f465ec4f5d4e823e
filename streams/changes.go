package streams

import "odradek/client/manifest"

// ErrIncompatible is wrapped by the error of [App.Run] if the topology or its topics have changed
// in a way that would give wrong results, or that requires other instances to stop first. The error
// lists the differences and the ways to resolve them.
//
// These changes need only a rolling restart:
//
//   - Add, remove or change a stateless step, an input, a pattern or an output, or reorder
//     pipelines. For merged inputs, see [Stream.Merge].
//   - Add a store or a repartition topic. A new store starts empty at the committed offsets.
//   - Add or remove a field of a JSON value, or change a custom value codec. The codec must read
//     the stored values.
//   - Change a grace period, a retention or a [TTL].
//   - Make a table [Versioned]. The reverse removes a store.
//
// Splitting or merging subtopologies, as a join of two pipelines does, requires all instances to
// stop first. These changes need a call, or else `odradek streams reset`:
//
//   - Rename a store, a processor with timers, a join or a repartition topic:
//     [Topology.RenameStore] or [Topology.RenameRepartition].
//   - Remove a store or a repartition topic, or delete its topic: [Topology.DiscardStore] or
//     [Topology.DiscardRepartition].
//   - Change the size, advance or kind of a window, or the kind of a store: DiscardStore.
//   - Change a key codec, the fields of a JSON key, a built-in value codec, a session gap, a join
//     window or EmitOnClose: DiscardStore, or [Topology.Keep] if the data stays valid.
//   - Feed a store from other inputs, add or remove a repartition step before it, move it to
//     another class of step, or change a foreign-key join between inner and left: DiscardStore or
//     Keep.
//   - Rename a field of a JSON value, or replace one with another: DiscardStore, or Keep to start
//     the new field at zero. Keeping the old name in the field's tag avoids the change.
//   - Read an input with [FromTable] that was read as a stream: Keep, to start without its rows.
//     `odradek streams reset --input` loads them instead.
//   - Add a [GroupTableBy] over a table that has rows, or discard such a table: Keep.
//   - Recreate an input, or lose its committed offsets: [Topology.DiscardOffsets].
//   - Lose unprocessed input, or the start of a table's topic, to retention or DeleteRecords:
//     `odradek streams reset --accept-loss`.
//   - Add partitions to an input that a store depends on: DiscardStore. Also add a
//     [Stream.Repartition] before the store, because a key's old and new records are in different
//     partitions.
//
// Renaming a store, removing it and Keep deploy by rolling restart. To discard the data of a store
// that remains, stop all instances first. A store or repartition topic without data needs no call
// if all instances stop first.
//
// Outputs and the topics of global tables may be recreated or get more partitions. An input may get
// more partitions if no store depends on it, or if it is repartitioned first.
//
// A rollback needs what the reverse change needs. Without those calls, the older instances run
// beside the newer ones, and all stop when the last newer one does. A call that resolves no
// conflict is logged.
//
// An instance makes the comparison before it processes anything, and again at rebalances. It cannot
// see a change in what callbacks or custom codecs do.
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
