package lab

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
)

// noteActivity records what each running instance is doing, before a shutdown ends it. failing is
// an instance that keeps exiting, or nil.
func (t *pipelineTest) noteActivity(instances []*Instance, failing *Instance) {
	for _, i := range instances {
		if !i.Running() {
			continue
		}
		text := i.Name + " " + i.Process.Activity()
		if code := i.Process.InjectedError; code != kafka.None {
			text += fmt.Sprintf("; a fault has sent it %v", code)
		}
		t.activity = append(t.activity, text)
	}
	if failing != nil {
		t.activity = append(t.activity, failing.ExitSummary())
	}
}

// stall returns the error for an application that has not got as far as a record.
func (t *pipelineTest) stall(in *input, problem string) error {
	lines := []string{
		fmt.Sprintf("the application made no progress for %v after the faults had ended: %s",
			t.plan.Timeout, problem),
		t.describeStall(in),
		fmt.Sprintf("What happened to record %.80q:", in.id),
	}
	for _, e := range t.story(in) {
		lines = append(lines, e.String())
	}
	return errors.New(strings.Join(lines, "\n"))
}

// describeStall says where the application has stopped, and what each instance was waiting for.
func (t *pipelineTest) describeStall(in *input) string {
	p := in.partition
	lines := []string{fmt.Sprintf("It has not finished record %.80q at %v offset %d.", in.id, p,
		in.offset)}
	if p.consumer == nil {
		lines[0] += " It has never fetched from that partition."
	}
	lines = append(lines, t.activity...)
	i := slices.Index(p.inputs, in)
	if i > 0 && p.inputs[i-1].offset < in.offset-1 && !in.sent {
		lines = append(lines, "A transaction marker precedes the record. To see whether that stops the "+
			"application, use --transactions none, or NoTransactions in a Go test.")
	}
	return strings.Join(lines, "\n")
}
