package campaign

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"odradek/core/order"
	"odradek/jepsen/check"
	"odradek/jepsen/history"
	"odradek/sim"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/trace"
)

// afterPowerLoss ends the names of topics and clients after a power loss that may lose records.
// Each topic then restarts with its surviving records; see scenarios.ResumeAfterPowerLoss.
const afterPowerLoss = "~2"

// WriteHistory is like Do, but also writes the clients' operations on the logs, and the faults, in
// the format of docs/reference/history-format.md. The error is that of out.
//
// The history lacks groups, share groups and the model client. A run that violates an internal
// invariant makes no final reads, so its history is undecided unless it already shows an anomaly.
func WriteHistory(out io.Writer, c sim.Config) (*Result, error) {
	c.Record = true
	result, r := do(c, nil)
	w := history.NewWriter(out, fmt.Sprintf("sim run, seed %d, workload %s, hash %.16s", c.Seed,
		cmp.Or(c.Workload, Mixed), result.Report.Hash))
	if r != nil {
		r.writeHistory(w, result.Report.Recording)
	}
	if r == nil || !r.completed {
		w.Write(history.Event{Type: history.Incomplete,
			Text: "the run ended early: " + result.Report.Failure.Error()})
	}
	return result, w.Close()
}

func (r *Run) writeHistory(w *history.Writer, recording *trace.Recording) {
	h := r.harness
	if h.Cluster.LossAllowed() {
		w.Write(history.Event{Type: history.Topic, Rules: history.Rules{Lossy: true}})
	}
	faults := faultsOf(recording)
	if r.completed {
		// Later faults belong to checks outside the history, and would leave it undecided.
		faults = slices.DeleteFunc(faults, func(e history.Event) bool {
			return e.Time > r.finalScanAt || (e.Time == r.finalScanAt && e.Type == history.Fault)
		})
	}
	for _, e := range r.operations(recording) {
		for len(faults) > 0 && faults[0].Time < e.Time {
			w.Write(faults[0])
			faults = faults[1:]
		}
		w.Write(e)
	}
	for _, e := range faults {
		w.Write(e)
	}
}

func (r *Run) operations(recording *trace.Recording) []history.Event {
	h := r.harness
	timeOf := func(e check.Event) time.Duration {
		return time.Duration(recording.Stamped(max(int64(e), 1)))
	}
	conversion := history.Conversion{
		Time:         timeOf,
		Process:      h.ClientOf,
		Transactions: clients.HistoryOf(r.workloads),
	}
	first := cmp.Or(h.BeforePowerLoss, &h.Recorder)
	events := history.FromCheck(conversion, first.Histories(h.Ledger)...)
	if h.BeforePowerLoss == nil {
		return events
	}
	conversion.Transactions = nil
	for e := range conversion.Events(h.Recorder.Histories(h.Ledger)...) {
		for _, name := range []*string{&e.Topic, &e.TopicID, &e.Process} {
			if *name != "" {
				*name += afterPowerLoss
			}
		}
		events = append(events, e)
	}
	return events
}

// faultsOf returns the alarms of a run as instants, and the downtimes of nodes as intervals.
func faultsOf(recording *trace.Recording) (events []history.Event) {
	begin := func(at time.Duration, who, text string) int64 {
		id := int64(len(events) + 1)
		events = append(events, history.Event{Type: history.Fault, ID: id, Time: at, Process: who,
			Text: text})
		return id
	}
	for _, n := range recording.Notes {
		if n.Alarm && n.Kind != "starts" {
			begin(time.Duration(n.At), cmp.Or(n.Who, "world"), n.Text())
		}
	}
	previous := map[string]trace.Process{}
	for _, p := range recording.Processes {
		if before, restarted := previous[p.Node]; restarted {
			id := begin(time.Duration(min(before.Until, p.From)), p.Node, p.Node+" is down")
			events = append(events, history.Event{Type: history.Heal, ID: id, Time: time.Duration(p.From)})
		}
		previous[p.Node] = p
	}
	order.SortStable(events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	return events
}
