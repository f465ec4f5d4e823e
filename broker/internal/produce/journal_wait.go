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
func (s *Handler) hostedOf(e *produceEntry) *partition {
	if e.local != nil {
		return e.local
	}
	return s.get(e.id)
}

// queueOf returns the index in Handler.delayed for an entry. hosted may be nil.
func (s *Handler) queueOf(e *produceEntry, hosted *partition) int {
	if len(s.delayedPartitions) > 0 {
		if p, ok := s.delayedPartitions[e.id]; ok {
			return p.queue
		}
	}
	if hosted == nil {
		return 0
	}
	return hosted.Dir.Index
}

// delayProduce queues an entry and starts appendDelayed if needed.
func (s *Handler) delayProduce(leg *produceLeg, entry, queue int) {
	leg.waiting++
	s.countDelayed(leg.produce.entries[entry].id, queue, 1)
	s.delayed[queue] = append(s.delayed[queue], delayedEntry{leg, entry})
	if len(s.delayed[queue]) == 1 {
		s.World.Loop.Spawn("produce when the journal has room",
			func(t *task.Task) { s.appendDelayed(t, queue) })
	}
}

func (s *Handler) countDelayed(id kafka.TopicPartition, queue, change int) {
	if n := s.delayedPartitions[id].entries + change; n > 0 {
		s.delayedPartitions[id] = delayedPartition{queue, n}
	} else {
		delete(s.delayedPartitions, id)
	}
}

// appendDelayed appends the entries of a queue in order as journal space becomes available.
func (s *Handler) appendDelayed(t *task.Task, queue int) {
	s.World.Trace.Sometimes("produce waits for room in the journal", true)
	for len(s.delayed[queue]) > 0 {
		d := s.delayed[queue][0]
		e := &d.leg.produce.entries[d.entry]
		for done := false; !done; done = d.leg.appendEntry(s, d.entry, s.hostedOf(e)) {
			if hosted := s.hostedOf(e); hosted != nil {
				hosted.awaitSpace(t, e)
			}
		}
		// Dequeue only after the append, so that later entries cannot overtake this one.
		s.delayed[queue][0] = delayedEntry{}
		s.delayed[queue] = s.delayed[queue][1:]
		s.countDelayed(e.id, queue, -1)
		d.leg.entryDone()
	}
	s.delayed[queue] = nil
}

// awaitSpace waits for both conditions of isCongested to end.
func (h *partition) awaitSpace(t *task.Task, e *produceEntry) {
	h.Dir.Logs.Pace(t)
	// If the journal has failed, the append reports the error.
	_ = h.Log.AwaitReady(t, max(len(e.records), e.spaceNeeded), kafka.Never)
}

// WaitingAppends returns the number of appends that wait for journal space.
func (s *Handler) WaitingAppends() (count int) {
	for _, queue := range s.delayed {
		count += len(queue)
	}
	return count
}

// WaitingAppendsIn is WaitingAppends for one log directory.
func (s *Handler) WaitingAppendsIn(d *storage.Dir) int { return len(s.delayed[d.Index]) }
