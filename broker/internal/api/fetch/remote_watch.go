package fetch

import (
	"odradek/core/kafka"
	"odradek/replica"
)

// remoteWatch watches the partitions of a leg on another shard, until the first of them advances.
// It has copies of what it needs, so the fetch may continue before the watch has stopped.
type remoteWatch struct {
	origin int
	// fetch is used only by the origin shard, and is nil after the wait.
	fetch *fetch
	// Only the partitions' shard uses these fields. owner is set while the watches are registered.
	owner      *Handler
	limits     fetchLimits
	partitions []watchedPartition
}

type watchedPartition struct {
	id    kafka.TopicPartition
	mark  kafka.Offset
	watch replica.Watch
}

// The fetch's shard sends startWatch and stopWatch. The partitions' shard sends watchFired.
type (
	startWatch struct{ *remoteWatch }
	stopWatch  struct{ *remoteWatch }
	watchFired struct{ *remoteWatch }
)

func (leg *fetchLeg) watchRemote() {
	f := leg.fetch
	w := &remoteWatch{origin: f.handler.Index(), fetch: f, limits: leg.limits,
		partitions: make([]watchedPartition, len(leg.entries))}
	for n, i := range leg.entries {
		w.partitions[n] = watchedPartition{id: f.entries[i].id, mark: f.entries[i].outcome.mark}
	}
	leg.remote = w
	f.handler.World.Shards.Send(leg.shard, startWatch{w})
}

func (leg *fetchLeg) unwatchRemote() {
	w := leg.remote
	leg.remote = nil
	w.fetch = nil
	leg.fetch.handler.World.Shards.Send(leg.shard, stopWatch{w})
}

func (e startWatch) apply(h *Handler) {
	e.owner = h
	for i := range e.partitions {
		p := &e.partitions[i]
		p.watch.Owner = e.remoteWatch
		unchanged := h.get(p.id).watchSince(p.mark, &p.watch, &e.limits)
		if !unchanged {
			e.Moved(nil)
			return
		}
	}
}

func (e stopWatch) apply(*Handler) { e.stop() }

func (e watchFired) apply(*Handler) {
	if e.fetch != nil {
		e.fetch.wake()
	}
}

// Moved implements replica.Watcher.
func (w *remoteWatch) Moved(*replica.Watch) {
	w.owner.World.Shards.Send(w.origin, watchFired{w})
	w.stop()
}

func (w *remoteWatch) stop() {
	w.owner = nil
	for i := range w.partitions {
		w.partitions[i].watch.Unwatch()
	}
}
