package apprun

import (
	"errors"
	"fmt"
	"slices"
)

// The built-in check fits an application that writes one output for each input. A filter, an
// aggregation, a join or a fan-out breaks that rule without being wrong, so it must get advice and
// not a violation. Most of them show in the requests and the output. But a record that a filter
// drops looks like one that a crash has lost before it was sent. Only a control run without faults
// tells them apart. It needs a new cluster and new state, because a join or any other stateful
// application treats a repeated record differently.

// ErrUnfit is wrapped by the error for an application that the built-in check cannot judge.
var ErrUnfit = errors.New("the built-in check does not fit this application")

func misfit(format string, args ...any) error {
	return fmt.Errorf("%w: %s\nIt needs one output record for each input record. To test a filter, "+
		"an aggregation, a join or a database consumer, write your own check with --check, or with "+
		"Check in a Go test", ErrUnfit, fmt.Sprintf(format, args...))
}

// checkFit returns an error if the output cannot be compared with the input.
func (t *pipelineTest) checkFit(out *scan, lost []*input) error {
	if out.distinct == 0 {
		return t.noOutput(out)
	}
	if i := slices.IndexFunc(lost, t.isDeadLetter); i >= 0 {
		return misfit("record %.80q was sent to %.300q instead of %s; if that is a dead-letter topic, "+
			"name it as another output", lost[i].id, lost[i].divertedTo, t.outputNames())
	}
	if in := unsent(lost); in != nil && !t.tracker.disturbed {
		return misfit("even without faults, %s have no output, such as %.80q",
			t.share(t.expected-out.distinct), in.id)
	}
	spread := t.where(func(in *input) bool { return out.copies[in.index].severalTopics })
	if len(spread) > out.distinct/2 {
		return misfit("it writes %s to several outputs, so one would hide a loss in another",
			t.share(len(spread)))
	}
	fannedOut := t.where(func(in *input) bool {
		return in.fansOut && out.copies[in.index].committed > 1
	})
	if len(fannedOut) > 0 && t.plan.Expect == ExactlyOnce {
		return misfit("it writes several outputs for record %.80q, which it has fetched only once",
			fannedOut[0].id)
	}
	if len(fannedOut) > out.distinct/2 && lost == nil {
		return misfit("it writes several outputs for %s, so one would hide the loss of another",
			t.share(len(fannedOut)))
	}
	return nil
}

// isDeadLetter reports whether a record has gone to a topic that only a minority of the records go
// to, and that the application does not consume.
func (t *pipelineTest) isDeadLetter(in *input) bool {
	usage := t.tracker.usage(in.divertedTo)
	return in.divertedTo != "" && usage.diverted <= t.expected/2 && !usage.grouped
}

func (t *pipelineTest) noOutput(out *scan) error {
	if out.unmatched > 0 {
		return misfit("none of the %d records in %s has the ID of an input record, such as %.80q, in "+
			"its %v. One of them has %s. If the ID is in another part, name that with --match, or with "+
			"Match in a Go test", out.unmatched, t.outputNames(), t.inputs[0].id, t.plan.outputID,
			out.sample)
	}
	problem := "it has written no committed record to " + t.outputNames()
	if other := t.tracker.otherTopic; other != "" {
		problem += fmt.Sprintf(", but it has produced to %.300q", other)
	}
	if t.backlogs() == nil && t.unfetched() == nil {
		return misfit("it has consumed the whole input, and %s", problem)
	}
	return t.stall(t.inputs[0], problem)
}

// unsent returns a lost record that the application has received but never tried to write, or nil.
func unsent(lost []*input) *input {
	for _, in := range lost {
		if in.fetches > 0 && !in.sent {
			return in
		}
	}
	return nil
}

// NeedsControl reports whether the run has lost records that the application may have dropped on
// purpose. The caller must then repeat it with Config.Control, and call Compare.
func (r *Result) NeedsControl() bool {
	v, ok := errors.AsType[*Violation](r.Err)
	return ok && r.Verdict == Fail && v.mayBeFiltered
}

// Compare withdraws a violation if the built-in check does not fit the control run.
func (r *Result) Compare(control *Result) {
	if errors.Is(control.Err, ErrUnfit) {
		r.Verdict = Inconclusive
		r.Err = control.Err
	}
}
