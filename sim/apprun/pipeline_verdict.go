package apprun

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"odradek/sim/apprun/bridge"
)

var errInputLost = errors.New("the input topic has lost acknowledged records; unless it was " +
	"deleted or its settings permit data loss, this is a bug in Odradek")

// Counts summarizes the comparison of the input with the output.
type Counts struct {
	// Input counts the committed input records. The next three count those with no output, with
	// several, and with an output that is out of order. Order is checked only on request.
	Input      int `json:"input"`
	Missing    int `json:"missing"`
	Duplicated int `json:"duplicated"`
	Reordered  int `json:"reordered"`
	// Unmatched counts the output records that have the ID of no input.
	Unmatched int `json:"unmatched"`
}

// ReadAll reads the inputs and the outputs, after the application has stopped.
func (t *pipelineTest) ReadAll(ctx context.Context) (in, out *scan, err error) {
	in = t.newScan(t.plan.Inputs)
	in.keeps = t.plan.UserCheck
	out = t.newScan(t.plan.Outputs)
	out.keeps = t.plan.UserCheck
	err = t.cluster.Call(ctx, "read the topics", func(cl bridge.Client) error {
		if err := in.catchUp(cl); err != nil {
			return err
		}
		return out.catchUp(cl)
	})
	if err == nil && in.distinct < t.expected {
		err = errInputLost
	}
	return in, out, err
}

// missing yields the inputs without output, and whether a later one of their partition has output.
func (t *pipelineTest) missing(out *scan) iter.Seq2[*input, bool] {
	return func(yield func(*input, bool) bool) {
		for _, p := range t.partitions {
			overtaken := false
			for _, in := range slices.Backward(p.inputs) {
				if out.copies[in.index].committed > 0 {
					overtaken = true
				} else if !in.aborted && !yield(in, overtaken) {
					return
				}
			}
		}
	}
}

// lost returns the inputs without output that the application has left behind, in their order.
func (t *pipelineTest) lost(out *scan) (lost []*input) {
	for in, overtaken := range t.missing(out) {
		if overtaken || in.committed {
			lost = append(lost, in)
		}
	}
	slices.SortFunc(lost, func(a, b *input) int { return a.index - b.index })
	return lost
}

// where returns the inputs that meet a condition.
func (t *pipelineTest) where(holds func(*input) bool) []*input {
	return slices.DeleteFunc(slices.Clone(t.inputs), func(in *input) bool { return !holds(in) })
}

func (t *pipelineTest) share(n int) string {
	return fmt.Sprintf("%d of %d input records", n, t.expected)
}

// checkOutput is the built-in check. The error is a *Violation if the application is at fault. Any
// other error means that nothing was proved.
func (t *pipelineTest) checkOutput(out *scan) (*Counts, error) {
	lost := t.lost(out)
	duplicated := t.where(func(in *input) bool { return out.copies[in.index].committed > 1 })
	dirty := t.where(func(in *input) bool { return in.aborted && out.copies[in.index].committed > 0 })
	inversions := t.inversions(out)
	counts := &Counts{Input: t.expected, Missing: t.expected - out.distinct,
		Duplicated: len(duplicated), Reordered: len(inversions), Unmatched: out.unmatched}
	if err := t.checkFit(out, lost); err != nil {
		return counts, err
	}
	v := &Violation{Rule: string(t.plan.Expect)}
	var subject *input
	switch {
	case len(dirty) > 0:
		subject = dirty[0]
		v.Rule = ruleReadCommitted
		v.Expected = "A record of an aborted transaction has no output."
		v.Observed = fmt.Sprintf("%d of %d aborted records have an output", len(dirty),
			len(t.inputs)-t.expected)
		if !subject.isolated {
			v.Observed += "; set isolation.level=read_committed"
		}
	case len(lost) > 0:
		subject = lost[0]
		v.mayBeFiltered = unsent(lost) != nil
		v.Expected = "Each input record has an output record."
		v.Observed = fmt.Sprintf("%s has no output for %s", t.outputNames(), t.share(counts.Missing))
		if t.waited < t.plan.Timeout {
			v.Observed += fmt.Sprintf(" after a settle time of %v", t.plan.Settle)
		}
	case len(duplicated) > 0 && t.plan.Expect == ExactlyOnce:
		subject = duplicated[0]
		v.Expected = "Each input record has exactly one committed output record."
		v.Observed = fmt.Sprintf("%s has duplicates for %s", t.outputNames(), t.share(len(duplicated)))
	case len(inversions) > 0:
		subject = inversions[0][0]
		later := inversions[0][1]
		v.Rule = ruleOrder
		v.Expected = "The outputs for one input key are in one partition, in the order of the input."
		v.Observed = fmt.Sprintf("the output is out of order for %s; %.80q precedes %.80q in key "+
			"%.80q, but their outputs are at %v and at %v", t.share(len(inversions)), subject.id, later.id,
			t.plan.records[later.index].Key, out.first(subject), out.first(later))
	case counts.Missing > 0:
		return counts, t.stall(t.firstMissing(out),
			"it has neither processed nor skipped "+t.share(counts.Missing))
	default:
		return counts, nil
	}
	t.narrate(v, subject, t.conclusion(subject, out))
	return counts, v
}

// firstMissing returns the earliest input without output.
func (t *pipelineTest) firstMissing(out *scan) *input {
	return t.where(func(in *input) bool {
		return !in.aborted && out.copies[in.index].committed == 0
	})[0]
}

// inversions returns the pairs of consecutive inputs of one key whose outputs are in the same topic
// but not in order. Only first copies count, because an at-least-once application repeats older
// records.
func (t *pipelineTest) inversions(out *scan) (pairs [][2]*input) {
	if !t.plan.Ordered {
		return nil
	}
	type sequence struct{ input, key, output string }
	previous := map[sequence]*input{}
	for _, in := range t.inputs {
		r := t.plan.records[in.index]
		if r.Key == nil || out.copies[in.index].committed == 0 {
			continue
		}
		b := out.first(in)
		s := sequence{r.topic, string(r.Key), b.partition.topic}
		if earlier := previous[s]; earlier != nil {
			if a := out.first(earlier); a.partition != b.partition || a.offset > b.offset {
				pairs = append(pairs, [2]*input{earlier, in})
			}
		}
		previous[s] = in
	}
	return pairs
}

func (s *scan) first(in *input) scanPosition { return s.copies[in.index].positions[0] }
