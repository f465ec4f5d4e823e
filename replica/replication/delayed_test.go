package replication

import (
	"slices"
	"testing"

	"odradek/dev/testkit/enumerate"
)

// intercept performs a step and the events after it, until a matching message is in flight.
func (w *model) intercept(step string, matches func(*message) bool) *message {
	w.command(step)
	for {
		w.Check()
		if at := slices.IndexFunc(w.inFlight, matches); at >= 0 {
			return w.inFlight[at]
		}
		var events enumerate.Actions
		w.Events(&events)
		if len(events) == 0 {
			w.fail("the message is never sent")
		}
		events[0].Do()
	}
}

// An ISR expansion times out, and its retry is rejected. The leader then commits without the
// follower, so the first attempt must fail when it arrives.
func TestARejectedRetryFencesTheFirstAttempt(t *testing.T) {
	enumerate.Run(t, enumerate.Bounds{}, func(c *enumerate.Case) {
		w := newModel(c, enumerate.DefaultOrder, "1")
		w.prepare("fence 3, heal 3")
		first := w.intercept("wait", func(m *message) bool { return m.kind == "AlterPartition" })
		w.abandon(first)
		w.prepare("fence 3, wait, stall 3, produce 1")
		w.unfence(3)
		w.deliver(first)
		if len(w.committed) != 1 || slices.Contains(w.partition().ISR, 3) {
			w.fail("want a committed record, and an ISR without 3")
		}
	})
}

// A follower reports a record, loses its disk and rejoins the ISR before the report arrives.
func TestAFetchOfAnEarlierProcessCommitsNothing(t *testing.T) {
	enumerate.Run(t, enumerate.Bounds{}, func(c *enumerate.Case) {
		w := newModel(c, enumerate.DefaultOrder, "1")
		w.prepare("stall 2")
		report := w.intercept("produce 1", func(m *message) bool {
			q, fetches := m.body.(*modelFetch)
			return fetches && q.offset == 1
		})
		w.hold(report)
		w.prepare("stall 3, wipe 3, heal 2")
		w.deliver(report)
		if len(w.committed) != 0 || !slices.Contains(w.partition().ISR, 3) {
			w.fail("want no committed record, and an ISR with 3")
		}
	})
}
