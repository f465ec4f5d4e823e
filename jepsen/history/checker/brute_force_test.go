package checker

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history"
)

// Each case of rapid compares several histories, so that the quick suite has thousands.
func TestSmallHistoriesAgreeWithBruteForce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		for range suite.Size(3, 100) {
			compareWithBruteForce(t)
		}
	})
}

func compareWithBruteForce(t *rapid.T) {
	w := drawWorkload(t)
	w = workload{
		Seed: w.Seed, Operations: 1 + w.Operations%6, Clients: w.Clients, BatchMax: w.BatchMax,
		Values: w.Values, Unknown: w.Unknown, Gaps: w.Gaps, Transactions: w.Transactions, Terse: w.Terse,
	}
	events := w.events()
	events[0].Dense = false
	if w.Transactions {
		events = addIsolatedScan(t, events)
	}
	for range rapid.IntRange(1, 3).Draw(t, "mutations") {
		mutate(t, events)
	}
	report := mustCheck(events)
	ops := pair(events)
	switch {
	case report.Result == Fail && (reference{}).accepts(ops):
		t.Fatal("a legal history fails\n", explain(events, report))
	case report.Result == Pass && !(reference{lenient: true}).accepts(ops):
		t.Fatal("an illegal history passes\n", explain(events, report))
	case strings.Contains(report.details(), "please report"):
		t.Fatal(explain(events, report))
	}
	if !w.Transactions {
		compareWithSearch(t, events, report)
	}
}

// addIsolatedScan turns the final scan into a poll, and adds a read_committed scan that stops
// anywhere. It also removes the reported last stable offsets, without which a transaction ends when
// its commit takes effect.
func addIsolatedScan(t *rapid.T, events []history.Event) []history.Event {
	for i := range events {
		events[i].Stable = nil
	}
	call, result := events[len(events)-2], events[len(events)-1]
	call.Isolation = history.ReadCommitted
	result.Records = slices.Clone(result.Records)
	result.Records = result.Records[:rapid.IntRange(0, len(result.Records)).Draw(t, "scanned")]
	poll := &events[len(events)-2]
	poll.F = history.Poll
	if rapid.Bool().Draw(t, "isolated") {
		poll.Isolation = history.ReadCommitted
	}
	return append(events, call, result)
}

// compareWithSearch checks that Porcupine alone finds whatever concerns records with known offsets.
func compareWithSearch(t *rapid.T, events []history.Event, report *Report) {
	if report.Result == Fail && report.Linearizable != Fail {
		t.Fatal(explain(events, report))
	}
	a := report.analyses[0]
	rejected := a.search(rapid.IntRange(1, 9).Draw(t, "window")) != nil
	hasUnplaced := slices.ContainsFunc(a.sends, func(send *operation) bool {
		return send.outcome == succeeded && send.offset == noOffset
	})
	if rejected != (report.Result == Fail) && !hasUnplaced {
		t.Fatal("rejected by the search: ", rejected, "\n", explain(events, report))
	}
}

// paired is an operation that has taken effect, or may have.
type paired struct {
	call, result history.Event
	from, to     int
}

func pair(events []history.Event) (ops []paired) {
	calls := map[string]int{}
	for i, e := range events {
		from := calls[e.Process]
		f := events[from].F
		switch {
		case e.Type == history.Invoke:
			calls[e.Process] = i
		case e.Type == history.OK:
			ops = append(ops, paired{events[from], e, from, i})
		case e.Type == history.Info && (f == history.Send || f == history.Commit):
			ops = append(ops, paired{events[from], e, from, len(events)})
		}
	}
	return ops
}

// reference is a sequential log. It shares no code with the checker.
type reference struct {
	// lenient permits two things that Kafka never does, but the checker ignores. A poll may start
	// after the records of an open transaction, and an aborted batch without an offset may vanish.
	lenient bool
	log     []stored
	end     int64
	ended   map[string]history.Func
}

// accepts tries every order of the operations, and every offset for the sends that have none.
func (r reference) accepts(ops []paired) bool {
	if !slices.ContainsFunc(ops, func(op paired) bool { return op.result.Type == history.OK }) {
		return true
	}
	for i, op := range ops {
		if slices.ContainsFunc(ops, func(other paired) bool { return other.to < op.from }) {
			continue
		}
		rest := slices.Concat(ops[:i], ops[i+1:])
		for _, next := range r.apply(op, rest) {
			if next.accepts(rest) {
				return true
			}
		}
	}
	// An open transaction may time out.
	return slices.ContainsFunc(r.log, func(s stored) bool {
		return r.isOpen(s) && r.withEnded(s.txn, history.Abort).accepts(ops)
	})
}

// apply returns the logs that can result from an operation.
func (r reference) apply(op paired, rest []paired) (results []reference) {
	switch op.call.F {
	case history.Send:
		for _, base := range basesOf(op, rest, r.end) {
			if base >= r.end {
				results = append(results, r.withBatch(op.call, base))
			}
		}
		txn := op.call.Txn
		if r.lenient && txn != "" && op.result.Offset == nil && r.ended[txn] != history.Commit {
			results = append(results, r.withEnded(txn, history.Abort))
		}
	case history.Commit, history.Abort:
		if outcome := r.ended[op.call.Txn]; outcome == "" || outcome == op.call.F {
			results = append(results, r.withEnded(op.call.Txn, op.call.F))
		}
	default:
		before := r.end
		if op.result.End != nil {
			r.end = *op.result.End
		}
		if r.end >= before && r.canRead(op) {
			results = append(results, r)
		}
	}
	return results
}

func (r reference) withBatch(send history.Event, base int64) reference {
	r.log = slices.Clone(r.log)
	r.end = base
	for _, value := range send.Values {
		r.log = append(r.log, stored{Record: history.Record{Offset: r.end, Value: value}, txn: send.Txn})
		r.end++
	}
	return r
}

func (r reference) withEnded(txn string, how history.Func) reference {
	ended := map[string]history.Func{txn: how}
	maps.Copy(ended, r.ended)
	r.ended = ended
	return r
}

func (r reference) isOpen(s stored) bool { return s.txn != "" && r.ended[s.txn] == "" }

// basesOf returns the offsets worth trying for a batch: the lowest, and those that a read suggests.
func basesOf(send paired, rest []paired, end int64) []int64 {
	if send.result.Offset != nil {
		return []int64{*send.result.Offset}
	}
	bases := []int64{end}
	for _, op := range rest {
		for _, r := range op.result.Records {
			for j, value := range send.call.Values {
				if value == r.Value {
					bases = append(bases, r.Offset-int64(j))
				}
			}
		}
	}
	slices.Sort(bases)
	return slices.Compact(bases)
}

func (r reference) canRead(op paired) bool {
	records := op.result.Records
	if op.call.F == history.Scan {
		return slices.Equal(r.visible(op.call, 0), records)
	}
	if len(records) == 0 {
		return true
	}
	from := records[0].Offset
	if op.call.Offset != nil {
		from = *op.call.Offset
	}
	visible := r.visible(op.call, from)
	return len(visible) >= len(records) && slices.Equal(visible[:len(records)], records)
}

// visible returns what a read from an offset finds if it continues as far as it can.
func (r reference) visible(read history.Event, from int64) (records []history.Record) {
	isolated := read.Isolation == history.ReadCommitted
	for _, s := range r.log {
		if isolated && r.isOpen(s) && (s.Offset >= from || !r.lenient) {
			break
		}
		if s.Offset >= from && !(isolated && r.ended[s.txn] == history.Abort) {
			records = append(records, s.Record)
		}
	}
	return records
}
