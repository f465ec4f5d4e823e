package txn_test

import (
	"fmt"
	"math"
	"strings"
	"time"

	"odradek/core/coordinator"
	"odradek/core/coordinator/txn"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

// world runs a coordinator as the broker does, and records its output.
type world struct {
	t        rapid.TB
	machine  *txn.Coordinator
	settings txn.Settings
	now      kafka.Instant
	ids      kafka.ProducerID
	log      []coordinator.Record
	// ends holds the transactions with markers to write.
	ends    []txn.End
	tickets coordinator.Ticket
	out     strings.Builder
}

func newWorld(t rapid.TB) *world {
	w := &world{t: t, settings: txn.Settings{TimeoutMaxMs: 900_000, ExpirationMs: 604_800_000,
		Version: 2}}
	w.reload()
	return w
}

func (w *world) printf(format string, args ...any) { fmt.Fprintf(&w.out, format+"\n", args...) }

func (w *world) moment() coordinator.Moment {
	wall := kafka.Timestamp(int64(w.now) / int64(time.Millisecond))
	return coordinator.Moment{Now: w.now, Wall: wall}
}

// reload loads a new coordinator from the compacted log.
func (w *world) reload() {
	last := map[string]int{}
	for i, r := range w.log {
		last[string(r.AppendKey(nil))] = i
	}
	w.ends = nil
	w.machine = txn.New(txn.Options{
		Settings: func() txn.Settings { return w.settings },
		ProducerID: func() (kafka.ProducerID, bool) {
			w.ids++
			return w.ids, true
		},
		Decided:       func(end txn.End) { w.ends = append(w.ends, end) },
		BatchBytesMax: func() int { return 1 << 20 },
	})
	for i, r := range w.log {
		if last[string(r.AppendKey(nil))] != i {
			continue
		}
		read, err := w.machine.Parse(r.AppendKey(nil), r.AppendValue(nil))
		if err != nil {
			w.t.Fatal(err)
		}
		w.machine.Apply(read)
	}
	w.step(w.machine.Loaded(w.moment()))
}

// step applies a decision's records and then prints its responses, in the runtime's order.
func (w *world) step(d coordinator.Decision) {
	for _, r := range d.Records {
		w.log = append(w.log, r)
		one := r.(*record.Transaction)
		if one.Value == nil {
			w.printf("log:    %s gone", one.ID)
		} else {
			v := one.Value
			text := fmt.Sprintf("%s %v %d/%d", one.ID, v.State, v.ProducerID, v.Epoch)
			if v.NextProducerID != kafka.NoProducerID {
				text += fmt.Sprintf(", then %d", v.NextProducerID)
			}
			for _, p := range v.Partitions {
				text += fmt.Sprintf(" %s-%d", p.Topic, p.Partition)
			}
			w.printf("log:    %s", text)
		}
		w.machine.Apply(r)
	}
	for _, a := range d.Responses {
		w.printf("answer: %s", formatResponse(a.Response))
	}
	w.machine.Verify()
}

func (w *world) exhaust() {
	last := *w.log[len(w.log)-1].(*record.Transaction)
	last.Value = new(*last.Value)
	last.Value.Epoch = math.MaxInt16 - 1
	w.step(coordinator.Decision{Records: []coordinator.Record{&last}})
}

func (w *world) send(q kmsg.Request) {
	w.tickets++
	d, taken := w.machine.Handle(w.moment(), []coordinator.Request{{Ticket: w.tickets, Body: q}})
	if taken != 1 || len(d.Responses) != 1 {
		w.t.Fatalf("%d requests taken, %d answers", taken, len(d.Responses))
	}
	w.step(d)
}

// pass advances the clock and fires timeouts.
func (w *world) pass(d time.Duration) {
	end := w.now.Plus(d)
	for w.machine.NextDeadline() <= end {
		w.now = max(w.now, w.machine.NextDeadline())
		w.step(w.machine.Expire(w.moment()))
	}
	w.now = end
}

// writeMarkers writes the markers of the named partitions, or of all if names is empty.
func (w *world) writeMarkers(names []string) {
	ends := w.ends
	w.ends = nil
	for i := range ends {
		end, left := &ends[i], []record.Partition{}
		verdict := "abort"
		if end.Committed {
			verdict = "commit"
		}
		for _, p := range end.Partitions {
			if name := fmt.Sprintf("%s-%d", p.Topic, p.Partition); len(names) > 0 &&
				!strings.Contains(" "+strings.Join(names, " ")+" ", " "+name+" ") {
				left = append(left, p)
				continue
			}
			w.printf("marker: %s-%d %s %d/%d", p.Topic, p.Partition, verdict, end.ProducerID, end.Epoch)
			w.machine.MarkerWritten(end, p)
		}
		if end.Partitions = left; len(left) > 0 {
			w.ends = append(w.ends, *end)
			continue
		}
		w.step(w.machine.Complete(w.moment(), end))
	}
}
