package log_test

import (
	"errors"
	"fmt"
	"testing"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// node is one run of a minimal broker that has only logs.
type node struct {
	disk      *disktest.Disk
	loop      *task.Loop
	clock     *clock
	home      *log.Home
	recovered *log.Recovered
}

// clock is a wall clock that tests set.
type clock struct {
	wall kafka.Timestamp
	now  kafka.Instant
}

func (c *clock) Now() kafka.Instant    { return c.now }
func (c *clock) Wall() kafka.Timestamp { return c.wall }

// counterRandom is a deterministic env.Random, which is enough for names and jitter.
type counterRandom struct{ n uint64 }

func (r *counterRandom) Uint64() uint64         { r.n++; return r.n * 0x9e3779b97f4a7c15 }
func (r *counterRandom) Fork(string) env.Random { return &counterRandom{n: r.n} }

// drive runs body as a task until it returns or, if turns is positive, for that many turns. Time
// advances when no task is runnable.
func drive(loop *task.Loop, turns int, body func(t *task.Task)) (ended bool) {
	handle := loop.Spawn("test", body)
	for i := 0; handle.Alive() && (turns == 0 || i < turns); i++ {
		if more := loop.Turn(loop.Now()); !more {
			if next := loop.NextDeadline(); next != kafka.Never {
				loop.Turn(next)
			}
		}
	}
	return !handle.Alive()
}

// boot recovers a disk and starts a run with one shard.
func boot(t *task.Task, disk *disktest.Disk, options journal.Options) (*node, error) {
	return bootWith(t, disk, disk, options)
}

// bootWith is boot with a wrapper of the disk for the journal.
func bootWith(
	t *task.Task, disk *disktest.Disk, journalDisk env.Disk, options journal.Options,
) (*node, error) {
	n := &node{disk: disk, loop: t.Loop(), clock: &clock{wall: 1_700_000_000_000}}
	var err error
	if n.recovered, err = log.Recover(t, disk, 0); err != nil {
		return nil, err
	}
	n.recovered.CatchUp(n.clock.wall, log.DefaultConfig().ProducerExpirationMs)
	if options.Run, err = n.recovered.Begin(t, disk, 99, 1); err != nil {
		return nil, err
	}
	j, err := journal.Open(t, journalDisk, n.loop, 0, options)
	if err != nil {
		return nil, err
	}
	needed := journal.Note{Run: options.Run, Shards: 1, Serves: true}
	if err := journal.Need(t, disk, needed); err != nil {
		return nil, err
	}
	n.home = log.NewHome(&env.World{Disk: disk, Loop: n.loop, Clock: n.clock,
		Random: &counterRandom{}, OnWorker: runInline}, j)
	n.home.Recovered = n.recovered
	n.home.SetSpanBytes(4096)
	return n, nil
}

// runInline implements env.World.OnWorker without a worker thread.
func runInline(t *task.Task, work func()) {
	work()
	t.Yield()
}

// smallJournal returns options under which a few appends fill and recycle a journal file.
func smallJournal() journal.Options {
	return journal.Options{FileBytes: 32 * env.BlockSize, CommitBytes: 4 * env.BlockSize}
}

// openAll opens the recovered logs and creates the others.
func (n *node) openAll(t *task.Task, partitions int, config log.Config) ([]*log.Log, error) {
	var logs []*log.Log
	for i := range partitions {
		l, err := n.openOne(t, i, config)
		if err != nil {
			return nil, err
		}
		logs = append(logs, l)
	}
	return logs, nil
}

func (n *node) openOne(t *task.Task, i int, config log.Config) (*log.Log, error) {
	if found, ok := n.recovered.Find(partition(i)); ok {
		return log.Open(t, n.home, found, config)
	}
	return log.Create(t, n.home, "orders", partition(i), config)
}

// close shuts the node down cleanly.
func (n *node) close(t *task.Task, logs ...*log.Log) error {
	left := n.recovered.LeftMissing(nil)
	for _, l := range logs {
		if err := l.Close(t); err != nil {
			return err
		}
		one, ok := l.Left()
		if !ok {
			return fmt.Errorf("%s has no shutdown state", l.Dir())
		}
		left = append(left, one)
	}
	if err := n.home.Journal.Close(t); err != nil {
		return err
	}
	return log.PutAway(t, n.disk, n.home.Journal.Run(), 7, left)
}

func partition(i int) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: kafka.TopicID{7}, Partition: kafka.Partition(i)}
}

// withNode runs body on a new node over a disk.
func withNode(
	t *testing.T, disk *disktest.Disk, body func(tt *task.Task, n *node),
) {
	t.Helper()
	loop := task.NewLoop(0)
	ended := drive(loop, 0, func(tt *task.Task) {
		n, err := boot(tt, disk, smallJournal())
		if err != nil {
			t.Error(err)
			return
		}
		body(tt, n)
	})
	if !ended {
		t.Error("the test did not end")
	}
	loop.Close()
}

// withLog runs body on a node with one log.
func withLog(
	t *testing.T, disk *disktest.Disk, config log.Config,
	body func(tt *task.Task, n *node, l *log.Log),
) {
	t.Helper()
	withNode(t, disk, func(tt *task.Task, n *node) {
		l, err := n.openOne(tt, 0, config)
		if err != nil {
			t.Error(err)
			return
		}
		body(tt, n, l)
	})
}

// records returns a batch of n records with about size bytes in total.
func records(n, size int, timestamp kafka.Timestamp) batch.Batch {
	b := batch.NewBuilder()
	for i := range n {
		value := make([]byte, max(0, size/n-10))
		for j := range value {
			value[j] = byte(i + j)
		}
		b.Append(timestamp, fmt.Appendf(nil, "k%d", i), value)
	}
	return b.Build()
}

// mustAppend appends a batch, and fails the test on any error.
func mustAppend(t *testing.T, l *log.Log, b batch.Batch, epoch kafka.LeaderEpoch) log.Appended {
	t.Helper()
	appended, code, err := l.Append(b, epoch)
	if err != nil || code != kafka.None {
		t.Fatalf("append: %v, %v", code, err)
	}
	return appended
}

// contents reads a log from its start to its end, and checks every batch.
func contents(t *task.Task, l *log.Log) (batches []batch.Batch, err error) {
	for offset := l.LogStartOffset(); offset < l.LogEndOffset(); {
		r, err := l.ReadCold(t, offset, l.LogEndOffset(), 100_000, true)
		if err != nil {
			return nil, fmt.Errorf("read at %d: %w", offset, err)
		}
		bytes := make([]byte, r.Length)
		if n, err := r.File.ReadAt(t, bytes, r.Position); err != nil || n < len(bytes) {
			return nil, fmt.Errorf("read at %d: %d of %d bytes: %w", offset, n, len(bytes), err)
		}
		if r.Length == 0 {
			return nil, fmt.Errorf("read at %d: nothing", offset)
		}
		for len(bytes) > 0 {
			b, rest, err := batch.Next(bytes)
			if err != nil {
				return nil, fmt.Errorf("read at %d: %w", offset, err)
			}
			if err := b.Check(); err != nil {
				return nil, fmt.Errorf("read at %d: %w", offset, err)
			}
			batches, bytes = append(batches, b), rest
		}
		if r.NextOffset <= offset {
			return nil, fmt.Errorf("read at %d continues at %d", offset, r.NextOffset)
		}
		offset = r.NextOffset
	}
	return batches, l.CheckDigests(t)
}

// removeJournal removes the journal and the saved States, which leaves a directory like Kafka's.
func removeJournal(t *testing.T, disk *disktest.Disk) {
	t.Helper()
	if _, err := disk.List("journal"); !errors.Is(err, env.ErrNotExist) {
		removeDirectory(t, disk, "journal")
	}
	for _, name := range []string{"odradek.journal-needed", "odradek.log-states"} {
		if err := disk.Remove(name); err != nil && !errors.Is(err, env.ErrNotExist) {
			t.Fatal(err)
		}
	}
}
