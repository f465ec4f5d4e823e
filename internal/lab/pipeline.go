package lab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/internal/client/gateway"
	"odradek/internal/lab/bridge"
)

// scanInterval is the time between two reads of the output topic after the faults.
const scanInterval = 250 * time.Millisecond

// TopicConfigs keep all records of the input and the output topic.
var TopicConfigs = []string{"cleanup.policy=delete", "retention.ms=-1", "retention.bytes=-1"}

// pipelineTest is one run of a PipelinePlan. It checks an application that writes one output record
// for each input record: it feeds the input during the faults, and then compares the two topics
// (pipeline_verdict.go).
//
// Which records are missing, duplicated or reordered depends only on the logs, which are read again
// after the application has stopped. The requests that cross the bridge distinguish a lost record
// from a stalled application, and tell the story of one record.
//
// Its methods require the cluster's lock, except for those with a context.
type pipelineTest struct {
	plan       *PipelinePlan
	cluster    *bridge.Cluster
	inputs     []*input
	partitions []*inputPartition
	codecs     batch.Codecs
	tracker    *tracker
	// topicIDs identifies the two topics as they were first read.
	topicIDs map[string]kafka.TopicID
	// waited is how long Drain has waited after the last progress.
	waited time.Duration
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
	// committed is set once a group's offset has passed the record, or a queue has finished with it.
	fetched, committed bool
	// commitSent is set if a commit has tried to pass the record since it was last fetched.
	commitSent bool
	// deliveries is the record's delivery count in a share group.
	deliveries int16
	steps      []*storyStep
}

// inputPartition is a partition of the input topic.
type inputPartition struct {
	number int32
	inputs []*input
	// fed and committed count the leading inputs that are acknowledged and committed.
	fed, committed int
	// consumer is the last process that has fetched from the partition, or nil.
	consumer *bridge.Process
	// fetchOffset is the offset in the consumer's last Fetch request.
	fetchOffset int64
}

// startPipelineTest creates the topics of a test. isApp tells the application's processes from
// other clients.
func startPipelineTest(ctx context.Context, c *bridge.Cluster, plan *PipelinePlan,
	isApp func(*bridge.Process) bool) (*pipelineTest, error) {
	for _, topic := range []string{plan.Input, plan.Output} {
		err := c.CreateTopic(ctx, topic, plan.Partitions, TopicConfigs...)
		if err != nil && !errors.Is(err, bridge.ErrTopicExists) {
			return nil, err
		}
	}
	t := newPipelineTest(plan, c)
	err := c.Call(ctx, "prepare the topics", func(cl bridge.Client) error {
		in, out, err := t.scanBoth(cl)
		if err != nil {
			return err
		}
		if slices.Max(in.next) > 0 || slices.Max(out.next) > 0 {
			return fmt.Errorf("%s and %s must be empty before a check", plan.Input, plan.Output)
		}
		t.distribute(int32(len(in.next)))
		t.tracker = track(t, isApp)
		return nil
	})
	return t, err
}

func newPipelineTest(plan *PipelinePlan, c *bridge.Cluster) *pipelineTest {
	t := &pipelineTest{plan: plan, cluster: c, topicIDs: map[string]kafka.TopicID{}}
	for i, id := range plan.ids {
		t.inputs = append(t.inputs, &input{index: i, id: id, offset: -1})
	}
	return t
}

// distribute assigns the records to partitions as Java's producer does.
func (t *pipelineTest) distribute(partitions int32) {
	for number := range partitions {
		t.partitions = append(t.partitions, &inputPartition{number: number})
	}
	for i, r := range t.plan.Records {
		in := t.inputs[i]
		in.partition = int32(i) % partitions
		if r.Key != nil {
			in.partition = gateway.Partition(r.Key, partitions)
		}
		p := t.partitions[in.partition]
		p.inputs = append(p.inputs, in)
	}
}

// Polled reports whether live processes have fetched from some input partition, and from all.
func (t *pipelineTest) Polled() (some, all bool) {
	count := 0
	for _, p := range t.partitions {
		if p.consumer != nil && p.consumer.Alive() {
			count++
		}
	}
	return count > 0, count == len(t.partitions)
}

// Fetched reports whether the application has received any input record.
func (t *pipelineTest) Fetched() bool {
	return slices.ContainsFunc(t.inputs, func(in *input) bool { return in.fetched })
}

// Drain feeds the last records, and waits until the output is complete or the application makes no
// more progress. The faults must have ended.
func (t *pipelineTest) Drain(ctx context.Context) error {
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
			t.waited = now - t.progressAt
			if t.waited >= t.idleLimit(out) {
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

// reportInterval is the time between two progress messages.
const reportInterval = 5 * time.Second

// idleLimit returns how long to wait for progress. Settle suffices for missing records only if the
// application has both committed past them and written later ones, and produces to no other topic.
func (t *pipelineTest) idleLimit(out *scan) time.Duration {
	complete := out.distinct == len(t.inputs)
	switch {
	case t.checkFed() != nil:
		return max(t.plan.Timeout, DefaultTimeout)
	case complete && t.plan.Expect == ExactlyOnce:
		return t.plan.Settle // duplicates can still come
	case complete:
		return 0
	case t.tracker.otherTopic != "":
		return t.plan.Timeout // the records may be waiting for a later stage
	}
	for in, overtaken := range t.missing(out) {
		if !in.committed || !overtaken || out.copies[in.index].open > 0 {
			return t.plan.Timeout
		}
	}
	return t.plan.Settle
}
