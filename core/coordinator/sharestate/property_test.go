package sharestate

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

func drawWrite(t *rapid.T) Operation {
	op := writeOp(1, 0, kafka.Offset(rapid.IntRange(0, 10).Draw(t, "start")))
	op.DeliveryCompleteCount = rapid.Int32Range(0, 9).Draw(t, "complete")
	for range rapid.IntRange(0, 5).Draw(t, "ranges") {
		first, length := rapid.IntRange(0, 30).Draw(t, "first"), rapid.IntRange(0, 9).Draw(t, "length")
		op.Ranges = append(op.Ranges, span(kafka.Offset(first), kafka.Offset(first+length),
			rapid.SampledFrom([]int8{0, 2, 3, 4}).Draw(t, "state"), rapid.Int16Range(1, 3).Draw(t, "count")))
	}
	return op
}

// In any order and with duplicates, writes give each offset its most advanced state.
//
//soak:random
func TestWritesCommute(t *testing.T) {
	rank := func(r record.Range) []int16 {
		return []int16{min(1, int16(r.State)), r.DeliveryCount, int16(r.State)}
	}
	rapid.Check(t, func(t *rapid.T) {
		writes := rapid.SliceOfN(rapid.Custom(drawWrite), 1, 12).Draw(t, "writes")
		var offsets [40]record.Range
		want := Outcome{StateEpoch: 1}
		for _, op := range writes {
			if op.StartOffset > want.StartOffset ||
				op.StartOffset == want.StartOffset && op.DeliveryCompleteCount > want.DeliveryCompleteCount {
				want.StartOffset, want.DeliveryCompleteCount = op.StartOffset, op.DeliveryCompleteCount
			}
			for _, r := range op.Ranges {
				for o := r.First; o <= r.Last; o++ {
					if slices.Compare(rank(r), rank(offsets[o])) > 0 {
						offsets[o] = span(o, o, r.State, r.DeliveryCount)
					}
				}
			}
		}
		for _, r := range offsets[want.StartOffset:] {
			if r.DeliveryCount > 0 {
				want.Ranges = appendRange(want.Ranges, r)
			}
		}
		w := newWorld(t, rapid.SampledFrom([]int{0, 2, 500}).Draw(t, "updates"), 1<<20)
		w.run(initializeOp(1, 0))
		for range 2 {
			w.run(rapid.Permutation(writes).Draw(t, "order")...)
			if got := w.run(readOp(0))[0]; fmt.Sprint(got) != fmt.Sprint(want) {
				t.Fatalf("got  %+v\nwant %+v", got, want)
			}
		}
	})
}

// Replaying the log gives the same state as the running coordinator has, even when requests
// interleave with pruning.
//
//soak:random
func TestReplayEqualsLiveState(t *testing.T) {
	suite.QuickChecks(t, 30)
	operations := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) Operation {
		write, epoch := drawWrite(t), rapid.Int32Range(1, 2).Draw(t, "epoch")
		return on(kafka.Partition(rapid.IntRange(0, 4).Draw(t, "partition")),
			rapid.SampledFrom([]Operation{write, initializeOp(epoch, -1), write,
				readOp(kafka.LeaderEpoch(epoch)), deleteOp()}).Draw(t, "operation"))
	}), 1, 10)
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t, 3, 320)
		t.Repeat(map[string]func(*rapid.T){
			"requests": func(t *rapid.T) { w.run(operations.Draw(t, "operations")...) },
			"failed write": func(t *rapid.T) {
				q := &Request{Operation: operations.Draw(t, "operations")[0]}
				w.Handle(coordinator.Moment{Wall: 1}, []coordinator.Request{{Body: q}})
			},
			"prune": func(t *rapid.T) {
				start, scan := len(w.log), w.BeginScan()
				for w.commit(w.SnapshotAll(coordinator.Moment{Wall: 2}, scan)) {
					w.run(operations.Draw(t, "operations")...)
				}
				w.Pruned(scan)
				w.log = w.log[start:]
			},
			"delete a topic": func(t *rapid.T) {
				for scan := w.BeginScan(); w.commit(w.RemoveTopics(scan, kafka.TopicID.IsZero)); {
				}
				if key, _, ok := w.partitions.First(); ok && key.Partition.Topic.IsZero() {
					t.Fatalf("%v was not removed", key)
				}
			},
			"": func(t *rapid.T) {
				loaded := New(w.options)
				w.replay(loaded)
				w.VerifyReload(coordinator.Moment{Wall: 1}, w.replay)
				if got, want := describe(loaded), describe(w.Coordinator); got != want {
					t.Fatalf("replayed: %s\nlive: %s", got, want)
				}
			},
		})
	})
}

func describe(c *Coordinator) string {
	text := fmt.Sprintln(c.Redundant(), "redundant records")
	for key, p := range c.partitions.Entries() {
		text += fmt.Sprintln(key, *p)
	}
	return text
}
