package log_test

import (
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// A truncation waits while a response is sending the truncated records, so that they do not change.
func TestTruncateWaitsForPinnedRange(t *testing.T) {
	withLog(t, disktest.New(), tiny(), func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, records(2, 100, 1), 0)
		mustAppend(t, l, records(2, 100, 2), 0)
		queued, err := l.Read(2, 4, 1<<20, true)
		if err != nil || queued.Length == 0 {
			t.Fatalf("read %+v, %v", queued, err)
		}
		before := make([]byte, queued.Length)
		if _, err := queued.File.ReadNow(before, queued.Position); err != nil {
			t.Fatal(err)
		}
		queued.File.Pin()
		ended := false
		n.loop.Spawn("truncate", func(tt *task.Task) {
			if err := l.Truncate(tt, 2); err != nil {
				t.Error(err)
			}
			mustAppend(t, l, records(3, 300, 3), 1)
			ended = true
		})
		tt.Sleep(kafka.Milliseconds(500))
		if err := l.Checkpoint(tt); err != nil {
			t.Errorf("a checkpoint while a truncation waits: %v", err)
		}
		after := make([]byte, queued.Length)
		_, err = queued.File.ReadNow(after, queued.Position)
		if err != nil || string(after) != string(before) {
			t.Errorf("the pinned range changed, %v", err)
		}
		if ended || l.LogEndOffset() != 4 {
			t.Fatalf("the log ends at %d while the truncated range is pinned", l.LogEndOffset())
		}
		queued.File.Unpin()
		tt.Sleep(kafka.Milliseconds(500))
		if !ended || l.LogEndOffset() != 5 {
			t.Errorf("the log ends at %d after the truncation and an append", l.LogEndOffset())
		}
	})
}

// A stopped callback is not called again, even if another callback stops it during the same flush.
func TestFlushCallbacksCanBeStopped(t *testing.T) {
	withLog(t, disktest.New(), tiny(), func(tt *task.Task, _ *node, l *log.Log) {
		var called []string
		var stopSecond func()
		stopFirst := l.OnFlushed(func() {
			called = append(called, "first")
			stopSecond()
		})
		stopSecond = l.OnFlushed(func() { called = append(called, "second") })
		l.OnFlushed(func() { called = append(called, "third") })
		flush := func() {
			mustAppend(t, l, records(1, 100, 1), 0)
			if err := l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never); err != nil {
				t.Fatal(err)
			}
		}
		flush()
		stopFirst()
		stopFirst()
		flush()
		if got := len(called); got != 3 || called[0] != "first" || called[1] != "third" ||
			called[2] != "third" {
			t.Errorf("called %v", called)
		}
	})
}
