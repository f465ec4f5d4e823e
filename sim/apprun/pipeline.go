package apprun

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/client/gateway"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/apprun/bridge"
)

// abortInterval is the distance between two aborted records of a partition.
const abortInterval = 8

// TopicConfigs keep all records of the input and output topics.
var TopicConfigs = []string{"cleanup.policy=delete", "retention.ms=-1", "retention.bytes=-1"}

// pipelineTest is one run of a PipelinePlan. It feeds the input during the faults, and waits until
// the application has finished (pipeline_drain.go). Then either the built-in check compares the
// topics (pipeline_verdict.go), or the user's check judges (pipeline_user.go).
//
// Which records are missing, duplicated or reordered depends only on the logs, which are read again
// after the application has stopped. The requests that cross the bridge show how far the
// application has got, and tell the story of one record.
//
// Its methods require the cluster's lock, except for those with a context.
type pipelineTest struct {
	plan    *PipelinePlan
	cluster *bridge.Cluster
	// inputs is indexed like the plan's records. expected counts those that are not aborted.
	inputs     []*input
	expected   int
	partitions []*inputPartition
	// batches has the records of each batch that the tester has sent.
	batches map[batchID][]*input
	codec   Codec // may be nil
	codecs  batch.Codecs
	tracker *tracker
	// topicIDs identifies the topics as they were first read.
	topicIDs map[string]kafka.TopicID
	// waited is how long Drain has waited after the last progress.
	waited time.Duration
	// activity says what each instance was doing at the end of Drain.
	activity []string
	// feedStart is when the fault phase began. healed is set once it has ended.
	feedStart time.Duration
	healed    bool
	feedErr   error
	// progressAt is when a record was last fed, or first fetched, committed or found in the output,
	// or when a group last advanced in another topic.
	progressAt time.Duration
}

// topicPartition names a partition.
type topicPartition struct {
	topic  string
	number int32
}

// String returns a name such as "orders-0".
func (p topicPartition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.number) }

// input is the state of an input record.
type input struct {
	// index is the record's position in the plan.
	index int
	id    string
	// stored is the record in the form in which it is fed.
	stored    Record
	partition *inputPartition
	// aborted is set if the record's transaction is to abort.
	aborted bool
	// offset is -1 until it is known.
	offset int64
	fedAt  time.Duration
	// committed is set once a group's offset has passed the record, or a queue has finished with it.
	committed bool
	// commitSent is set if a request has tried to commit the record since it was last fetched.
	// acknowledged is set once a request has tried to accept or reject it.
	commitSent, acknowledged bool
	// fetches counts the times that the application has received the record. sent is set once it has
	// sent an output for it.
	fetches int
	sent    bool
	// isolated is set once it has been fetched other than with isolation.level=read_uncommitted.
	isolated bool
	// fansOut is set if one fetch has led to several outputs without a fault between them.
	fansOut bool
	// divertedTo is the last topic other than an output to which the record was sent, or "".
	divertedTo string
	// deliveries is the record's delivery count in a share group. releasedIn is the last delivery that
	// the application has released, or 0.
	deliveries, releasedIn int16
	steps                  []*storyStep
}

// inputPartition is a partition of an input topic.
type inputPartition struct {
	topicPartition
	inputs []*input
	// plain writes the batches that are not in a transaction. batches counts all that are fed.
	plain, transactional producer
	batches              int
	lastCommit           commitStep
	// fed and committed count the leading inputs that are acknowledged and committed.
	fed, committed int
	// consumer is the last process that has fetched from the partition, or nil.
	consumer *bridge.Process
	// fetchOffset is the offset in the consumer's last Fetch request.
	fetchOffset int64
}

// commitStep is a successful commit.
type commitStep struct {
	step   *storyStep
	offset int64
}

// startPipelineTest creates the topics of a test. isApp tells the application's processes from
// other clients.
func startPipelineTest(ctx context.Context, c *bridge.Cluster, plan *PipelinePlan,
	isApp func(*bridge.Process) bool) (*pipelineTest, error) {
	for _, topic := range plan.Topics() {
		err := c.CreateTopic(ctx, topic, plan.Partitions, TopicConfigs...)
		if err != nil && !errors.Is(err, bridge.ErrTopicExists) {
			return nil, err
		}
	}
	t := newPipelineTest(plan, c)
	err := c.Call(ctx, "prepare the topics", func(cl bridge.Client) error {
		all := t.newScan(plan.Topics())
		if err := all.catchUp(cl); err != nil {
			return err
		}
		if len(all.next) > 0 {
			return fmt.Errorf("%s must be empty before a check", strings.Join(plan.Topics(), " and "))
		}
		t.distribute(all.partitions)
		t.tracker = track(t, isApp)
		return t.initProducers(cl)
	})
	return t, err
}

func newPipelineTest(plan *PipelinePlan, c *bridge.Cluster) *pipelineTest {
	t := &pipelineTest{plan: plan, cluster: c,
		batches: map[batchID][]*input{}, topicIDs: map[string]kafka.TopicID{}}
	for i, r := range plan.records {
		t.inputs = append(t.inputs, &input{index: i, id: r.id, stored: r.Record, offset: -1})
	}
	return t
}

// distribute creates the partitions and fills them. counts has their number for each topic.
func (t *pipelineTest) distribute(counts map[string]int32) {
	for _, topic := range t.plan.Inputs {
		for number := range counts[topic] {
			p := &inputPartition{topicPartition: topicPartition{topic, number}}
			t.partitions = append(t.partitions, p)
		}
	}
	t.assign()
}

// assign assigns the records to partitions as Java's producer does, and chooses those to abort. It
// can be repeated until Feed.
func (t *pipelineTest) assign() {
	byTopic := map[string][]*inputPartition{}
	for _, p := range t.partitions {
		p.inputs = nil
		byTopic[p.topic] = append(byTopic[p.topic], p)
	}
	for i, r := range t.plan.records {
		in := t.inputs[i]
		count := int32(len(byTopic[r.topic]))
		number := int32(r.number-1) % count
		if in.stored.Key != nil {
			number = gateway.Partition(in.stored.Key, count)
		}
		in.aborted = false
		in.partition = byTopic[r.topic][number]
		in.partition.inputs = append(in.partition.inputs, in)
	}
	t.expected = len(t.inputs)
	if t.plan.Transactions != AbortedTransactions {
		return
	}
	for _, p := range t.partitions {
		// The last record of a partition shows that the application has finished, so it commits.
		for i := 1; i < len(p.inputs)-1; i += abortInterval {
			p.inputs[i].aborted = true
			t.expected--
		}
	}
}

// useCodec encodes the input, and decodes all records from now on. The encoded keys select the
// partitions, so that the input is co-partitioned with the topics that the application writes.
func (t *pipelineTest) useCodec(ctx context.Context, codec Codec) error {
	stored, plan, err := t.plan.Encode(codec)
	if err != nil {
		return err
	}
	return t.cluster.Call(ctx, "prepare the encoded input", func(cl bridge.Client) error {
		t.codec = codec
		t.plan = plan
		for i, in := range t.inputs {
			in.id = plan.records[i].id
			in.stored = stored[i]
		}
		t.assign()
		return t.initProducers(cl)
	})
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
	return slices.ContainsFunc(t.inputs, func(in *input) bool { return in.fetches > 0 })
}

// inputNames returns the input topics for a message, and outputNames the output topics.
func (t *pipelineTest) inputNames() string  { return strings.Join(t.plan.Inputs, " and ") }
func (t *pipelineTest) outputNames() string { return strings.Join(t.plan.Outputs, " or ") }
