package log_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// createDeferred creates logs, and flushes a number of batches to each.
func createDeferred(t *testing.T, tt *task.Task, n *node, count, batches int) (logs []*log.Log) {
	t.Helper()
	for i := range count {
		l, err := log.CreateDeferred(tt, n.home, "orders", partition(i), log.DefaultConfig())
		suite.NoError(t, err)
		for range batches {
			mustAppend(t, l, records(1, 100, 1), 0)
		}
		suite.NoError(t, l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never))
		logs = append(logs, l)
	}
	return logs
}

// forbidWrites fails the test at any change to a name with a prefix.
func forbidWrites(t *testing.T, disk *disktest.Disk, prefix string) *disktest.Disk {
	disk.Before = func(op disktest.Op) error {
		if op.Kind != "read" && strings.HasPrefix(op.Name, prefix) {
			t.Errorf("unexpected operation: %v", op)
		}
		return nil
	}
	return disk
}

func TestUnusedDeferredLogNeedsNoFiles(t *testing.T) {
	disk := forbidWrites(t, disktest.New(), "orders")
	withNode(t, disk, func(tt *task.Task, n *node) {
		l := createDeferred(t, tt, n, 1, 0)[0]
		l.BeginEpoch(3)
		suite.NoError(t, l.Checkpoint(tt))
	})
	disk = forbidWrites(t, disk.Kill(), "orders")
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		suite.NoError(t, n.close(tt, l))
	})
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
		suite.NoError(t, l.Remove(tt))
	})
	withNode(t, disk.Kill(), func(_ *task.Task, n *node) {
		if len(n.recovered.Logs)+len(n.recovered.Missing) > 0 {
			t.Error("the deleted log was recovered")
		}
	})
}

func TestLostDirectoryIsRestoredOnlyBeforeTheFirstCheckpoint(t *testing.T) {
	disk := disktest.New()
	withNode(t, disk, func(tt *task.Task, n *node) {
		suite.NoError(t, createDeferred(t, tt, n, 2, 3)[1].Checkpoint(tt))
		suite.NoError(t, n.home.Journal.Await(tt, n.home.Journal.Appended(), kafka.Never))
	})
	disk = disk.Kill()
	removeDirectory(t, disk, "orders-0")
	removeDirectory(t, disk, "orders-1")
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		if batches, err := contents(tt, l); err != nil || len(batches) != 3 {
			t.Errorf("restored %d of 3 batches: %v", len(batches), err)
		}
		if !slices.Equal(n.recovered.Missing, []kafka.TopicPartition{partition(1)}) {
			t.Errorf("missing logs: %v", n.recovered.Missing)
		}
	})
}

func TestFirstAppendCanBeRetriedAfterFullDisk(t *testing.T) {
	for _, suffix := range []string{"orders-0", ".metadata", ".log", ".index", ".timeindex"} {
		disk := disktest.New()
		withNode(t, disk, func(tt *task.Task, n *node) {
			l := createDeferred(t, tt, n, 1, 0)[0]
			disk.Before = func(op disktest.Op) error {
				if op.Kind != "remove" && strings.HasSuffix(op.Name, suffix) {
					return env.ErrNoSpace
				}
				return nil
			}
			if _, _, err := l.Append(records(1, 100, 1), 0); !errors.Is(err, env.ErrNoSpace) {
				t.Errorf("%s: append returned %v", suffix, err)
			}
			if _, err := disk.List(l.Dir()); !errors.Is(err, env.ErrNotExist) {
				t.Errorf("%s: the incomplete directory remains: %v", suffix, err)
			}
			disk.Before = nil
			mustAppend(t, l, records(1, 100, 1), 0)
		})
	}
}

func TestDirtyLogsAreCheckpointedToCloseTheirFiles(t *testing.T) {
	disk := disktest.New()
	withNode(t, disk, func(tt *task.Task, n *node) {
		n.home.LimitFiles(2)
		createDeferred(t, tt, n, 8, 1)
		tt.Sleep(5 * time.Second)
		open := slices.DeleteFunc(disk.Handles(), func(name string) bool {
			return !strings.HasPrefix(name, "orders")
		})
		if len(open) > 2 {
			t.Errorf("open files: %v", open)
		}
	})
}

func TestClosingAnIdleLogWritesNothingAfterEpochChanges(t *testing.T) {
	disk := disktest.New()
	withNode(t, disk, func(tt *task.Task, n *node) {
		suite.NoError(t, n.close(tt, createDeferred(t, tt, n, 1, 3)...))
	})
	forbidWrites(t, disk, "orders")
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		l.BeginEpoch(1)
		suite.NoError(t, l.Truncate(tt, l.LogEndOffset()))
		l.BeginEpoch(3)
		suite.NoError(t, l.Close(tt))
		if entries := n.home.Journal.Appended(); entries > 0 {
			t.Errorf("%d entries were journaled", entries)
		}
	})
}

func TestPaceSpreadsFirstAppendsOverTurns(t *testing.T) {
	withNode(t, disktest.New(), func(tt *task.Task, n *node) {
		logs := createDeferred(t, tt, n, 20, 0)
		inTurn, most := 0, 0
		n.loop.AtTurnEnd(func() { inTurn = 0 })
		for _, l := range logs {
			n.home.Pace(tt)
			suite.NoError(t, l.ReserveSpace(100))
			inTurn++
			most = max(most, inTurn)
		}
		if most != 16 {
			t.Errorf("created up to %d directories in a turn, want 16", most)
		}
	})
}

// A checkpoint releases the journal's copy of a deferred log, so it must make the topic ID durable.
func TestTheTopicIDOfADeferredLogSurvivesAPowerLoss(t *testing.T) {
	const name = "orders-0/partition.metadata"
	disk := disktest.New()
	withNode(t, disk, func(tt *task.Task, n *node) {
		suite.NoError(t, createDeferred(t, tt, n, 1, 3)[0].Checkpoint(tt))
	})
	want, err := disk.Bytes(name)
	suite.NoError(t, err)
	loseUnsynced := func(int) int { return 0 }
	if got, err := disk.PowerLoss(loseUnsynced).Bytes(name); string(got) != string(want) {
		t.Errorf("%s has %q, want %q: %v", name, got, want, err)
	}
}
