package log_test

import (
	"errors"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"

	"pgregory.net/rapid"
)

// A log that is given another beginning, a later or an earlier one, is after a crash at any moment
// the one before or the one after it, and goes on.
func TestStartAtCrashAnywhere(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		config := tiny()
		config.FlushPolicy = log.FlushPolicy(rapid.IntRange(0, 1).Draw(t, "policy"))
		batches := rapid.IntRange(0, 30).Draw(t, "batches")
		deleted := kafka.Offset(rapid.IntRange(0, 3*batches).Draw(t, "deleted"))
		offset := kafka.Offset(rapid.OneOf(rapid.Just(1000), rapid.IntRange(0, int(deleted))).
			Draw(t, "offset"))
		keep, done := rapid.Bool().Draw(t, "kill"), false
		disk, loop := disktest.New(), task.NewLoop(0)
		drive(loop, rapid.IntRange(1, 400).Draw(t, "turns"), func(tt *task.Task) {
			l := openForStart(t, tt, disk, config)
			for range batches {
				if _, code, err := l.Append(records(3, 1000, 1), 4); code != kafka.None || err != nil {
					t.Fatalf("append: %v, %v", code, err)
				}
				tt.Yield()
			}
			if err := errors.Join(l.DeleteRecords(deleted), l.StartAt(tt, offset)); err != nil {
				t.Fatal(err)
			}
			done = true
			checkStart(t, tt, l, offset)
			for range 3 {
				tt.Sleep(kafka.Milliseconds(20))
			}
		})
		after := disk.Kill()
		if !keep {
			after = disk.PowerLoss(func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "fate") })
		}
		loop.Close()
		again := task.NewLoop(0)
		drive(again, 0, func(tt *task.Task) {
			l := openForStart(t, tt, after, config)
			if l.LogStartOffset() != offset || !done && offset <= deleted {
				if done {
					t.Fatalf("it begins at %d again", l.LogStartOffset())
				}
				if _, err := contents(tt, l); err != nil {
					t.Fatal(err)
				}
				return
			}
			if l.LogEndOffset() > offset+1 {
				t.Fatalf("it ends at %d: old records are back", l.LogEndOffset())
			}
			checkStart(t, tt, l, l.LogEndOffset())
		})
		again.Close()
	})
}

func openForStart(t *rapid.T, tt *task.Task, disk *disktest.Disk, config log.Config) *log.Log {
	n, err := boot(tt, disk, smallJournal())
	if err != nil {
		t.Fatal(err)
	}
	l, err := n.openOne(tt, 0, config)
	if err == nil {
		err = l.Failed()
	}
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// checkStart expects a log that ends at an offset, and appends what a leader has there.
func checkStart(t *rapid.T, tt *task.Task, l *log.Log, end kafka.Offset) {
	if l.LogEndOffset() != end || l.FlushedEndOffset() != end {
		t.Fatalf("it ends at %d, flushed to %d, want %d", l.LogEndOffset(), l.FlushedEndOffset(), end)
	}
	b := batch.NewBuilder().At(end, 7)
	b.Append(1, nil, []byte("next"))
	if err := l.AppendFetched(b.Build()); err != nil {
		t.Fatal(err)
	}
	if err := l.AwaitFlushed(tt, end+1, kafka.Never); err != nil {
		t.Fatal(err)
	}
	got, err := contents(tt, l)
	if err != nil || len(got) == 0 || got[len(got)-1].BaseOffset() != end || l.EpochAt(end) != 7 {
		t.Fatalf("%d batches, epoch %d, %v", len(got), l.EpochAt(end), err)
	}
}
