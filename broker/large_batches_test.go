package broker

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
)

// pausedWorker implements World.Beside. Each job waits until the test releases it.
type pausedWorker struct {
	waiting task.Signal
	// begun counts the submitted jobs, and released those that may finish.
	begun, released int
}

func (w *pausedWorker) run(t *task.Task, work func()) {
	w.begun++
	for mine := w.begun; w.released < mine; {
		_ = w.waiting.Wait(t, kafka.Never, "the test") // cannot fail without a deadline
	}
	work()
}

func (w *pausedWorker) release(n *testNode) {
	w.released++
	w.waiting.Broadcast()
	n.runUntilIdle()
}

// newPausedWorkerNode returns a node that validates large batches only when the test releases them.
func newPausedWorkerNode(t *testing.T, settings ...config.Entry) (*testNode, *pausedWorker) {
	n, w := newTestNode(t, 2, settings...), new(pausedWorker)
	n.shard.ctx.World.Beside = w.run
	return n, w
}

// largeBatch returns a batch of a few kilobytes that decompresses to megabytes.
func largeBatch(producer kafka.ProducerID, sequence kafka.Sequence) batch.Batch {
	b := batch.NewBuilder().Compress(batch.Zstd, batch.DefaultLevel).Producer(producer, 0, sequence)
	b.Append(1_700_000_000_000, nil, make([]byte, 9<<20))
	return b.Build()
}

func smallBatch(producer kafka.ProducerID, sequence kafka.Sequence) batch.Batch {
	b := batch.NewBuilder().Producer(producer, 0, sequence)
	b.Append(1_700_000_000_000, nil, []byte("short"))
	return b.Build()
}

// sentProduce is a Produce request of one batch on a connection of its own.
type sentProduce struct {
	conn *testConn
	t    testing.TB
}

func (n *testNode) send(partition int32, records batch.Batch) sentProduce {
	q := kmsg.NewPtrProduceRequest()
	q.Version, q.Acks, q.TimeoutMillis = 9, 1, 1000
	topic, p := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.Topic, p.Partition, p.Records = testTopic, partition, records
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	c := n.connect()
	c.receive(frameOf(q, wire.KeyProduce))
	n.runUntilIdle()
	return sentProduce{c, n.t}
}

// expect checks the error code and base offset of the response.
func (s sentProduce) expect(what string, code kafka.ErrorCode, base int64) {
	s.t.Helper()
	r := kmsg.NewPtrProduceResponse()
	r.Version = 9
	if s.conn.responses != 1 {
		s.t.Fatalf("%s: %d responses", what, s.conn.responses)
	}
	if err := r.ReadFrom(s.conn.output[9:]); err != nil {
		s.t.Fatal(err)
	}
	got := r.Topics[0].Partitions[0]
	if kafka.ErrorCode(got.ErrorCode) != code || got.BaseOffset != base {
		s.t.Errorf("%s: code %d at %d, want %v at %d", what, got.ErrorCode, got.BaseOffset, code, base)
	}
}

func (s sentProduce) expectNone(what string) {
	s.t.Helper()
	if s.conn.responses != 0 {
		s.t.Errorf("%s: unexpected response", what)
	}
}

// While a large batch is validated, later batches for its partition wait to preserve their order.
// Other partitions are not blocked.
func TestLargeBatchBlocksOnlyItsPartition(t *testing.T) {
	n, w := newPausedWorkerNode(t)
	first := n.send(0, largeBatch(7, 0))
	second := n.send(0, smallBatch(7, 1))
	third := n.send(0, largeBatch(7, 2))
	fourth := n.send(0, smallBatch(7, 3))
	n.send(1, smallBatch(7, 0)).expect("another partition", kafka.None, 0)
	first.expectNone("the first")
	second.expectNone("the second")
	w.release(n)
	first.expect("the first", kafka.None, 0)
	second.expect("the second", kafka.None, 1)
	fourth.expectNone("the fourth")
	n.send(1, smallBatch(7, 1)).expect("another partition", kafka.None, 1)
	w.release(n)
	third.expect("the third", kafka.None, 2)
	fourth.expect("the fourth", kafka.None, 3)
	n.send(0, smallBatch(7, 4)).expect("the fifth", kafka.None, 4)
	if w.begun != 2 {
		t.Errorf("%d validations on a worker, want 2", w.begun)
	}
}

// A large batch is accepted with LogAppendTime, and the client's bytes are not modified.
func TestLargeBatchWithLogAppendTime(t *testing.T) {
	n, w := newPausedWorkerNode(t,
		config.Entry{Name: "log.message.timestamp.type", Value: "LogAppendTime"})
	b := largeBatch(7, 0)
	before := bytes.Clone(b)
	first, second := n.send(0, b), n.send(0, smallBatch(7, 1))
	w.release(n)
	first.expect("long", kafka.None, 0)
	second.expect("short", kafka.None, 1)
	if !bytes.Equal(b, before) {
		t.Error("the client's batch was changed")
	}
}

// The queue behind a large batch is bounded. Further batches fail with a retriable error.
func TestLargeBatchQueueIsBounded(t *testing.T) {
	n, w := newPausedWorkerNode(t)
	long := largeBatch(7, 0)
	// filler takes the rest of the 64 MiB queue. It is not validated while it is queued.
	filler := make(batch.Batch, 64<<20-len(long))
	for round := range 2 { // the second round checks that the first freed all queue space
		first, second := n.send(0, long), n.send(0, filler)
		second.expectNone("up to the limit")
		n.send(0, smallBatch(8, 0)).expect("too much", kafka.ErrRequestTimedOut, -1)
		n.send(1, largeBatch(8, 0)).expect("too much", kafka.ErrRequestTimedOut, -1)
		n.send(1, smallBatch(8, 0)).expect("another partition", kafka.None, 0)
		w.release(n)
		first.expect(fmt.Sprint("round ", round), kafka.None, 0)
	}
	n.send(0, smallBatch(8, 0)).expect("again", kafka.None, 1)
}

// The partition may be deleted, or the client may disconnect, during validation.
func TestLargeBatchOutlivesPartitionAndClient(t *testing.T) {
	n, w := newPausedWorkerNode(t)
	first, second := n.send(0, largeBatch(7, 0)), n.send(0, smallBatch(7, 1))
	gone := n.send(1, largeBatch(7, 0))
	n.acceptor.Closed(gone.conn, nil)
	w.release(n)
	w.release(n)
	first.expect("the first", kafka.None, 0)
	second.expect("the second", kafka.None, 1)
	n.send(1, smallBatch(7, 1)).expect("after a disconnect", kafka.None, 1)

	third, fourth := n.send(0, largeBatch(7, 2)), n.send(0, smallBatch(7, 3))
	remove := kmsg.NewPtrDeleteTopicsRequest()
	remove.Version, remove.TimeoutMillis, remove.TopicNames = 5, 1000, []string{testTopic}
	n.connect().roundTrip(remove, wire.KeyDeleteTopics)
	n.runUntilIdle()
	w.release(n)
	third.expect("deleted", kafka.ErrNotLeaderOrFollower, -1)
	fourth.expect("deleted", kafka.ErrNotLeaderOrFollower, -1)
}
