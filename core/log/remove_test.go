package log_test

import (
	"strings"
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// Remove does not wait for a checkpoint to sync the log's files, of which there may be thousands.
func TestRemoveDoesNotWaitForACheckpoint(t *testing.T) {
	const rolls = 100
	disk := disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		for range rolls {
			mustAppend(t, l, records(1, 10, 0), 0)
			if err := l.Roll(); err != nil {
				t.Fatal(err)
			}
		}
		synced, after := 0, 0
		removing := false
		disk.Before = func(op disktest.Op) error {
			if op.Kind == "sync" && strings.HasPrefix(op.Name, "orders-0/") {
				if synced++; removing {
					after++
				}
			}
			return nil
		}
		checkpoint := tt.Loop().Spawn("checkpoint", func(tt *task.Task) {
			if err := l.Checkpoint(tt); err != nil {
				t.Error(err)
			}
		})
		for synced < 3 {
			tt.Yield()
		}
		removing = true
		if err := l.Remove(tt); err != nil {
			t.Fatal(err)
		}
		for checkpoint.Alive() {
			tt.Yield()
		}
		if after > 1 {
			t.Errorf("%d files were synced after the removal had begun, want at most 1", after)
		}
		if err := l.Checkpoint(tt); err != nil {
			t.Error(err)
		}
		if entries, err := disk.List("orders-0"); err == nil {
			t.Errorf("the directory still has its name: %v", entries)
		}
	})
}

// A reset gives a log a new incarnation, but the base file keeps the old one.
func TestLogThatWasResetStaysDeleted(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		suite.NoError(t, l.StartAt(tt, 100))
		suite.NoError(t, n.close(tt, l))
	})
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		suite.NoError(t, l.StartAt(tt, 0))
		suite.NoError(t, l.Remove(tt))
		tt.Sleep(kafka.Milliseconds(2 * log.DefaultConfig().FileDeleteDelayMs))
		other, err := n.openOne(tt, 1, log.DefaultConfig())
		suite.NoError(t, err)
		for range 1000 { // recycles every journal file
			b := records(1, 2000, 0)
			suite.NoError(t, other.AwaitReady(tt, len(b), kafka.Never))
			mustAppend(t, other, b, 0)
			suite.NoError(t, other.AwaitFlushed(tt, other.LogEndOffset(), kafka.Never))
		}
		disk = disk.Kill()
	})
	withNode(t, disk, func(_ *task.Task, n *node) {
		if _, found := n.recovered.Find(partition(0)); found || len(n.recovered.Missing) > 0 {
			t.Errorf("the log is back (%v), or missing (%v)", found, n.recovered.Missing)
		}
	})
}
