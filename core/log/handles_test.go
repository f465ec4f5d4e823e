package log_test

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// The open files stay near the limit, and a closed one is reopened on demand.
func TestIdleLogsAreClosed(t *testing.T) {
	const logs, limit = 40, 5
	disk := disktest.New()
	for range 2 {
		withNode(t, disk, func(tt *task.Task, n *node) {
			n.home.LimitFiles(limit)
			all, err := n.openAll(tt, logs, tiny())
			if err != nil {
				t.Fatal(err)
			}
			for round := range 3 {
				for _, l := range all {
					at := l.LogEndOffset()
					if err := n.home.Journal.AwaitReady(tt, 1000, kafka.Never); err != nil {
						t.Fatal(err)
					}
					mustAppend(t, l, records(3, 200, 1000), 0)
					if err := l.Checkpoint(tt); err != nil {
						t.Fatal(err)
					}
					if found, err := l.ReadCold(tt, at, l.LogEndOffset(), 500, true); err != nil ||
						found.Length == 0 {
						t.Fatalf("read %d bytes: %v", found.Length, err)
					}
				}
				tt.Yield()
				open := slices.DeleteFunc(disk.Handles(),
					func(name string) bool { return !strings.HasSuffix(name, ".log") })
				if len(open) > 2*limit {
					t.Errorf("after round %d, %d segments are open", round, len(open))
				}
			}
			if err := n.close(tt, all...); err != nil {
				t.Error(err)
			}
		})
		disk = disk.Kill()
	}
}

// An idle log keeps only its .log file open, because a node has far more partitions than
// descriptors.
func TestIdleLogHasOneOpenFile(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, _ *node, l *log.Log) {
		check := func(when string) {
			t.Helper()
			open := slices.DeleteFunc(disk.Handles(), func(name string) bool {
				return !strings.HasPrefix(name, "orders-0/") || strings.HasSuffix(name, ".log")
			})
			if len(open) > 0 {
				t.Errorf("%s, these are open: %v", when, open)
			}
		}
		check("new and empty")
		for i := range 200 {
			mustAppend(t, l, records(3, 200, 1000), 0)
			if i%40 == 39 {
				if err := l.Checkpoint(tt); err != nil {
					t.Fatal(err)
				}
				check("written and synced")
			}
		}
		disk.Cold = true
		for offset := l.LogStartOffset(); offset < l.LogEndOffset(); offset += 7 {
			if _, err := l.ReadCold(tt, offset, l.LogEndOffset(), 500, true); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := l.OffsetForTimestamp(tt, 1000, l.LogEndOffset()); err != nil {
			t.Fatal(err)
		}
		check("searched")
	})
}

func TestTruncationKeepsItsSegmentOpen(t *testing.T) {
	withLog(t, disktest.New(), log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		for range 3 {
			mustAppend(t, l, records(1, 10, 1000), 0)
		}
		err, done := l.SyncFiles(tt), false
		n.disk.Cold = true
		n.loop.Spawn("close idle files", func(closer *task.Task) {
			for ; !done; closer.Yield() {
				l.CloseIdleFiles()
			}
		})
		if err == nil {
			err = l.Truncate(tt, 1)
		}
		if done = true; err != nil || l.LogEndOffset() != 1 {
			t.Errorf("the log ends at %d: %v", l.LogEndOffset(), err)
		}
	})
}
