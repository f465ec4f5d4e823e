package log_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/log"
	"odradek/core/task"
)

// A compaction pass must not touch its output files after the log is removed, because a new log of
// the same partition may use the same file names.
func TestRemoveDuringPass(t *testing.T) { testRemovalDuringPass(t, (*log.Log).Remove) }

func TestSetAsideDuringPass(t *testing.T) {
	testRemovalDuringPass(t, func(l *log.Log, tt *task.Task) error {
		_, err := l.SetAside(tt)
		return err
	})
}

func testRemovalDuringPass(t *testing.T, remove func(*log.Log, *task.Task) error) {
	disk := disktest.New()
	withLog(t, disk, compacted(), func(tt *task.Task, n *node, l *log.Log) {
		fillCompacted(t, tt, l, 60)
		if err := l.Checkpoint(tt); err != nil {
			t.Fatal(err)
		}
		var made []string
		removed := false
		disk.Before = func(op disktest.Op) error {
			if !strings.HasPrefix(op.Name, "orders-0/") || !strings.HasSuffix(op.Name, ".cleaned") {
				return nil
			}
			if removed {
				t.Errorf("after the removal: %v", op)
			}
			made = append(made, op.String())
			return nil
		}
		cleaner := newCleaner(n)
		cleaner.SetConfig(log.CleanerConfig{KeyMapBytes: 1 << 20, LoadFactor: 900_000,
			ReadBytes: 4096, BytesPerSecondMax: 20_000})
		var passErr error
		handle := n.loop.Spawn("cleaner", func(t *task.Task) {
			_, passErr = cleaner.Clean(t, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
		})
		for len(made) == 0 {
			tt.Sleep(time.Millisecond)
		}
		if err := remove(l, tt); err != nil {
			t.Fatal(err)
		}
		removed = true
		another, err := log.Create(tt, n.home, "orders", partition(0), compacted())
		if err != nil {
			t.Fatal(err)
		}
		for handle.Alive() {
			tt.Sleep(time.Second)
		}
		if !errors.Is(passErr, log.ErrInterrupted) || another.Failed() != nil {
			t.Fatalf("the pass: %v; the log: %v", passErr, another.Failed())
		}
	})
}

// A removal can rename the log's directory while a pass waits to sync it. That is no disk failure.
func TestRemoveWhileAPassSyncsTheDirectory(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, compacted(), func(tt *task.Task, n *node, l *log.Log) {
		fillCompacted(t, tt, l, 60)
		if err := l.Checkpoint(tt); err != nil {
			t.Fatal(err)
		}
		disk.Before = func(op disktest.Op) error {
			if op.Kind != "syncdir" {
				return nil
			}
			disk.Before = nil
			if err := l.Remove(tt); err != nil {
				t.Error(err)
			}
			return env.ErrNotExist
		}
		_, err := newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
		if !errors.Is(err, log.ErrInterrupted) {
			t.Errorf("the pass: %v", err)
		}
		if err := n.home.Journal.Failed(); err != nil {
			t.Errorf("the log directory has failed: %v", err)
		}
	})
}
