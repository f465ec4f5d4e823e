package apprun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// silenceMin is the least time for which a consumer must be silent to count as hung. It exceeds the
// clients' default heartbeat intervals.
const silenceMin = 10 * time.Second

// awaitLiveness returns an error if a process has stopped consuming, but has not exited. By
// default, Kafka Streams and KafkaJS do that after a non-retriable error. No service manager would
// restart it, and the other instances would hide it by taking over its partitions.
//
// The input has been drained, so even a slow consumer is polling again. One that is backing off or
// shutting down gets the whole timeout. A process that has never consumed may be a standby.
func (r *Run) awaitLiveness(ctx context.Context, plan *PipelinePlan, instances []*Instance) error {
	limit := max(plan.Timeout, silenceMin)
	var drainedAt time.Duration
	r.Cluster.Do(func() { drainedAt = r.Cluster.Now() })
	var hang error
	err := r.Cluster.Await(ctx, 0, func() bool {
		silent := false
		for _, i := range instances {
			last, consumes := i.Process.LastConsumed()
			if !i.Running() || !consumes || last >= drainedAt {
				continue
			}
			silent = true
			if r.Cluster.Now()-max(last, r.healedAt) >= limit {
				hang = fmt.Errorf("%s hangs: it has neither consumed nor exited for %v after the faults "+
					"had ended\n%s\nExit after an error that ends the consumer. If it resumes later, raise "+
					"--timeout, or Timeout in a Go test", i.Name, limit, i.activity())
				return true
			}
		}
		return !silent
	})
	return cmp.Or(err, hang)
}

// noteActivity records what each running instance is doing, before a shutdown ends it. failing is
// an instance that keeps exiting, or nil.
func (t *pipelineTest) noteActivity(instances []*Instance, failing *Instance) {
	for _, i := range instances {
		if i.Running() {
			t.activity = append(t.activity, i.activity())
		}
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
