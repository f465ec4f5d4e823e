package task

import (
	"context" //tidy:allow banned-import it is only passed to callbacks
	"fmt"
	"math"

	"odradek/client/gateway"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
)

const (
	// NoTime is the stream time before the first record.
	NoTime = -1
	// TimeMax is the highest valid timestamp, in the year 2262. franz-go converts timestamps to
	// nanoseconds, so it would write a later one incorrectly. Adding a duration to a valid timestamp
	// cannot overflow.
	TimeMax = math.MaxInt64 / 1_000_000
	// Never is a deadline that is never reached.
	Never = math.MaxInt64
)

// Config configures a Task.
type Config struct {
	Graph       *graph.Graph
	Subtopology int
	Partition   int32
	// Partitions has the partition counts of the source, sink and dead-letter topics.
	Partitions graph.Partitions
	// TopicIDs tells a recreated source topic or changelog from its predecessor. It may be nil.
	TopicIDs map[string][16]byte
	// Store returns a restored store of this task, or a global one. The caller commits the stores.
	Store func(*graph.Store) *store.Store
	// Offsets has the start position and committed metadata of each input. The default is 0.
	Offsets []gateway.Offset
	// Resumptions completes Offsets, by topic. A synchronous task ignores it.
	Resumptions map[string]Resumption
	// Send receives the output at the end of each step. It must copy what it retains.
	Send   func(gateway.TopicPartition, gateway.Record)
	Policy Policy
	// AtLeastOnce means that output cannot be aborted.
	AtLeastOnce bool
	// OnFailure, if set, receives each failure that was skipped or dead-lettered.
	OnFailure func(*Failure)
	// Warn, if set, logs a warning. The message is a constant, and repetitions may be suppressed.
	Warn func(message string, args ...any)
	// Context is the context of callbacks. The default is context.Background.
	Context context.Context
	Limits  Limits
	Routes  Routes
	Survey  Survey // may be nil
	// Sighted, if set, returns the partitions in which tasks have recorded a key; see Witness.
	Sighted func(list, key uint64) []int32
}

// Task is used by one goroutine. After an aborted transaction, create a new one.
type Task struct {
	config    Config
	inputs    []*Input
	byTopic   map[string]*Input
	busy      []*Input // see busyInputs
	busyKnown bool
	operators []*Operator // in topological order
	stores    []*store.Store
	shared    map[any]any
	hooks     hooks
	witnesses []witness
	idle      idleClock
	timing    timing
	order     order
	closing   closing
	skipped   bool // the latest step has failed, and the policy has dropped it
	needsInit bool // see Init
	retry     retry
	context   context.Context    // config.Context, except after extendContext
	cancel    context.CancelFunc // set by extendContext

	streamTime int64
	variables  []variable
	dirty      bool
	counters   Counters
	dropsLate  bool // see DropsLate

	step     Step // the current or latest step
	output   output
	saved    []int64    // a stack of variables and store marks; see savepoint
	raised   error      // the error from Operator.Fail, kept in case a callback recovers the panic
	caught   error      // the latest error that try returned
	failures []*Failure // skipped or dead-lettered in this step
	isolated int        // the calls of Isolate that have returned in this step
	routed   Sink       // the result of Operator.Route
}

// Counters count events since the task was created.
type Counters struct {
	Processed    int64 // input records, including skipped and dead-lettered ones
	Produced     int64 // output records, including dead letters
	Skipped      int64 // failures that were skipped
	DeadLettered int64 // failures written to the dead-letter topic
	Late         int64 // records whose window had closed, or that predate a table's history
	Dropped      int64 // records dropped because of a null key or value
	Expired      int64 // store writes that had already outlived the store's TTL
	Ahead        int64 // records whose time was too far ahead to advance stream time
	Retries      int64 // rollbacks after a transient error, to repeat the work
}

// Add adds other to c.
func (c *Counters) Add(other Counters) {
	c.Processed += other.Processed
	c.Produced += other.Produced
	c.Skipped += other.Skipped
	c.DeadLettered += other.DeadLettered
	c.Late += other.Late
	c.Dropped += other.Dropped
	c.Expired += other.Expired
	c.Ahead += other.Ahead
	c.Retries += other.Retries
}

// New creates the task's operators and restores their variables.
func New(config Config) (*Task, error) {
	if err := config.Graph.CheckDeadLetterTopic(config.Policy.DeadLetterTopic); err != nil {
		return nil, err
	}
	if config.Context == nil {
		config.Context = context.Background()
	}
	t := &Task{config: config, shared: map[any]any{}, streamTime: NoTime, context: config.Context}
	t.retry.eager = config.Routes.Eager
	sub := config.Graph.Subtopologies[config.Subtopology]
	for _, n := range sub.Nodes {
		t.operators = append(t.operators, &Operator{task: t, node: n})
	}
	if err := t.try(t.open); err != nil {
		return nil, fmt.Errorf("start task %d_%d: %w", sub.ID, config.Partition, err)
	}
	t.restoreMetadata()
	t.openOrder()
	t.needsInit = len(t.hooks.init) > 0
	t.openClosing()
	return t, nil
}

func (t *Task) open() {
	t.byTopic = map[string]*Input{}
	for _, op := range t.operators {
		if op.node.Reads == nil {
			continue
		}
		for _, topic := range t.config.Partitions.Names(op.node.Reads) {
			p := gateway.TopicPartition{Topic: topic, Partition: t.config.Partition}
			if p.Partition < t.config.Partitions[topic] {
				source := op.node.Open.(OpenSource)(op)
				in := &Input{TopicPartition: p, source: source, task: t, Time: NoTime}
				in.topic = op.node.Reads
				t.inputs = append(t.inputs, in)
				t.byTopic[topic] = in
			}
		}
	}
	for _, op := range t.operators {
		t.hooks.add(op.hooks)
	}
	for _, offset := range t.config.Offsets {
		if in := t.Input(offset.Topic); in != nil && in.TopicPartition == offset.TopicPartition {
			in.next = max(offset.Offset, 0)
		}
	}
	if topic := t.config.Policy.DeadLetterTopic; topic != "" {
		t.output.deadLetters = t.newSink(topic)
	}
}

// Inputs returns the partitions that the task reads. It omits a source topic that has no partition
// with the task's number.
func (t *Task) Inputs() []*Input { return t.inputs }

// Input returns the task's partition of a topic, or nil.
func (t *Task) Input(topic string) *Input { return t.byTopic[topic] }

// StreamTime returns the highest event time so far, or NoTime.
func (t *Task) StreamTime() int64 { return t.streamTime }

// Counters returns the task's counters.
func (t *Task) Counters() Counters { return t.counters }

// DropsLate reports whether the task has had a late record that no step received.
func (t *Task) DropsLate() bool { return t.dropsLate }

// Dirty reports whether there is anything to commit.
func (t *Task) Dirty() bool { return t.dirty }

// Offsets returns the positions and metadata of all inputs, which must be committed together. Call
// Flush first.
func (t *Task) Offsets() []gateway.Offset {
	metadata := t.encodeMetadata()
	offsets := make([]gateway.Offset, len(t.inputs))
	for i, in := range t.inputs {
		offsets[i] = gateway.Offset{
			TopicPartition: in.TopicPartition, Offset: in.Position(), Metadata: metadata,
		}
	}
	return offsets
}

// Committed clears Dirty.
func (t *Task) Committed() { t.dirty = false }
