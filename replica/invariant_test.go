package replica

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/kafka"

	"pgregory.net/rapid"
)

// For any sequence of metadata changes, every waiter is completed exactly once. Only a leader
// acknowledges, and only offsets below the high watermark, which never decreases.
//
//soak:random
func TestEveryWaiterCompletesOnce(t *testing.T) {
	acknowledged, abandoned := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t)
		defer w.loop.Close()
		r := w.replica
		ends := map[string]kafka.Offset{}
		waiting, readers := map[string]bool{}, map[string]*reader{}
		w.report = func(waiter, outcome string) {
			if !waiting[waiter] {
				t.Fatalf("%s is told %q and did not wait", waiter, outcome)
			}
			delete(waiting, waiter)
			switch outcome {
			case "look again":
				readers[waiter].Unwatch()
			case "acknowledged":
				acknowledged++
				if !r.Leads() || ends[waiter] > r.HighWatermark() {
					t.Fatalf("%s has offset %d acknowledged, by a %s", waiter, ends[waiter], w.state())
				}
			case "abandoned":
				abandoned++
				if r.Leads() {
					t.Fatalf("%s is abandoned by a leader", waiter)
				}
			}
		}
		leaders := map[string]kafka.BrokerID{"lead": self, "another": 2, "nobody": kafka.NoBroker}
		highWatermark, epoch := kafka.Offset(0), kafka.LeaderEpoch(0)
		ops := rapid.SampledFrom([]string{"lead", "lead", "another", "nobody", "turn", "settle", "read",
			"delete", "produce", "produce", "produce", "produce"})
		for i, op := range rapid.SliceOfN(ops, 20, 80).Draw(t, "ops") {
			name := fmt.Sprint(op, " ", i)
			switch op {
			case "lead", "another", "nobody":
				epoch++
				r.SetLeader(leaders[op], epoch)
			case "turn":
				w.loop.Turn(w.loop.Now())
			case "settle":
				w.settle()
			default:
				if r.Leads() {
					waiting[name] = true
					w.begin(t, op, name, ends, readers)
				}
			}
			if r.HighWatermark() < highWatermark {
				t.Fatalf("the highWatermark falls from %d to %d", highWatermark, r.HighWatermark())
			}
			highWatermark = r.HighWatermark()
			for waiter := range waiting {
				if !r.Leads() && !strings.HasPrefix(waiter, "delete") {
					t.Fatalf("%s waits for a %s", waiter, w.state())
				}
			}
		}
		w.settle()
		for waiter := range waiting {
			if !strings.HasPrefix(waiter, "read") {
				t.Errorf("%s was never told, by a %s", waiter, w.state())
			}
		}
	})
	if acknowledged == 0 || abandoned == 0 {
		t.Errorf("%d were acknowledged and %d abandoned", acknowledged, abandoned)
	}
}

// begin starts the read, delete or produce operation op, whose waiter is called name.
func (w *world) begin(t *rapid.T, op, name string, ends map[string]kafka.Offset,
	readers map[string]*reader) {
	switch op {
	case "read":
		readers[name] = w.read(name)
	case "delete":
		before := rapid.Int64Range(0, int64(w.replica.HighWatermark())).Draw(t, "before")
		w.deleteRecords(name, kafka.Offset(before))
	case "produce":
		end, err := w.append(1 + len(name)%3)
		if err != nil {
			t.Fatal(err)
		}
		ends[name] = end
		w.replica.AwaitHighWatermark(end, &producer{w, name}, 0)
	}
}
