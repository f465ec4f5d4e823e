package produce

import (
	"odradek/core/kafka"
	"odradek/core/task"
)

// delayedEntry is an entry that waits for journal space. All later appends of the shard queue
// behind it to preserve request order.
//
// The in-flight limit of each connection bounds the queue.
type delayedEntry struct {
	leg   *produceLeg
	entry int
}

// delayProduce queues an entry and starts appendDelayed if needed.
func (s *Handler) delayProduce(leg *produceLeg, entry int) {
	leg.waiting++
	s.delayed = append(s.delayed, delayedEntry{leg, entry})
	if len(s.delayed) == 1 {
		s.World.Loop.Spawn("produce when the journal has room", s.appendDelayed)
	}
}

// appendDelayed appends the queued entries in order as journal space becomes available.
func (s *Handler) appendDelayed(t *task.Task) {
	s.World.Trace.Sometimes("produce waits for room in the journal", true)
	for len(s.delayed) > 0 {
		d := s.delayed[0]
		e := &d.leg.produce.entries[d.entry]
		for done := false; !done; done = d.leg.appendEntry(s, d.entry) {
			// If the journal has failed, the append reports the error.
			_ = s.store.Journal.AwaitReady(t, max(len(e.records), e.spaceNeeded), kafka.Never)
		}
		// Dequeue only after the append, so that later entries cannot overtake this one.
		s.delayed[0] = delayedEntry{}
		s.delayed = s.delayed[1:]
		d.leg.entryDone()
	}
	s.delayed = nil
}

// WaitingAppends returns the number of appends that wait for journal space.
func (s *Handler) WaitingAppends() int { return len(s.delayed) }
