package checker

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"
	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/jepsen/history"
)

func mustCheck(events []history.Event) *Report {
	return suite.Must(Check(context.Background(), events, Options{}))
}

func explain(events []history.Event, report *Report) string {
	var text strings.Builder
	suite.MustSucceed(history.Write(&text, "", events))
	suite.MustSucceed(report.WriteText(&text))
	return text.String()
}

func TestLegalHistoriesPass(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := drawWorkload(t)
		events := w.events()
		report := mustCheck(events)
		a := report.analyses[0]
		want := Pass
		guessMayFail := w.Values > 0 && (w.BatchMax > 1 || w.Transactions || w.Compaction)
		if guessMayFail && report.Records.Ambiguous > 0 {
			want = Undecided
		}
		if report.Result != want || report.Searched != len(a.claims) {
			t.Fatal(explain(events, report))
		}
		if a.search(rapid.IntRange(1, 9).Draw(t, "window")) != nil {
			t.Fatal("a small window is rejected\n", explain(events, report))
		}
		prefix := events[:rapid.IntRange(0, len(events)).Draw(t, "prefix")]
		if report := mustCheck(prefix); report.Result == Fail {
			t.Fatal(explain(prefix, report))
		}
	})
}

// No choice of records and reads turns a legal history into a counterexample.
func TestProjectionsOfLegalHistoriesAreLegal(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		events := drawWorkload(t).events()
		report := mustCheck(events)
		a := report.analyses[0]
		indexes := rapid.SliceOfNDistinct(rapid.IntRange(0, len(a.log)-1), 0, 2, rapid.ID)
		proof := evidence{analysis: a}
		for _, i := range indexes.Draw(t, "entries") {
			proof.entries = append(proof.entries, a.log[i])
		}
		for range 4 {
			proof = proof.with(a.reads[rapid.IntRange(0, len(a.reads)-1).Draw(t, "read")])
		}
		if proof.problem().solve() != porcupine.Ok || proof.minimal().problem().solve() != porcupine.Ok {
			t.Fatal(proof.lines(), explain(events, report))
		}
	})
}

func TestPlantedAnomaliesFail(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := drawWorkload(t)
		w.Compaction, w.Deletion, w.Retries = false, false, false
		events := w.events()
		var acknowledged []*entry
		for _, e := range mustCheck(events).analyses[0].log {
			if e.acknowledged {
				acknowledged = append(acknowledged, e)
			}
		}
		victim := acknowledged[rapid.IntRange(0, len(acknowledged)-1).Draw(t, "victim")]
		scan := &events[len(events)-1]
		i := slices.IndexFunc(scan.Records, func(r history.Record) bool {
			return r.Offset == victim.offset
		})
		plantable := []string{LostWrite, PhantomRead, InconsistentOffsets, NonmonotonicPoll}
		if w.Values == 0 {
			plantable = append(plantable, Duplicate, AbortedRead)
		}
		name := rapid.SampledFrom(plantable).Draw(t, "anomaly")
		switch ack := &events[victim.send.ret-1]; name {
		case LostWrite:
			scan.Records = slices.Delete(scan.Records, i, i+1)
		case PhantomRead:
			scan.Records[i].Value = "corrupt"
		case NonmonotonicPoll:
			scan.Records = slices.Insert(scan.Records, i, scan.Records[i])
		case Duplicate:
			scan.Records = append(scan.Records, history.Record{Offset: 9999, Value: scan.Records[i].Value})
			scan.End = nil
		case AbortedRead:
			*ack = history.Event{Type: history.Fail, Process: ack.Process}
		case InconsistentOffsets:
			events = append(events,
				history.Event{Type: history.Invoke, Process: "p", F: history.Send, Values: []string{"x"}},
				history.Event{Type: history.OK, Process: "p", Offset: &victim.offset})
		}
		report := mustCheck(events)
		if report.Result != Fail || report.Linearizable != Fail || report.Counts[name] == 0 {
			t.Fatal(explain(events, report))
		}
		suite.MustSucceed(report.WritePage(io.Discard))
		suite.MustSucceed(report.WriteView(io.Discard, View{Line: 2}))
	})
}

// mutate makes one small change, which may or may not be legal.
func mutate(t *rapid.T, events []history.Event) {
	i := rapid.IntRange(1, len(events)-1).Draw(t, "event")
	e := &events[i]
	number := func() int64 { return rapid.Int64Range(0, 5).Draw(t, "number") }
	switch kind := rapid.IntRange(0, 4).Draw(t, "mutation"); {
	case kind == 0 && e.Type != history.Invoke:
		outcome := rapid.SampledFrom([]history.Type{history.Info, history.Fail}).Draw(t, "outcome")
		*e = history.Event{Type: outcome, Process: e.Process}
	case kind == 1 && len(e.Records) > 0:
		at := int(number()) % len(e.Records)
		e.Records = slices.Delete(e.Records, at, at+1)
	case kind == 2 && len(e.Records) > 0:
		e.Records[int(number())%len(e.Records)].Offset = number()
	case kind == 1 && e.Offset != nil:
		e.Offset = nil
	case kind < 4 && e.Offset != nil:
		e.Offset = new(number())
	case kind < 4 && e.End != nil:
		e.End = new(number())
	default:
		// Shorten the operation: delay its invocation, or advance its completion.
		step := -1
		if e.Type == history.Invoke {
			step = 1
		}
		for ; events[i+step].Process != events[i].Process; i += step {
			events[i], events[i+step] = events[i+step], events[i]
		}
	}
}

// The operations of a counterexample fail on their own, even if other producers may account for
// every other record. There are at most two records, each with a send and a read. Without any one
// read, the anomaly is gone.
func TestCounterexamplesAreSufficientAndMinimal(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := drawWorkload(t)
		w = workload{
			Seed: w.Seed, Operations: 1 + w.Operations%12, Clients: w.Clients, BatchMax: w.BatchMax,
			Unknown: w.Unknown, Terse: w.Terse, Gaps: true,
		}
		events := w.events()
		for range 3 {
			mutate(t, events)
		}
		report := mustCheck(events)
		checkOnly := func(proof evidence) *Report {
			kept := []history.Event{{Type: history.Topic, Rules: history.Rules{Foreign: true}}}
			for _, line := range proof.lines() {
				kept = append(kept, events[line-2])
			}
			return mustCheck(kept)
		}
		for _, anomaly := range report.Anomalies {
			proof := anomaly.evidence
			if checkOnly(proof).Result != Fail || len(anomaly.Lines) > 8 {
				t.Fatal(anomaly.Lines, explain(events, report))
			}
			isSame := func(other Anomaly) bool {
				return other.Name == anomaly.Name && subjects(other) == subjects(anomaly)
			}
			for i := range proof.reads {
				smaller := proof
				smaller.reads = slices.Concat(proof.reads[:i], proof.reads[i+1:])
				if slices.ContainsFunc(checkOnly(smaller).Anomalies, isSame) {
					t.Fatal(smaller.lines(), " suffice for ", anomaly.Message, explain(events, report))
				}
			}
		}
	})
}

// subjects identifies the records and operations that an anomaly is about.
func subjects(anomaly Anomaly) (text string) {
	a := anomaly.evidence.analysis
	for _, arg := range anomaly.evidence.args {
		switch arg := arg.(type) {
		case *entry:
			text += fmt.Sprintln(arg.offset, a.quote(arg.value))
		case *operation:
			text += fmt.Sprintln(a.client(arg), a.label(arg, nil))
		}
	}
	return text
}
