package lab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/internal/lab/bridge"
)

// The built-in check fits an application that writes one output for each input. A filter, an
// aggregation, a join or a fan-out breaks that rule without being wrong, so it must get advice and
// not a violation. Most of them show in the requests and the output (checkFit). But a record that a
// filter drops looks like one that a crash has lost before it was sent. Such records are fed again
// without faults (Probe), and only a lost one then gets an output.

// probesMax limits the records that are fed again.
const probesMax = 100

// ErrUnfit is wrapped by the error for an application that the built-in check cannot judge.
var ErrUnfit = errors.New("the built-in check does not fit this application")

func misfit(format string, args ...any) error {
	return fmt.Errorf("%w: %s\nIt needs one output record for each input record. To test a filter, "+
		"an aggregation, a join or a database consumer, write your own check with --check, or with "+
		"Check in a Go test.", ErrUnfit, fmt.Sprintf(format, args...))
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
	if t.uncommitted() == nil && t.unfetched() == nil {
		return misfit("it has consumed the whole input, and %s", problem)
	}
	return t.stall(t.inputs[0], problem)
}

// probe is an experiment that tells a filter from a loss.
type probe struct {
	test *pipelineTest
	// before is the output that the check has judged.
	before *scan
	// suspects are lost records that the application has received. control had an output.
	suspects []*input
	control  *input
	// repeats are the copies of all these that are fed.
	repeats []*input
}

// newProbe returns nil if the application has tried to write each lost record that it received.
func (t *pipelineTest) newProbe(out *scan) *probe {
	p := &probe{test: t, before: out}
	for _, in := range t.lost(out) {
		if in.fetches > 0 && !in.sent && len(p.suspects) < probesMax {
			p.suspects = append(p.suspects, in)
		}
	}
	if p.suspects == nil {
		return nil
	}
	p.control = t.where(func(in *input) bool {
		return !in.aborted && out.copies[in.index].committed > 0
	})[0]
	return p
}

// Run feeds the records again, and waits for their output. The application must be consuming.
func (p *probe) Run(ctx context.Context) error {
	t := p.test
	t.cluster.Do(func() {
		t.cluster.Emit(bridge.Event{Kind: bridge.Notice, Who: bridge.Tester,
			Text: "feeding the missing records again, to see whether the application filters them"})
		// The control comes last, so that no later record of its key replaces it in a cache.
		for _, in := range append(slices.Clone(p.suspects), p.control) {
			repeat := &input{index: in.index, id: in.id, stored: in.stored, partition: in.partition,
				offset: -1}
			in.partition.inputs = append(in.partition.inputs, repeat)
			p.repeats = append(p.repeats, repeat)
		}
		t.Feed()
	})
	return t.await(ctx, func(out *scan) (time.Duration, string) {
		switch {
		case p.dropped(out) == nil:
			return 0, ""
		case t.unfetched() != nil || t.uncommitted() != nil || t.tracker.otherTopic != "":
			return t.plan.Timeout, "their output"
		}
		return t.plan.Settle, "their output"
	})
}

// dropped returns a suspect that still has no output, or nil.
func (p *probe) dropped(out *scan) *input {
	for _, in := range p.suspects {
		if out.copies[in.index].committed == 0 {
			return in
		}
	}
	return nil
}

// checkFit returns an error if the application drops records without a fault.
func (p *probe) checkFit(out *scan) error {
	dropped := p.dropped(out)
	unseen := slices.ContainsFunc(p.repeats, func(in *input) bool { return in.fetches == 0 })
	if dropped == nil || unseen {
		return nil
	}
	// An application that discards repeated records drops the control too. Its loss is certain only
	// if it has tried to write a record.
	discards := out.copies[p.control.index].committed == p.before.copies[p.control.index].committed
	triedToWrite := slices.ContainsFunc(p.test.lost(p.before), func(in *input) bool { return in.sent })
	if discards && triedToWrite {
		return nil
	}
	return misfit("%s have no output, and record %.80q gets none even without faults",
		p.test.share(p.test.expected-p.before.distinct), dropped.id)
}
