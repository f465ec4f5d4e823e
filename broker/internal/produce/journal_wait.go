package produce

import (
	"odradek/broker/internal/storage"
	"odradek/core/kafka"
	"odradek/core/task"
)

// delayedEntry is an entry that waits for journal space. All later appends to its log directory
// queue behind it to preserve request order.
//
// The in-flight limit of each connection bounds the queues.
type delayedEntry struct {
	leg   *produceLeg
	entry int
}

// delayedPartition keeps a partition's waiting entries in one queue, even if it changes directory.
type delayedPartition struct{ queue, entries int }

// hostedOf returns the partition of an entry, or nil if it is not open.
func (h *Handler) hostedOf(e *produceEntry) *partition {
	if e.local != nil {
		return e.local
	}
	return h.get(e.id)
}

// queueOf returns the index in Handler.delayed for an entry. hosted may be nil.
func (h *Handler) queueOf(e *produceEntry, hosted *partition) int {
	if len(h.delayedPartitions) > 0 {
		if p, ok := h.delayedPartitions[e.id]; ok {
			return p.queue
		}
	}
	if hosted == nil {
		return 0
	}
	return hosted.Dir.Index
}

// delayProduce queues an entry and starts appendDelayed if needed.
func (h *Handler) delayProduce(leg *produceLeg, entry, queue int) {
	leg.waiting++
	h.countDelayed(leg.produce.entries[entry].id, queue, 1)
	h.delayed[queue] = append(h.delayed[queue], delayedEntry{leg, entry})
	if len(h.delayed[queue]) == 1 {
		h.World.Loop.Spawn("produce when the journal has room",
			func(t *task.Task) { h.appendDelayed(t, queue) })
	}
}

func (h *Handler) countDelayed(id kafka.TopicPartition, queue, change int) {
	if n := h.delayedPartitions[id].entries + change; n > 0 {
		h.delayedPartitions[id] = delayedPartition{queue, n}
	} else {
		delete(h.delayedPartitions, id)
	}
}

// appendDelayed appends the entries of a queue in order as journal space becomes available.
func (h *Handler) appendDelayed(t *task.Task, queue int) {
	h.World.Trace.Sometimes("produce waits for room in the journal", true)
	for len(h.delayed[queue]) > 0 {
		d := h.delayed[queue][0]
		e := &d.leg.produce.entries[d.entry]
		t.Pace(workOf(e, h.hostedOf(e)))
		for done := false; !done; done = d.leg.appendEntry(h, d.entry, h.hostedOf(e)) {
			if hosted := h.hostedOf(e); hosted != nil {
				hosted.awaitSpace(t, e)
			}
		}
		// Dequeue only after the append, so that later entries cannot overtake this one.
		h.delayed[queue][0] = delayedEntry{}
		h.delayed[queue] = h.delayed[queue][1:]
		h.countDelayed(e.id, queue, -1)
		d.leg.entryDone()
	}
	h.delayed[queue] = nil
}

// awaitSpace waits until the conditions that isCongested checks have cleared.
func (p *partition) awaitSpace(t *task.Task, e *produceEntry) {
	p.Dir.Logs.Pace(t)
	// If the journal has failed, the append reports the error.
	_ = p.Log.AwaitReady(t, max(len(e.records), e.spaceNeeded), kafka.Never)
}

// WaitingAppends returns the number of appends that wait for journal space.
func (h *Handler) WaitingAppends() (count int) {
	for _, queue := range h.delayed {
		count += len(queue)
	}
	return count
}

// WaitingAppendsIn is WaitingAppends for one log directory.
func (h *Handler) WaitingAppendsIn(d *storage.Dir) int { return len(h.delayed[d.Index]) }
