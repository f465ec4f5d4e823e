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

func (w *pausedWorker) release(h *testNode) {
	w.released++
	w.waiting.Broadcast()
	h.runUntilIdle()
}

// newPausedWorkerNode returns a node that validates large batches only when the test releases them.
func newPausedWorkerNode(t *testing.T, settings ...config.Entry) (*testNode, *pausedWorker) {
	h, w := newTestNode(t, 2, settings...), new(pausedWorker)
	h.shard.ctx.World.Beside = w.run
	return h, w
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

func (h *testNode) send(partition int32, records batch.Batch) sentProduce {
	q := kmsg.NewPtrProduceRequest()
	q.Version, q.Acks, q.TimeoutMillis = 9, 1, 1000
	topic, p := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.Topic, p.Partition, p.Records = testTopic, partition, records
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	c := h.connect()
	c.receive(frameOf(q, wire.KeyProduce))
	h.runUntilIdle()
	return sentProduce{c, h.t}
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
	h, w := newPausedWorkerNode(t)
	first := h.send(0, largeBatch(7, 0))
	second := h.send(0, smallBatch(7, 1))
	third := h.send(0, largeBatch(7, 2))
	fourth := h.send(0, smallBatch(7, 3))
	h.send(1, smallBatch(7, 0)).expect("another partition", kafka.None, 0)
	first.expectNone("the first")
	second.expectNone("the second")
	w.release(h)
	first.expect("the first", kafka.None, 0)
	second.expect("the second", kafka.None, 1)
	fourth.expectNone("the fourth")
	h.send(1, smallBatch(7, 1)).expect("another partition", kafka.None, 1)
	w.release(h)
	third.expect("the third", kafka.None, 2)
	fourth.expect("the fourth", kafka.None, 3)
	h.send(0, smallBatch(7, 4)).expect("the fifth", kafka.None, 4)
	if w.begun != 2 {
		t.Errorf("%d validations on a worker, want 2", w.begun)
	}
}

// A large batch is accepted with LogAppendTime, and the client's bytes are not modified.
func TestLargeBatchWithLogAppendTime(t *testing.T) {
	h, w := newPausedWorkerNode(t,
		config.Entry{Name: "log.message.timestamp.type", Value: "LogAppendTime"})
	b := largeBatch(7, 0)
	before := bytes.Clone(b)
	first, second := h.send(0, b), h.send(0, smallBatch(7, 1))
	w.release(h)
	first.expect("long", kafka.None, 0)
	second.expect("short", kafka.None, 1)
	if !bytes.Equal(b, before) {
		t.Error("the client's batch was changed")
	}
}

// The queue behind a large batch is bounded. Further batches fail with a retriable error.
func TestLargeBatchQueueIsBounded(t *testing.T) {
	h, w := newPausedWorkerNode(t)
	long := largeBatch(7, 0)
	// It fills the 64 MiB, and is validated only when its turn comes.
	filler := make(batch.Batch, 64<<20-len(long))
	for round := range 2 { // the first round leaves nothing behind
		first, second := h.send(0, long), h.send(0, filler)
		second.expectNone("up to the limit")
		h.send(0, smallBatch(8, 0)).expect("too much", kafka.ErrRequestTimedOut, -1)
		h.send(1, largeBatch(8, 0)).expect("too much", kafka.ErrRequestTimedOut, -1)
		h.send(1, smallBatch(8, 0)).expect("another partition", kafka.None, 0)
		w.release(h)
		first.expect(fmt.Sprint("round ", round), kafka.None, 0)
	}
	h.send(0, smallBatch(8, 0)).expect("again", kafka.None, 1)
}

// The partition may be deleted, or the client may disconnect, during validation.
func TestLargeBatchOutlivesPartitionAndClient(t *testing.T) {
	h, w := newPausedWorkerNode(t)
	first, second := h.send(0, largeBatch(7, 0)), h.send(0, smallBatch(7, 1))
	gone := h.send(1, largeBatch(7, 0))
	h.door.Closed(gone.conn, nil)
	w.release(h)
	w.release(h)
	first.expect("the first", kafka.None, 0)
	second.expect("the second", kafka.None, 1)
	h.send(1, smallBatch(7, 1)).expect("after a disconnect", kafka.None, 1)

	third, fourth := h.send(0, largeBatch(7, 2)), h.send(0, smallBatch(7, 3))
	remove := kmsg.NewPtrDeleteTopicsRequest()
	remove.Version, remove.TimeoutMillis, remove.TopicNames = 5, 1000, []string{testTopic}
	h.connect().roundTrip(remove, wire.KeyDeleteTopics)
	h.runUntilIdle()
	w.release(h)
	third.expect("deleted", kafka.ErrNotLeaderOrFollower, -1)
	fourth.expect("deleted", kafka.ErrNotLeaderOrFollower, -1)
}
