package pipeline

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/internal/client/gateway"
	"odradek/internal/lab/bridge"
)

// scanInterval is the time between two reads of the output topic after the faults.
const scanInterval = 250 * time.Millisecond

// Test is one run of a Plan.
type Test struct {
	plan       *Plan
	cluster    *bridge.Cluster
	inputs     []*input
	partitions []*partition
	codecs     batch.Codecs
	tracker    *tracker
	// feedStart is when the fault phase began. healed is set once it has ended.
	feedStart time.Duration
	healed    bool
	feedErr   error
	// progressAt is when a record was last fed, or first fetched, committed or found in the output.
	progressAt time.Duration
}

// input is the state of an input record.
type input struct {
	// index is the record's position in the plan.
	index     int
	id        string
	partition int32
	// offset is -1 until it is known.
	offset int64
	fedAt  time.Duration
	// committed is set once a group's offset has passed the record.
	fetched, committed bool
	// commitSent is set if a commit has tried to pass the record since it was last fetched.
	commitSent bool
	steps      []*step
}

// partition is a partition of the input topic.
type partition struct {
	number int32
	inputs []*input
	// fed and committed count the leading inputs that are acknowledged and committed.
	fed, committed int
	// polled is set once the application has fetched from the partition.
	polled bool
}

// New creates the topics of a test. isApp tells the application's processes from other clients.
func New(ctx context.Context, c *bridge.Cluster, plan *Plan,
	isApp func(*bridge.Process) bool) (*Test, error) {
	for _, topic := range []string{plan.Input, plan.Output} {
		err := c.CreateTopic(ctx, topic, plan.Partitions, "cleanup.policy=delete", "retention.ms=-1",
			"retention.bytes=-1")
		if err != nil && !errors.Is(err, bridge.ErrTopicExists) {
			return nil, err
		}
	}
	t := &Test{plan: plan, cluster: c}
	err := c.Call(ctx, "prepare the topics", func(cl bridge.Client) error {
		in, out, err := t.scanBoth(cl)
		if err != nil {
			return err
		}
		if in.unmatched+out.unmatched > 0 {
			return fmt.Errorf("%s and %s must be empty before a check", plan.Input, plan.Output)
		}
		t.distribute(int32(len(in.next)))
		t.tracker = track(t, isApp)
		return nil
	})
	return t, err
}

// distribute assigns the records to partitions as Java's producer does.
func (t *Test) distribute(partitions int32) {
	for number := range partitions {
		t.partitions = append(t.partitions, &partition{number: number})
	}
	for i, r := range t.plan.Records {
		in := &input{index: i, id: t.plan.ids[i], partition: int32(i) % partitions, offset: -1}
		if r.Key != nil {
			in.partition = gateway.Partition(r.Key, partitions)
		}
		t.inputs = append(t.inputs, in)
		p := t.partitions[in.partition]
		p.inputs = append(p.inputs, in)
	}
}

// Polled reports whether the application has fetched from some input partition, and from all.
func (t *Test) Polled() (some, all bool) {
	some = slices.ContainsFunc(t.partitions, func(p *partition) bool { return p.polled })
	all = !slices.ContainsFunc(t.partitions, func(p *partition) bool { return !p.polled })
	return some, all
}

// Drain feeds the last records, and waits until the output is complete or the application makes no
// more progress. The faults must have ended.
func (t *Test) Drain(ctx context.Context) error {
	return t.cluster.Call(ctx, "wait for the output", func(cl bridge.Client) error {
		t.healed = true
		t.progressAt = t.cluster.Now()
		out := t.newScan(t.plan.Output, t.plan.outputID)
		reportedAt := t.cluster.Now()
		for t.feedErr == nil {
			before := out.distinct
			if err := out.catchUp(cl); err != nil {
				return err
			}
			now := t.cluster.Now()
			if out.distinct > before {
				t.progressAt = now
			}
			if now-t.progressAt >= t.idleLimit(out) {
				return t.checkFed()
			}
			if missing := len(t.inputs) - out.distinct; missing > 0 && now-reportedAt >= reportInterval {
				reportedAt = now
				t.cluster.Emit(bridge.Event{Kind: bridge.Notice, Who: bridge.Tester,
					Text: fmt.Sprintf("waiting for the output of %d of %d records", missing, len(t.inputs))})
			}
			cl.Task.Sleep(scanInterval)
		}
		return t.feedErr
	})
}

const (
	// reportInterval is the time between two progress messages.
	reportInterval = 5 * time.Second
	// duplicateWait is how long a complete output is watched for late duplicates.
	duplicateWait = time.Second
)

// idleLimit returns how long to wait for progress.
func (t *Test) idleLimit(out *scan) time.Duration {
	if t.checkFed() != nil {
		return max(t.plan.Timeout, DefaultTimeout)
	}
	if out.distinct == len(t.inputs) {
		return duplicateWait
	}
	for in, overtaken := range t.missing(out) {
		if !in.committed || !overtaken || out.copies[in.index].open > 0 {
			return t.plan.Timeout
		}
	}
	return t.plan.Settle
}
