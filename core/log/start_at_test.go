package log_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"

	"pgregory.net/rapid"
)

// StartAt is atomic across a crash at any point, for a higher or a lower offset, and the log
// accepts appends afterwards.
//
//soak:random
func TestStartAtCrashAnywhere(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		config := tiny()
		config.FlushPolicy = log.FlushPolicy(rapid.IntRange(0, 1).Draw(t, "policy"))
		batches := rapid.IntRange(0, 30).Draw(t, "batches")
		deleted := kafka.Offset(rapid.IntRange(0, 3*batches).Draw(t, "deleted"))
		offset := kafka.Offset(rapid.OneOf(rapid.Just(1000), rapid.IntRange(0, int(deleted))).
			Draw(t, "offset"))
		kill, done := rapid.Bool().Draw(t, "kill"), false
		disk, loop := disktest.New(), task.NewLoop(0)
		drive(loop, rapid.IntRange(1, 400).Draw(t, "turns"), func(tt *task.Task) {
			l := openForStart(t, tt, disk, config)
			fillForStart(t, tt, l, batches, deleted)
			if err := l.StartAt(tt, offset); err != nil {
				t.Fatal(err)
			}
			done = true
			if deleted == 0 && offset > 0 {
				checkNoOldFiles(t, disk, l)
			}
			checkStart(t, tt, l, offset)
			for range 3 {
				tt.Sleep(kafka.Milliseconds(20))
			}
		})
		after := disk.Kill()
		if !kill {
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

// checkNoOldFiles checks that no segment, index or producer snapshot precedes the log's start.
func checkNoOldFiles(t *rapid.T, disk *disktest.Disk, l *log.Log) {
	entries, err := disk.List(l.Dir())
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.Name < fmt.Sprintf("%020d", l.LogStartOffset()) {
			t.Fatalf("%s is left", e.Name)
		}
	}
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

// checkStart checks the log end offset, and appends a fetched batch there.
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

// If the disk fills up at any point, StartAt at most fails with env.ErrNoSpace, and a retry
// succeeds.
//
//soak:random
func TestStartAtOnFullDisk(t *testing.T) {
	suite.QuickChecks(t, 15)
	rapid.Check(t, func(t *rapid.T) {
		config := tiny()
		config.FlushPolicy = log.FlushPolicy(rapid.IntRange(0, 1).Draw(t, "policy"))
		batches := rapid.IntRange(1, 30).Draw(t, "batches")
		deleted := kafka.Offset(rapid.IntRange(0, 3*batches).Draw(t, "deleted"))
		offset := kafka.Offset(rapid.OneOf(rapid.Just(1000), rapid.IntRange(0, int(deleted))).
			Draw(t, "offset"))
		allowed := rapid.IntRange(0, 12).Draw(t, "operations that have room")
		// With 4000 producers, the log's State is so large that it needs a journal file of its own.
		producers := rapid.SampledFrom([]int{0, 0, 0, 4000}).Draw(t, "producers")
		disk, loop := disktest.New(), task.NewLoop(0)
		defer loop.Close()
		drive(loop, 0, func(tt *task.Task) {
			l := openForStart(t, tt, disk, config)
			for id := range producers {
				b := batch.NewBuilder().Producer(kafka.ProducerID(id), 0, 0)
				b.Append(1, nil, nil)
				appendForStart(t, tt, l, b.Build())
			}
			fillForStart(t, tt, l, batches, deleted+kafka.Offset(producers))
			// The disk stays full for at most 10 seconds, because the journal may block until there is free
			// space.
			until := tt.Now().Plus(10 * time.Second)
			disk.Before = func(op disktest.Op) error {
				if op.Kind == "create" || op.Kind == "write" || op.Kind == "preallocate" {
					if allowed--; allowed < 0 && loop.Now() < until {
						return env.ErrNoSpace
					}
				}
				return nil
			}
			err := l.StartAt(tt, offset)
			disk.Before = nil
			if errors.Is(err, env.ErrNoSpace) {
				err = l.StartAt(tt, offset)
			}
			if err != nil {
				t.Fatal(err)
			}
			checkStart(t, tt, l, l.LogEndOffset())
		})
	})
}

// fillForStart appends batches of three records, and deletes the records before an offset.
func fillForStart(t *rapid.T, tt *task.Task, l *log.Log, batches int, deleted kafka.Offset) {
	for range batches {
		appendForStart(t, tt, l, records(3, 1000, 1))
	}
	if err := l.DeleteRecords(deleted); err != nil {
		t.Fatal(err)
	}
}

func appendForStart(t *rapid.T, tt *task.Task, l *log.Log, b batch.Batch) {
	_, code, err := l.Append(b, 4)
	for errors.Is(err, journal.ErrCongested) {
		tt.Sleep(time.Millisecond)
		_, code, err = l.Append(b, 4)
	}
	if code != kafka.None || err != nil {
		t.Fatalf("append: %v, %v", code, err)
	}
	tt.Yield()
}
