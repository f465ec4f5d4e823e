package broker

import (
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// pausedDisk holds up journal commits while paused is set.
type pausedDisk struct {
	*disktest.Disk
	paused, full bool
	resumed      task.Signal
}

type pausedFile struct {
	env.File
	disk *pausedDisk
}

func (d *pausedDisk) Full() bool { return d.full }

func (d *pausedDisk) Create(name string) (env.File, error) { return d.wrap(d.Disk.Create(name)) }
func (d *pausedDisk) Open(name string) (env.File, error)   { return d.wrap(d.Disk.Open(name)) }

func (d *pausedDisk) wrap(f env.File, err error) (env.File, error) {
	if err != nil {
		return nil, err
	}
	return &pausedFile{f, d}, nil
}

func (f *pausedFile) WriteThrough(t *task.Task, p []byte, position kafka.Position) error {
	for f.disk.paused {
		_ = f.disk.resumed.Wait(t, kafka.Never, "the test") // cannot fail without a deadline
	}
	return f.File.WriteThrough(t, p, position)
}

func (d *pausedDisk) resume(n *testNode) {
	d.paused = false
	d.resumed.Broadcast()
	n.runUntilIdle()
}

// bulkyBatch returns a batch that does not fit in the journal of newCongestedNode.
func bulkyBatch(producer kafka.ProducerID, sequence kafka.Sequence) batch.Batch {
	b := batch.NewBuilder().Producer(producer, 0, sequence)
	b.Append(1_700_000_000_000, nil, make([]byte, 300_000))
	return b.Build()
}

// newCongestedNode returns a node whose journal is full, and the first request that waits for it.
// That request is for partition 0, and partition 1 is empty.
func newCongestedNode(t *testing.T) (*testNode, *pausedDisk, sentProduce) {
	d := &pausedDisk{Disk: disktest.New()}
	n := bootTestNode(t, d)
	n.createTopic(2)
	n.runUntilIdle()
	d.paused = true
	records := bulkyBatch(kafka.NoProducerID, 0)
	for range 1000 {
		if sent := n.send(0, records); n.shard.produce.WaitingAppends(nil) > 0 {
			return n, d, sent
		}
	}
	t.Fatal("the journal is never full")
	return nil, nil, sentProduce{}
}

// wait lets some time pass.
func (n *testNode) wait(d time.Duration) {
	n.loop.Turn(n.Now().Plus(d))
	n.runUntilIdle()
}

// Small batches would fit, but must not overtake a larger one, even after that has timed out.
func TestJournalSpaceIsGrantedInOrder(t *testing.T) {
	n, d, first := newCongestedNode(t)
	end := int64(n.testLog(0).LogEndOffset())
	n.wait(2 * time.Second)
	first.expect("the first", kafka.ErrRequestTimedOut, -1)
	second, third := n.send(0, smallBatch(7, 0)), n.send(0, smallBatch(8, 0))
	n.wait(500 * time.Millisecond)
	if waiting := n.shard.produce.WaitingAppends(nil); waiting != 3 {
		t.Errorf("%d appends wait, want 3", waiting)
	}
	d.resume(n)
	second.expect("the second", kafka.None, end+1)
	third.expect("the third", kafka.None, end+2)
}

func TestWaitForSpaceEndsWhenTheBatchWouldBeRejected(t *testing.T) {
	n, d, first := newCongestedNode(t)
	end := n.testLog(0).LogEndOffset()
	d.full = true
	n.wait(500 * time.Millisecond)
	first.expect("on a full disk", kafka.ErrKafkaStorageError, -1)
	d.full = false
	d.resume(n)
	first.conn.send(0, smallBatch(7, 0)).expect("afterwards", kafka.None, int64(end))
}

// Beyond 64 MiB, the oldest requests that have timed out are discarded. A new producer's second
// batch must not overtake its discarded first.
func TestTimedOutRequestsAreBounded(t *testing.T) {
	suite.LongOnly(t)
	n, d, _ := newCongestedNode(t)
	c := n.connect()
	c.send(1, bulkyBatch(7, 0))
	c.send(1, smallBatch(7, 1))
	n.wait(2 * time.Second)
	if waiting := n.shard.produce.WaitingAppends(nil); waiting != 2 {
		t.Fatalf("%d appends wait below the limit, want 2", waiting)
	}
	c.send(1, make(batch.Batch, 64<<20))
	n.wait(2 * time.Second)
	n.wait(time.Second)
	if err := n.shard.produce.Audit(); err != nil {
		t.Error(err)
	}
	d.resume(n)
	c.send(1, smallBatch(7, 1)).expect("the second batch", kafka.ErrNotEnoughReplicas, -1)
	c.send(1, smallBatch(7, 0)).expect("the retry of the first", kafka.None, 0)
	c.send(1, smallBatch(7, 1)).expect("the retry of the second", kafka.None, 1)
}
