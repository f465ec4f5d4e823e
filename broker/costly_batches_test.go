package broker

import (
	"math/rand/v2"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// costlyBatch returns a gzip batch of about 400 KB, which decompresses to that plus zeros.
func costlyBatch(producer kafka.ProducerID, zeros int) batch.Batch {
	value := make([]byte, 400_000+zeros)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value[:400_000])
	b := batch.NewBuilder().Compress(batch.Gzip, batch.DefaultLevel).Producer(producer, 0, 0)
	b.Append(1_700_000_000_000, nil, value)
	return b.Build()
}

// Costly batches take turns at one worker. Other connections continue meanwhile, even to the same
// partition.
func TestCostlyBatchBlocksOnlyItsConnection(t *testing.T) {
	n, w := newPausedWorkerNode(t)
	first, second := n.send(0, costlyBatch(7, 0)), n.send(1, costlyBatch(8, 0))
	n.send(0, smallBatch(9, 0)).expect("another connection", kafka.None, 0)
	first.expectNone("the first")
	if w.begun != 1 {
		t.Errorf("%d validations share the worker's buffers", w.begun)
	}
	w.release(n)
	first.expect("the first", kafka.None, 1)
	second.expectNone("the second")
	w.release(n)
	second.expect("the second", kafka.None, 0)
}

func TestInvalidCostlyBatchIsRejected(t *testing.T) {
	n, w := newPausedWorkerNode(t)
	b := costlyBatch(7, 0)
	b[len(b)/2]++
	sent := n.send(0, b)
	w.release(n)
	sent.expect("corrupt", kafka.ErrCorruptMessage, -1)
}

// A costly batch that expands to many megabytes gives up the shared worker.
func TestCostlyBatchMayBeLarge(t *testing.T) {
	n, w := newPausedWorkerNode(t)
	sent := n.send(0, costlyBatch(7, 9<<20))
	w.release(n)
	sent.expectNone("after the first attempt")
	w.release(n)
	sent.expect("after the second", kafka.None, 0)
}

// A batch gets the time of its append, and not that of its validation.
func TestCostlyBatchWithLogAppendTime(t *testing.T) {
	n := bootTestNode(t, disktest.New(),
		config.Entry{Name: "log.message.timestamp.type", Value: "LogAppendTime"})
	n.createTopic(1)
	w := new(pausedWorker)
	n.shard.ctx.World.OnWorker = w.run
	sent := n.send(0, costlyBatch(7, 0))
	n.wallOffset += 5
	w.release(n)
	sent.expect("costly", kafka.None, 0)
	l := n.shard.partitions.Get(kafka.TopicPartition{Topic: n.topic}).Log
	r, err := l.Read(0, 1, 1, true)
	suite.NoError(t, err)
	n.loop.Spawn("read", func(tt *task.Task) {
		stored, err := r.ReadAll(tt)
		suite.NoError(t, err)
		suite.NoError(t, batch.Batch(stored).Check())
		if got := batch.Batch(stored).MaxTimestamp(); got != n.Wall() {
			t.Errorf("the batch has timestamp %d, want %d", got, n.Wall())
		}
	})
	n.runUntilIdle()
}
