package share

import (
	"slices"

	"odradek/broker/internal/persister"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/sharepartition"
	"odradek/core/task"
)

// entry is one partition of a session.
type entry struct {
	id kafka.TopicPartition
	// unreported is set if the entry is new or its last result was an error. The next response then
	// includes the partition even if it has no records.
	unreported bool
	// partition is used only on the shard that owns it. A partition numbers its reads of the stored
	// share state, and read is the number of the one that must succeed before the entry acquires
	// records.
	partition *partition
	read      uint64
	outcome
}

// outcome is an entry's part of the current fetch.
type outcome struct {
	code kafka.ErrorCode
	// records is pinned, if it has a file.
	records  env.Chunk
	acquired []sharepartition.Range
	// bound is set once the fetch has found the share partition. served is set once the fetch was
	// allowed to acquire records. queued is set while it waits in the partition's queue.
	bound, served, queued bool
	confirmation          confirmation
}

// leg is the part of a fetch for one shard.
type leg struct {
	request       *request
	shard, origin int
	entries       []*entry
	// due is used only on the origin shard, which has the connection. It is set if calling visit may
	// find records.
	due bool
	// queues and woken are used only on the leg's shard.
	queues []*partition
	woken  bool
}

// visit acquires records on the leg's shard, or queues for them.
func (l *leg) visit(t *task.Task, h *Handler) {
	r := l.request
	l.woken = true // suppresses wake-ups during the visit
	l.bind(t, h)
	deadline := t.Now().Plus(staleAfter)
	for entries := range slices.Chunk(l.entries, h.confirmationsMax) {
		r.acquireFrom(t, entries, deadline)
	}
	if r.waits && !r.hasRecords {
		l.enqueue(h)
	} else {
		l.dequeue()
	}
}

// acquireFrom acquires records from some entries of a leg, until the response is full.
func (r *request) acquireFrom(t *task.Task, entries []*entry, deadline kafka.Instant) {
	// start the writes that confirm leadership first, so that they overlap
	for _, e := range entries {
		if !r.isFull() && e.isUsable() {
			r.requestConfirmation(e)
		}
	}
	for _, e := range entries {
		t.Pace(1)
		if !e.isUsable() {
			continue
		}
		e.served = true
		if !r.isFull() && r.awaitConfirmation(t, e, deadline) {
			e.partition.acquire(t, &r.fetch, &e.outcome)
		}
	}
}

// bind finds the share partitions of the entries, and briefly waits for their state.
func (l *leg) bind(t *task.Task, h *Handler) {
	for _, e := range l.entries {
		t.Pace(1)
		e.bind(h, l.request)
	}
	for _, e := range l.entries {
		for e.code == kafka.None && !e.isUsable() && e.partition.awaitRead(t) {
			e.bind(h, l.request)
		}
	}
}

// bind attaches an entry to its share partition, or sets its error.
func (e *entry) bind(h *Handler, r *request) {
	switch p := e.partition; {
	case e.code != kafka.None:
		return
	case p != nil && !p.isClosed():
		if p.isStale() {
			e.read = max(e.read, p.reads.done+1)
			e.requestRead(r)
		}
	case p != nil && e.bound && !p.wasReset:
		e.code = p.code
		return
	default:
		e.queued = false
		key := persister.Key{Group: r.key.group, Partition: e.id}
		e.partition, e.code = h.open(key, r.raw.Caller.ClientID)
		if e.code != kafka.None {
			// A limit lasts for a while, so the fetch waits; see mayFindRecords.
			e.bound = e.bound || e.code == kafka.ErrKafkaStorageError
			return
		}
		// Require a state read that begins after now. An operator can reset offsets only while the group
		// is empty, so the members that fetch after a reset have new entries, and this read detects the
		// reset.
		e.read = e.partition.reads.begun + 1
		e.requestRead(r)
	}
	e.bound, e.partition.used = true, h.World.Loop.Now()
}

func (e *entry) requestRead(r *request) {
	if p := e.partition; len(r.entries) > p.handler.narrowEntries {
		p.requestReadInTurn(e.read)
	} else {
		p.requestRead(e.read)
	}
}

func (e *entry) isUsable() bool {
	return e.code == kafka.None && !e.partition.isClosed() && e.partition.reads.done >= e.read
}
