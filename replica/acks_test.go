package replica

import (
	"slices"
	"testing"

	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"

	"pgregory.net/rapid"
)

// recordingWaiter records the callbacks that it receives.
type recordingWaiter struct {
	acknowledged, abandoned []int
}

func (w *recordingWaiter) Acknowledged(tag int) { w.acknowledged = append(w.acknowledged, tag) }
func (w *recordingWaiter) Abandoned(tag int)    { w.abandoned = append(w.abandoned, tag) }

func TestAcknowledgementsComeInOrderOfOffsets(t *testing.T) {
	var q ackQueue
	var waiter recordingWaiter
	for tag, offset := range []kafka.Offset{10, 20, 15, 20, 30} {
		q.push(ack{offset: offset, waiter: &waiter, tag: tag})
	}
	q.release(9)
	if len(waiter.acknowledged) != 0 {
		t.Fatalf("told too early: %v", waiter.acknowledged)
	}
	q.release(20)
	if want := []int{0, 2, 1, 3}; !slices.Equal(waiter.acknowledged, want) {
		t.Fatalf("told %v, want %v", waiter.acknowledged, want)
	}
	q.abandon()
	if want := []int{4}; !slices.Equal(waiter.abandoned, want) || q.count != 0 {
		t.Fatalf("abandoned %v", waiter.abandoned)
	}
}

// TestWaitersCompleteOnTime checks that no waiter is completed early or lost.
//
//soak:random
func TestWaitersCompleteOnTime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var q ackQueue
		var waiter recordingWaiter
		offsets := rapid.SliceOfN(rapid.Int64Range(1, 50), 0, 60).Draw(t, "offsets")
		mark := kafka.Offset(0)
		for tag, offset := range offsets {
			q.push(ack{offset: kafka.Offset(offset), waiter: &waiter, tag: tag})
			if rapid.Bool().Draw(t, "advance") {
				mark = max(mark, kafka.Offset(rapid.Int64Range(0, 50).Draw(t, "mark")))
				q.release(mark)
			}
			waiting := 0
			for i := range tag + 1 {
				reached := kafka.Offset(offsets[i]) <= mark
				was := slices.Contains(waiter.acknowledged, i)
				if was && !reached {
					t.Fatalf("%d was told at %d", offsets[i], mark)
				}
				if !was {
					waiting++
				}
			}
			if waiting != q.count {
				t.Fatalf("%d wait, the queue has %d", waiting, q.count)
			}
		}
		q.release(50)
		if len(waiter.acknowledged) != len(offsets) {
			t.Fatalf("%d of %d were told", len(waiter.acknowledged), len(offsets))
		}
	})
}

// countingWatcher counts its notifications, and may end its own watch.
type countingWatcher struct {
	times int
	once  bool
}

func (c *countingWatcher) Moved(w *Watch) {
	c.times++
	if c.once {
		w.Unwatch()
	}
}

func TestWatchersAreNotifiedUntilTheyUnwatch(t *testing.T) {
	var l watchList
	once, always := &countingWatcher{once: true}, &countingWatcher{}
	a, b, c := &Watch{Owner: once}, &Watch{Owner: always}, &Watch{Owner: once}
	l.add(a)
	l.add(b)
	l.add(c)
	l.notify()
	l.notify()
	if once.times != 2 || always.times != 2 {
		t.Fatalf("told %d and %d times", once.times, always.times)
	}
	b.Unwatch()
	b.Unwatch()
	l.notify()
	if always.times != 2 || l.first != nil || l.last != nil {
		t.Fatal("an ended watch was told")
	}
}
