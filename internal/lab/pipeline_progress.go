package lab

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// noteActivity records what each running instance is doing, before a shutdown ends it.
func (t *pipelineTest) noteActivity(instances []*Instance) {
	for _, i := range instances {
		if i.Running() {
			t.activity = append(t.activity, i.Name+" "+i.Process.Activity())
		}
	}
}

// stall returns the error for an application that has not got as far as a record.
func (t *pipelineTest) stall(in *input, problem string) error {
	summary := fmt.Sprintf("the application made no progress for %v after the faults had ended: %s",
		t.plan.Timeout, problem)
	return errors.New(summary + "\n" + t.describeStall(in))
}

// describeStall says where the application has stopped, and what each instance was waiting for.
func (t *pipelineTest) describeStall(in *input) string {
	p := in.partition
	text := fmt.Sprintf("It has stopped before record %.80q at %v offset %d, which it has ", in.id, p,
		in.offset)
	if in.fetches == 0 {
		text += "not fetched."
	} else {
		text += "fetched."
	}
	text = strings.Join(append([]string{text}, t.activity...), "\n    ")
	i := slices.Index(p.inputs, in)
	followsGap := i > 0 && p.inputs[i-1].offset < in.offset-1
	if in.fetches > 0 && followsGap && i < len(p.inputs)-1 {
		text += "\nTransaction markers leave gaps between the offsets. To see whether those stop it, " +
			"use --transactions none, or NoTransactions in a Go test."
	}
	return text
}

// checkCommits returns a violation unless the committed offsets have reached the end of the input.
func (t *pipelineTest) checkCommits() error {
	in := t.uncommitted()
	if in == nil {
		return nil
	}
	p := in.partition
	v := &Violation{
		Rule:     ruleCommits,
		Expected: "The committed offsets reach the end of the input.",
		Observed: t.describeCommit(in),
		Detail: t.describeStall(in) + "\nIf the application is meant to leave records uncommitted, " +
			"use --ignore-commits, or IgnoreCommits in a Go test.",
	}
	t.tell(v, in, fmt.Sprintf("finds no commit of %v beyond it, %v after the last progress", p,
		t.plan.Timeout))
	return v
}

// describeCommit says how far the commits of a partition are from passing a record.
func (t *pipelineTest) describeCommit(in *input) string {
	p := in.partition
	committed := int64(-1)
	for g, c := range t.tracker.groups {
		if g.topicPartition == p.topicPartition {
			committed = max(committed, c.offset)
		}
	}
	last := p.inputs[len(p.inputs)-1].offset
	switch {
	case in.deliveries > 0:
		return fmt.Sprintf("record %.80q of the queue %v was never acknowledged", in.id, p)
	case committed < 0:
		return fmt.Sprintf("no offset of %v is committed, so each restart repeats the partition", p)
	case committed == last:
		return fmt.Sprintf("the committed offset of %v is %d, that of its last record, so each restart "+
			"repeats that record; commit the offset plus 1", p, committed)
	}
	return fmt.Sprintf("the committed offset of %v is %d, but its last record has offset %d", p,
		committed, last)
}
