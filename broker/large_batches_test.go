package broker

import (
	"bytes"
	"encoding/binary"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
)

// pausedWorker implements World.OnWorker. Each job waits until the test releases it.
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
	n.shard.ctx.World.OnWorker = w.run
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

// sentProduce is a Produce request of one batch.
type sentProduce struct {
	conn *testConn
	// number is the request's position among those of send on its connection.
	number int
}

// send sends a Produce request on a connection of its own.
func (n *testNode) send(partition int32, records batch.Batch) sentProduce {
	return n.connect().send(partition, records)
}

func (c *testConn) send(partition int32, records batch.Batch) sentProduce {
	q := kmsg.NewPtrProduceRequest()
	q.Version, q.Acks, q.TimeoutMillis = 9, 1, 1000
	topic, p := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.Topic, p.Partition, p.Records = testTopic, partition, records
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	c.receive(frameOf(q, wire.KeyProduce))
	c.node.runUntilIdle()
	c.sent++
	return sentProduce{c, c.sent - 1}
}

// expect checks the error code and base offset of the response.
func (s sentProduce) expect(what string, code kafka.ErrorCode, base int64) {
	t := s.conn.node.t
	t.Helper()
	if s.conn.responses <= s.number {
		t.Fatalf("%s: no response", what)
	}
	frames := s.conn.output
	for range s.number {
		frames = frames[4+binary.BigEndian.Uint32(frames):]
	}
	r := kmsg.NewPtrProduceResponse()
	r.Version = 9
	if err := r.ReadFrom(frames[9:]); err != nil {
		t.Fatal(err)
	}
	got := r.Topics[0].Partitions[0]
	if kafka.ErrorCode(got.ErrorCode) != code || got.BaseOffset != base {
		t.Errorf("%s: code %d at %d, want %v at %d", what, got.ErrorCode, got.BaseOffset, code, base)
	}
}

func (s sentProduce) expectNone(what string) {
	t := s.conn.node.t
	t.Helper()
	if s.conn.responses > s.number {
		t.Errorf("%s: unexpected response", what)
	}
}

// While a large batch is validated, the later batches of its connection wait to preserve their
// order. Other connections are not blocked.
func TestLargeBatchBlocksOnlyItsConnection(t *testing.T) {
	n, w := newPausedWorkerNode(t)
	c := n.connect()
	first := c.send(0, largeBatch(7, 0))
	second := c.send(0, smallBatch(7, 1))
	third := c.send(0, largeBatch(7, 2))
	fourth := c.send(0, smallBatch(7, 3))
	n.send(0, smallBatch(8, 0)).expect("another connection", kafka.None, 0)
	first.expectNone("the first")
	w.release(n)
	first.expect("the first", kafka.None, 1)
	second.expect("the second", kafka.None, 2)
	third.expectNone("the third")
	w.release(n)
	third.expect("the third", kafka.None, 3)
	fourth.expect("the fourth", kafka.None, 4)
	if w.begun != 2 {
		t.Errorf("%d validations on a worker, want 2", w.begun)
	}
}

// Large batches take turns at one worker, and costly batches do not wait for them.
func TestLargeBatchesHaveTheirOwnWorker(t *testing.T) {
	n, w := newPausedWorkerNode(t)
	n.send(0, largeBatch(7, 0))
	n.send(0, largeBatch(8, 0))
	if w.begun != 1 {
		t.Errorf("%d large batches are validated at once", w.begun)
	}
	n.send(0, costlyBatch(9, 0))
	if w.begun != 2 {
		t.Error("a costly batch waits for a large one")
	}
}

// A large batch is accepted with LogAppendTime, and the client's bytes are not modified.
func TestLargeBatchWithLogAppendTime(t *testing.T) {
	n, w := newPausedWorkerNode(t,
		config.Entry{Name: "log.message.timestamp.type", Value: "LogAppendTime"})
	b := largeBatch(7, 0)
	before := bytes.Clone(b)
	first := n.send(0, b)
	second := first.conn.send(0, smallBatch(7, 1))
	w.release(n)
	first.expect("long", kafka.None, 0)
	second.expect("short", kafka.None, 1)
	if !bytes.Equal(b, before) {
		t.Error("the client's batch was changed")
	}
}

// Clients that reconnect after each timeout cannot queue more than 64 MiB for the worker.
func TestTimedOutLargeBatchesAreBounded(t *testing.T) {
	suite.LongOnly(t)
	n, w := newPausedWorkerNode(t)
	n.send(0, largeBatch(7, 0))
	second := n.send(0, largeBatch(8, 0))
	second.conn.send(0, make(batch.Batch, 64<<20))
	n.wait(2 * time.Second)
	second.expect("the second", kafka.ErrRequestTimedOut, -1)
	w.release(n)
	if end := n.testLog(0).LogEndOffset(); w.begun != 1 || end != 1 {
		t.Errorf("%d batches were validated and %d appended, want only the first", w.begun, end)
	}
}

// The partition may be deleted, or the client may disconnect, during validation.
func TestLargeBatchOutlivesPartitionAndClient(t *testing.T) {
	n, w := newPausedWorkerNode(t)
	c := n.connect()
	first, second := c.send(0, largeBatch(7, 0)), c.send(0, smallBatch(7, 1))
	gone := n.send(1, largeBatch(7, 0))
	n.acceptor.Closed(gone.conn, nil)
	w.release(n)
	w.release(n)
	first.expect("the first", kafka.None, 0)
	second.expect("the second", kafka.None, 1)
	n.send(1, smallBatch(7, 1)).expect("after a disconnect", kafka.None, 1)

	third, fourth := c.send(0, largeBatch(7, 2)), c.send(0, smallBatch(7, 3))
	remove := kmsg.NewPtrDeleteTopicsRequest()
	remove.Version, remove.TimeoutMillis, remove.TopicNames = 5, 1000, []string{testTopic}
	n.connect().roundTrip(remove, wire.KeyDeleteTopics)
	n.runUntilIdle()
	w.release(n)
	third.expect("deleted", kafka.ErrNotLeaderOrFollower, -1)
	fourth.expect("deleted", kafka.ErrNotLeaderOrFollower, -1)
}
