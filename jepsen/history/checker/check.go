package checker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"odradek/jepsen/history"
)

// Options configures a check. The zero value applies the rules that the history declares.
type Options struct {
	// WeakAcks applies history.Rules.WeakAcks to all topics.
	WeakAcks bool
	// Strict ignores the rules WeakAcks and Lossy, so that only a linearizable history passes.
	Strict bool
	// AllowUnread lets a history pass although the reads stopped before its last records, or were
	// not repeated after its last fault.
	AllowUnread bool
	// Progress, unless nil, is called often with a description of the current step.
	Progress func(step string)
}

// Source calls visit for each event of a history, and returns the first error.
type Source func(visit func(history.Event) error) error

// Check checks a history in memory. An event without a Line gets the line that history.Write would
// give it. See CheckSource.
func Check(ctx context.Context, events []history.Event, options Options) (*Report, error) {
	return CheckSequence(ctx, slices.Values(events), options)
}

// CheckSequence is like Check, for events that are built one at a time.
func CheckSequence(ctx context.Context, events iter.Seq[history.Event],
	options Options) (*Report, error) {
	return CheckSource(ctx, func(visit func(history.Event) error) error {
		line := 1 // the header
		for event := range events {
			line++
			event.Line = cmp.Or(event.Line, line)
			if err := visit(event); err != nil {
				return err
			}
		}
		return nil
	}, options)
}

// CheckSource checks a history without keeping its events. It returns an error if they are
// malformed. If ctx ends first, the history cannot pass.
func CheckSource(ctx context.Context, source Source, options Options) (*Report, error) {
	r := &run{ctx: ctx, options: options}
	if err := r.load(source); err != nil {
		return nil, err
	}
	return r.check(), nil
}

// run is the check of one history.
type run struct {
	*recording
	ctx      context.Context
	options  Options
	stopped  bool
	searched int
	// readsOverlapCommits is set if a read returned after the commit of its transaction began.
	readsOverlapCommits bool
}

// expired reads the clock itself, because no timer fires during a computation under WebAssembly.
func (r *run) expired() bool {
	deadline, hasDeadline := r.ctx.Deadline()
	if r.ctx.Err() != nil || (hasDeadline && time.Until(deadline) <= 0) {
		r.stopped = true
	}
	return r.stopped
}

func (r *run) progress(format string, args ...any) {
	if r.options.Progress != nil {
		r.options.Progress(fmt.Sprintf(format, args...))
	}
}

func (r *run) load(source Source) error {
	const eventsPerPoll = 4096
	l := newLoader()
	err := source(func(event history.Event) error {
		if len(l.lines)%eventsPerPoll == 0 {
			r.progress("reading line %d", event.Line)
			if r.expired() {
				return context.DeadlineExceeded
			}
		}
		if err := l.add(&event); err != nil {
			return &history.LineError{Line: event.Line, Err: err}
		}
		return nil
	})
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		r.stopped = true
	} else if err != nil {
		return err
	}
	r.recording = l.finish()
	return nil
}

func (r *run) check() *Report {
	report := newReport(r.recording)
	for _, p := range r.partitions {
		r.progress("reconstructing %s", p.title)
		if op := p.useAfterDeletion(); op != nil {
			report.doubt(r.sprintf(`%s: %s may concern a new topic after %s; give each a "topic_id"`,
				p.title, op, p.deletion))
		} else if !r.expired() {
			report.analyses = append(report.analyses, r.newAnalysis(p, assumptions{}))
		}
	}
	r.doubtOutcomes(report)
	r.checkCycles(report.analyses)
	for i, a := range report.analyses {
		r.progress("checking %s", a.title)
		a.findAnomalies()
		report.analyses[i] = a.disambiguated()
		r.checkPartition(report.analyses[i], report)
	}
	switch {
	case r.stopped:
		report.Undecided = slices.Insert(report.Undecided, 0, "the check ran out of time")
	case r.operations == 0:
		report.doubt("the history has no operations")
	case len(report.Undecided)+len(report.Anomalies) == 0 && !anyReadBack(report.analyses):
		report.doubt("no read returned a record that was sent, so there is nothing to check")
	case !r.options.AllowUnread:
		report.doubtUnread()
	}
	report.Searched = r.searched
	report.conclude()
	return report
}

// checkPartition first takes every acknowledgement at its word. If that fails, it determines
// whether the acknowledgements with acks=1 are the only cause.
func (r *run) checkPartition(strict *analysis, report *Report) {
	report.Records.add(strict.records)
	deciding := strict
	hasWeakAcks := slices.ContainsFunc(strict.sends, func(send *operation) bool {
		return send.acks == 1 && send.outcome == succeeded
	})
	if len(strict.examples) > 0 && hasWeakAcks && strict.counts[CircularRead] == 0 {
		lenient := r.newAnalysis(strict.partition, assumptions{lenient: true})
		lenient.findAnomalies()
		lenient = lenient.disambiguated()
		isExplained := len(lenient.examples) == 0 && !r.stopped
		for i := range strict.examples {
			strict.examples[i].WeakAcks = isExplained
		}
		if (r.options.WeakAcks || strict.rules.WeakAcks) && !r.options.Strict {
			deciding = lenient
			deciding.doubts = slices.Concat(strict.doubts, lenient.doubts)
			if isExplained {
				report.Permitted = merge(report.Permitted, report.PermittedCounts, strict.findings)
			}
		}
	}
	if len(deciding.examples) == 0 && !r.expired() {
		deciding.checkDense()
		r.progress("searching %s", deciding.title)
		if window := deciding.search(windowClaims); window != nil {
			deciding.doubt("Porcupine found no linearization near offset %d, but no check names an "+
				"anomaly; please report this history", window[0].reach)
		}
	}
	if deciding.rules.Lossy && !r.options.Strict {
		report.Permitted = merge(report.Permitted, report.PermittedCounts, deciding.takeLosses())
	}
	if len(deciding.examples) == 0 && deciding.records.Ambiguous > 0 {
		deciding.doubt("%s cannot be traced to one send, because sends without a confirmed offset "+
			"share a value; use unique values", plural(deciding.records.Ambiguous, "record"))
	}
	report.Anomalies = merge(report.Anomalies, report.Counts, deciding.findings)
	for _, reason := range deciding.doubts {
		report.doubt(reason)
	}
}

// merge adds a partition's findings, and has Porcupine search the examples that are kept.
func merge(examples []Anomaly, counts map[string]int, found findings) []Anomaly {
	added := map[string]int{}
	for _, anomaly := range found.examples {
		added[anomaly.Name]++
		if counts[anomaly.Name]+added[anomaly.Name] > examplesMax {
			continue
		}
		anomaly.evidence = anomaly.evidence.minimal()
		anomaly.Message = anomaly.evidence.message()
		anomaly.Lines = anomaly.evidence.lines()
		anomaly.Nonlinearizable = anomaly.evidence.problem().solve() == porcupine.Illegal
		examples = append(examples, anomaly)
	}
	for name, count := range found.counts {
		counts[name] += count
	}
	return examples
}

// useAfterDeletion returns an operation that cannot be attributed to the deleted topic, or nil.
func (p *partition) useAfterDeletion() *operation {
	if p.deletion == nil || p.topic.id != "" {
		return nil
	}
	for _, op := range slices.Concat(p.sends, p.reads) {
		if op.outcome == succeeded && op.ret > p.deletion.call {
			return op
		}
	}
	return nil
}

func anyReadBack(analyses []*analysis) bool {
	return slices.ContainsFunc(analyses, func(a *analysis) bool {
		return slices.ContainsFunc(a.log, func(e *entry) bool { return e.send != nil && e.lastRead != 0 })
	})
}
