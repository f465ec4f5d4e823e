package lab

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"odradek/internal/base/readable"
	"odradek/internal/lab/bridge"
)

// ruleOrder is the rule of PipelineConfig.Ordered. The other rules are the guarantees.
const ruleOrder = "order-per-key"

var errInputLost = errors.New("the input topic has lost acknowledged records; unless it was " +
	"deleted or its settings permit data loss, this is a bug in Odradek")

// Counts summarizes the comparison of the two topics.
type Counts struct {
	// Input counts the input records. The next three count those with no output, with several, and
	// with an output that is out of order. Order is checked only on request.
	Input      int `json:"input"`
	Missing    int `json:"missing"`
	Duplicated int `json:"duplicated"`
	Reordered  int `json:"reordered"`
	// Unmatched counts the output records that have the ID of no input.
	Unmatched int `json:"unmatched"`
}

// Violation is the error for an application that has broken its guarantee.
type Violation struct {
	Rule               string
	Expected, Observed string
	// Record is the ID of one affected record, and Story is what happened to it.
	Record string
	Story  []bridge.Event
}

// Error returns the violation and its story, in several lines.
func (v *Violation) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s is violated: %s\nWhat happened to record %.80q:", v.Rule,
		readable.Line(v.Observed), v.Record)
	for _, e := range v.Story {
		fmt.Fprintf(&b, "\n%v", e)
	}
	return b.String()
}

// Verdict compares the topics, after the application has stopped. The error is a *Violation if the
// application is at fault. Any other error means that nothing was proved.
func (t *pipelineTest) Verdict(ctx context.Context) (counts *Counts, err error) {
	var in, out *scan
	err = t.cluster.Call(ctx, "compare the topics", func(cl bridge.Client) (err error) {
		in, out, err = t.scanBoth(cl)
		return err
	})
	if err != nil {
		return nil, err
	}
	if in.distinct < len(t.inputs) {
		return nil, errInputLost
	}
	t.cluster.Do(func() { counts, err = t.judge(out) })
	return counts, err
}

// missing yields the inputs without output, and whether a later one of their partition has output.
func (t *pipelineTest) missing(out *scan) iter.Seq2[*input, bool] {
	return func(yield func(*input, bool) bool) {
		for _, p := range t.partitions {
			overtaken := false
			for _, in := range slices.Backward(p.inputs) {
				if out.copies[in.index].committed > 0 {
					overtaken = true
				} else if !yield(in, overtaken) {
					return
				}
			}
		}
	}
}

func (t *pipelineTest) judge(out *scan) (*Counts, error) {
	var lost, duplicated []*input
	for in, overtaken := range t.missing(out) {
		if overtaken || in.committed {
			lost = append(lost, in)
		}
	}
	slices.SortFunc(lost, func(a, b *input) int { return a.index - b.index })
	for _, in := range t.inputs {
		if out.copies[in.index].committed > 1 {
			duplicated = append(duplicated, in)
		}
	}
	inversions := t.inversions(out)
	counts := &Counts{Input: len(t.inputs), Missing: len(t.inputs) - out.distinct,
		Duplicated: len(duplicated), Reordered: len(inversions), Unmatched: out.unmatched}
	v := &Violation{Rule: string(t.plan.Expect)}
	share := func(n int) string { return fmt.Sprintf("%d of %d input records", n, counts.Input) }
	switch {
	case out.distinct == 0:
		return counts, t.noOutput(out)
	case len(lost) > 0:
		v.Expected = "Each input record has an output record."
		v.Observed = fmt.Sprintf("%s has no output for %s", t.plan.Output, share(counts.Missing))
		if t.waited < t.plan.Timeout {
			v.Observed += fmt.Sprintf(" after a settle time of %v", t.plan.Settle)
		}
		t.tell(v, lost[0], out)
	case len(duplicated) > 0 && t.plan.Expect == ExactlyOnce:
		v.Expected = "Each input record has exactly one committed output record."
		v.Observed = fmt.Sprintf("%s has duplicates for %s", t.plan.Output, share(len(duplicated)))
		t.tell(v, duplicated[0], out)
	case len(inversions) > 0:
		earlier, later := inversions[0][0], inversions[0][1]
		v.Rule = ruleOrder
		v.Expected = "The outputs for one input key are in one partition, in the order of the input."
		v.Observed = fmt.Sprintf("the output is out of order for %s; %.80q precedes %.80q in key "+
			"%.80q, but their outputs are at %s and at %s", share(len(inversions)), earlier.id, later.id,
			t.plan.Records[later.index].Key, out.describe(out.first(earlier)),
			out.describe(out.first(later)))
		t.tell(v, earlier, out)
	case counts.Missing > 0:
		return counts, fmt.Errorf("the application made no progress for %v after the faults had ended: "+
			"it has neither processed nor skipped %s", t.plan.Timeout, share(counts.Missing))
	default:
		return counts, nil
	}
	return counts, v
}

func (t *pipelineTest) noOutput(out *scan) error {
	if out.unmatched > 0 {
		return fmt.Errorf("none of the %d records in %s has the ID of an input record, such as "+
			"%.80q, in its %v; match by another part with --match, or with Match in a Go test. "+
			"One of them has %s", out.unmatched, t.plan.Output,
			t.inputs[0].id, t.plan.outputID, out.sample)
	}
	hint := ""
	if other := t.tracker.otherTopic; other != "" {
		hint = fmt.Sprintf(", but it has produced to %.300q", other)
	}
	return fmt.Errorf("the application made no progress: it has written no committed record to %s%s",
		t.plan.Output, hint)
}

// inversions returns the pairs of consecutive inputs of one key whose outputs are not in order.
// Only first copies count, because an at-least-once application repeats older records.
func (t *pipelineTest) inversions(out *scan) (pairs [][2]*input) {
	if !t.plan.Ordered {
		return nil
	}
	previous := map[string]*input{}
	for _, in := range t.inputs {
		key := t.plan.Records[in.index].Key
		if key == nil || out.copies[in.index].committed == 0 {
			continue
		}
		if earlier := previous[string(key)]; earlier != nil {
			a, b := out.first(earlier), out.first(in)
			if a.partition != b.partition || a.offset > b.offset {
				pairs = append(pairs, [2]*input{earlier, in})
			}
		}
		previous[string(key)] = in
	}
	return pairs
}

func (s *scan) first(in *input) scanPosition { return s.copies[in.index].positions[0] }

func (s *scan) describe(p scanPosition) string {
	return fmt.Sprintf("%s-%d offset %d", s.topic, p.partition, p.offset)
}
