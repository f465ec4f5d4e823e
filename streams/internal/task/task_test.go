package task

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"

	"odradek/client/gateway"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/streams/internal/graph"
)

// undecodable is the timestamp of a record that counter fails to decode.
const undecodable = 666

// counter is a source that counts and forwards its records.
type counter struct {
	op     *Operator
	count  *int64
	sink   *Sink
	record gateway.Record
}

func (c *counter) Decode(r *gateway.Record) int64 {
	if c.record = *r; r.Timestamp == undecodable {
		c.op.Fail(errors.New("undecodable"))
	}
	return r.Timestamp
}

func (c *counter) Emit() {
	*c.count++
	c.sink.Send(c.record.Key, c.record)
}

// start returns a task that merges the topics a and b.
func start(t testing.TB, config Config) (task *Task, a, b *Input) {
	builder := graph.NewBuilder("app")
	builder.IdleMillis = 100
	sink := builder.AddNode("To", builder.AddNode("a"), builder.AddNode("b"))
	sink.Writes = builder.Topic("out")
	for _, n := range sink.Parents {
		n.Reads = builder.Topic(n.Kind)
		n.Open = OpenSource(func(op *Operator) Source {
			op.OnIdle(func(int64) {})
			return &counter{op: op, count: op.Durable("count", 0), sink: op.For(sink).Sink()}
		})
	}
	var err error
	if config.Graph, err = builder.Build(); err != nil {
		t.Fatal(err)
	}
	config.Partitions = graph.Partitions{"a": 1, "b": 1, "out": 3}
	config.Send = func(gateway.TopicPartition, gateway.Record) {}
	if task, err = New(config); err != nil {
		t.Fatal(err)
	}
	return task, task.Input("a"), task.Input("b")
}

// add queues records with the given timestamps, and marks the input as caught up.
func add(in *Input, timestamps ...int64) {
	for _, timestamp := range timestamps {
		in.Add([]gateway.Record{{Key: []byte{}, Timestamp: timestamp, Offset: in.next}}, in.next+1)
	}
	in.SetLag(0, true)
}

func TestIdleInputIsSkippedUntilItHasRecordsOrLag(t *testing.T) {
	task, a, b := start(t, Config{})
	add(a, 2)
	add(b)
	if !slices.Equal(task.busyInputs(), []*Input{a}) {
		t.Fatal("each record visits the idle input")
	}
	b.SetLag(1, true)
	expectSteps(t, task)
	add(b, 1)
	expectSteps(t, task, 1, 2)
}

func expectSteps(t *testing.T, task *Task, want ...int64) {
	t.Helper()
	var got []int64
	for task.Ready() {
		step, err := task.Process(0)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, step.Record.Timestamp)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("processed timestamps %v, want %v", got, want)
	}
}

func TestEarliestRecordGoesFirst(t *testing.T) {
	task, a, b := start(t, Config{Policy: Policy{Skip: true}})
	add(a, 2, 1, undecodable, 5, 9)
	expectSteps(t, task) // nothing is processed while b's lag is unknown
	add(b, 3)
	b.SetLag(1, true)
	expectSteps(t, task, 2, 1, undecodable, 3)
	add(a, 8)
	add(b, 6)
	expectSteps(t, task, 5, 6, 9, 8)
	if task.StreamTime() != 9 || a.BufferedBytes() != 0 {
		t.Errorf("stream time %d and %d buffered bytes", task.StreamTime(), a.BufferedBytes())
	}
}

func TestOffsetsPassMarkersButNotFailures(t *testing.T) {
	task, a, b := start(t, Config{})
	add(a, 7)
	add(b)
	expectSteps(t, task, 7)
	task.Committed()
	if b.Add(nil, 4); !task.Dirty() {
		t.Error("passing a marker needs a commit")
	}
	add(a, undecodable, 8)
	if _, err := task.Process(0); err == nil {
		t.Error("the undecodable record did not stop the task")
	}
	task, a, b = start(t, Config{Offsets: task.Offsets()})
	got := fmt.Sprint(a.Position(), b.Position(), task.StreamTime(), *task.variables[0].value)
	if want := "1 4 7 1"; got != want {
		t.Errorf("positions, stream time and count are %s, want %s", got, want)
	}
}

func TestNoIdleAdvanceWithLag(t *testing.T) {
	task, a, b := start(t, Config{})
	add(a, 7)
	add(b)
	expectSteps(t, task, 7)
	for _, step := range []struct {
		now, lag int64
		known    bool
		want     int64
	}{
		{0, 0, true, 7}, {1000, 1, true, 7}, {2000, 1, true, 7}, {3000, 0, false, 7},
		{4000, 0, false, 7}, {5000, 0, true, 7}, {5199, 0, true, 7}, {5200, 0, true, 107},
		{5350, 0, true, 257}, {100, 0, true, 257}, {9000, 1, true, 257},
	} {
		b.SetLag(step.lag, step.known)
		if _, err := task.Advance(step.now); err != nil || task.StreamTime() != step.want {
			t.Fatalf("%+v: stream time %d, error %v", step, task.StreamTime(), err)
		}
	}
}

func TestStepDoesNotAllocate(t *testing.T) {
	task, a, b := start(t, Config{})
	allocations := testing.AllocsPerRun(100, func() {
		add(a, 1)
		add(b, 2)
		for range 2 {
			if step, err := task.Process(0); step == nil {
				t.Fatal(err)
			}
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations", allocations)
	}
}

func TestPartitionMatchesKafkaClients(t *testing.T) {
	reference := kgo.StickyKeyPartitioner(nil).ForTopic("t")
	rapid.Check(t, func(t *rapid.T) {
		key, n := []byte(rapid.String().Draw(t, "key")), rapid.IntRange(1, 1000).Draw(t, "n")
		want := reference.Partition(&kgo.Record{Key: key}, n)
		if got := gateway.Partition(key, int32(n)); int(got) != want {
			t.Fatalf("got partition %d, want %d", got, want)
		}
	})
}

// FuzzMetadata checks that a task starts with any offset metadata, and that the metadata it then
// writes round-trips.
func FuzzMetadata(f *testing.F) {
	for _, seed := range []string{"", "AgAAAAAAAAAH", "odradek1:AAAAAAAAAAc", "odradek1:gAAAAAAAAAA"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, metadata string) {
		offset := gateway.Offset{TopicPartition: gateway.TopicPartition{Topic: "a"}, Metadata: metadata}
		first, _, _ := start(t, Config{Offsets: []gateway.Offset{offset}})
		second, _, _ := start(t, Config{Offsets: first.Offsets()})
		if first.StreamTime() < NoTime || !slices.Equal(first.Offsets(), second.Offsets()) {
			t.Errorf("%v became %v", first.Offsets(), second.Offsets())
		}
	})
}
