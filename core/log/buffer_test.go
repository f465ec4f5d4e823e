package log_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// segmentWrites counts the writes to segments from now on.
func segmentWrites(disk *disktest.Disk) *int {
	writes := new(int)
	disk.Before = func(op disktest.Op) error {
		if op.Kind == "write" && strings.HasSuffix(op.Name, ".log") {
			*writes++
		}
		return nil
	}
	return writes
}

// The small batches of a second are written with one call per log, in whatever order they arrived.
// A large batch is written immediately, after the buffered ones.
func TestSmallAppendsShareOneWrite(t *testing.T) {
	disk := disktest.New()
	withNode(t, disk, func(tt *task.Task, n *node) {
		n.home.DelayAllWrites()
		logs, err := n.openAll(tt, 3, log.DefaultConfig())
		if err != nil {
			t.Fatal(err)
		}
		writes := segmentWrites(disk)
		want := make([][]string, len(logs))
		add := func(i, size int) {
			b := records(1, size, kafka.Timestamp(size))
			mustAppend(t, logs[i], b, 0)
			want[i] = append(want[i], string(b))
		}
		for i := range 30 {
			add(i*i%3, 100+i)
			tt.Sleep(30 * time.Millisecond)
		}
		if *writes != 0 || logs[1].FlushedEndOffset() != 20 {
			t.Errorf("%d writes for %d durable batches", *writes, logs[1].FlushedEndOffset())
		}
		tt.Sleep(200 * time.Millisecond)
		if *writes != 2 { // only logs 0 and 1 got batches, because i*i%3 is never 2
			t.Errorf("%d writes for two logs", *writes)
		}
		*writes = 0
		add(0, 100)
		add(0, 20_000)
		if *writes != 2 {
			t.Errorf("%d writes for the buffer and a large batch", *writes)
		}
		add(0, 100)
		for i, l := range logs {
			checkContents(t, tt, l, want[i])
		}
	})
}

// A log with many buffered batches is written within the turn.
func TestTurnLargerThanBuffer(t *testing.T) {
	for _, policy := range []log.FlushPolicy{log.Durable, log.Background} {
		disk := disktest.New()
		config := log.DefaultConfig()
		config.FlushPolicy = policy
		config.SegmentBytes = 300_000
		var want []string
		withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
			for i := range 400 {
				if err := n.home.Journal.Ready(2000); err != nil && policy == log.Durable {
					break
				}
				b := records(1, 1000+i, kafka.Timestamp(i))
				mustAppend(t, l, b, 0)
				want = append(want, string(b))
			}
			if err := l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never); err != nil {
				t.Fatal(err)
			}
			checkContents(t, tt, l, want)
		})
		disk = disk.Kill()
		withLog(t, disk, config, func(tt *task.Task, _ *node, l *log.Log) {
			checkContents(t, tt, l, want)
		})
	}
}

// A buffered batch is readable immediately.
func TestReadBufferedBatch(t *testing.T) {
	withLog(t, disktest.New(), tiny(), func(tt *task.Task, _ *node, l *log.Log) {
		mustAppend(t, l, records(2, 300, 7), 0)
		tt.Yield()
		b := records(3, 300, 8)
		mustAppend(t, l, b, 0)
		if r, err := l.Read(0, 2, 10_000, true); err != nil || r.NextOffset != 2 {
			t.Fatal(r, err)
		}
		r, err := l.Read(2, 5, 10_000, true)
		if err != nil || r.NextOffset != 5 {
			t.Fatal(r, err)
		}
		got := make([]byte, r.Length)
		if n, err := r.File.ReadNow(got, r.Position); err != nil || string(got[:n]) != string(b) {
			t.Fatalf("read %d bytes, %v", n, err)
		}
		mustAppend(t, l, records(1, 300, 9), 0)
		found, err := l.OffsetForTimestamp(tt, 9, l.LogEndOffset())
		if err != nil || found.Offset != 5 {
			t.Fatal(found, err)
		}
	})
}

// Under Background nothing counts as flushed before it is in the page cache.
func TestBackgroundFlushesAtTurnEnd(t *testing.T) {
	disk := disktest.New()
	config := tiny()
	config.FlushPolicy = log.Background
	withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, records(1, 100, 1), 0)
		if l.FlushedEndOffset() != 0 {
			t.Errorf("flushed up to %d within the turn", l.FlushedEndOffset())
		}
		tt.Yield()
		if l.FlushedEndOffset() != 1 {
			t.Errorf("flushed up to %d after the turn", l.FlushedEndOffset())
		}
		disk.Before = func(op disktest.Op) error {
			if op.Kind == "write" {
				return env.ErrIO
			}
			return nil
		}
		mustAppend(t, l, records(1, 100, 2), 0)
		tt.Yield()
		if l.FlushedEndOffset() != 1 || !errors.Is(l.Failed(), env.ErrIO) {
			t.Errorf("flushed up to %d with %v", l.FlushedEndOffset(), l.Failed())
		}
	})
}

// A large batch is written immediately, and can count as flushed before the turn ends. A buffered
// one cannot.
func TestFlushWritten(t *testing.T) {
	for _, c := range []struct {
		policy log.FlushPolicy
		size   int
		want   kafka.Offset
	}{{log.Background, 10_000, 1}, {log.Background, 100, 0}, {log.Durable, 10_000, 0}} {
		config := log.DefaultConfig()
		config.FlushPolicy = c.policy
		withLog(t, disktest.New(), config, func(_ *task.Task, _ *node, l *log.Log) {
			reported := kafka.Offset(0)
			l.OnFlushed(func() { reported = l.FlushedEndOffset() })
			mustAppend(t, l, records(1, c.size, 1), 0)
			l.FlushWritten()
			if l.FlushedEndOffset() != c.want || reported != c.want {
				t.Errorf("policy %d, %d bytes: flushed up to %d, reported %d, want %d",
					c.policy, c.size, l.FlushedEndOffset(), reported, c.want)
			}
		})
	}
}

// Writeback to the device starts each time another 1 MiB has been appended. At a medium append
// rate, that step shrinks to 32 KiB. Under the Background policy, writeback is left to the kernel.
func TestWriteBehind(t *testing.T) {
	for _, c := range []struct {
		policy  log.FlushPolicy
		batches int
		size    int
		pause   time.Duration
		want    string
	}{
		{log.Durable, 160, 20_000, 0, "0+1048576 1048576+1048576 2097152+1048576 "},
		{log.Durable, 106, 20_000, 500 * time.Microsecond, "0+1048576 1048576+1048576 "},
		{log.Durable, 2100, 500, 50 * time.Microsecond, "0+1048576 "},
		{log.Durable, 56, 20_000, 5 * time.Millisecond, "0+1048576 1048576+32768 1081344+32768 "},
		{log.Durable, 56, 20_000, 50 * time.Millisecond, "0+1048576 "},
		{log.Background, 120, 20_000, 0, ""},
	} {
		disk := disktest.New()
		config := log.DefaultConfig()
		config.FlushPolicy = c.policy
		got := ""
		disk.Before = func(op disktest.Op) error {
			if op.Kind == "writeback" {
				got += fmt.Sprintf("%d+%d ", op.Position, op.Length)
			}
			return nil
		}
		withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
			for range c.batches {
				tt.Sleep(c.pause)
				if err := n.home.Journal.AwaitReady(tt, c.size, kafka.Never); err != nil {
					t.Fatal(err)
				}
				mustAppend(t, l, records(1, c.size, 1), 0)
			}
		})
		if got != c.want {
			t.Errorf("policy %d: write-behind of %q, want %q", c.policy, got, c.want)
		}
	}
}

// An OnFlushed callback may append, and that batch is flushed in the same turn.
func TestAppendFromFlushCallback(t *testing.T) {
	config := tiny()
	config.FlushPolicy = log.Background
	withLog(t, disktest.New(), config, func(tt *task.Task, _ *node, l *log.Log) {
		l.OnFlushed(func() {
			if l.LogEndOffset() < 5 {
				mustAppend(t, l, records(1, 100, 1), 0)
			}
		})
		mustAppend(t, l, records(1, 100, 1), 0)
		tt.Yield()
		if l.FlushedEndOffset() != 5 {
			t.Errorf("flushed up to %d", l.FlushedEndOffset())
		}
	})
}

// A full disk fails new appends. Batches that are already buffered are still written, because their
// space was reserved.
func TestFailedReservation(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
		full := map[string]bool{}
		disk.Before = func(op disktest.Op) error {
			if full[op.Kind] && strings.HasSuffix(op.Name, ".log") {
				return env.ErrNoSpace
			}
			return nil
		}
		var want []string
		add := func() error {
			b := records(1, 1000, kafka.Timestamp(len(want)))
			_, _, err := l.Append(b, 0)
			if err == nil {
				want = append(want, string(b))
			}
			return err
		}
		full["reserve"] = true // reservations fail, but writes still succeed
		if err := add(); err != nil {
			t.Fatal(err)
		}
		full["write"] = true
		if err := add(); !errors.Is(err, env.ErrNoSpace) {
			t.Fatal(err)
		}
		full = map[string]bool{}
		for len(want) < 70 { // the reservation is retried after 64 KiB
			if err := add(); err != nil {
				t.Fatal(err)
			}
		}
		full = map[string]bool{"reserve": true, "write": true}
		accepted := 0
		for add() == nil {
			accepted++
		}
		if accepted == 0 || accepted > 70 {
			t.Errorf("%d batches were accepted on a full disk", accepted)
		}
		tt.Yield()
		if l.Failed() != nil {
			t.Fatal(l.Failed())
		}
		checkContents(t, tt, l, want)
	})
}

// A lookup by timestamp tolerates appends while it blocks on the disk.
func TestLookupDuringAppends(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		for i := range 20 {
			mustAppend(t, l, records(1, 500, kafka.Timestamp(i)), 0)
		}
		tt.Yield()
		handle := n.loop.Spawn("appender", func(t2 *task.Task) {
			for i := range 50 {
				b := records(1, 500, kafka.Timestamp(-1))
				if _, _, err := l.Append(b, 0); err != nil {
					t.Error(fmt.Errorf("append %d: %w", i, err))
				}
				t2.Yield()
			}
		})
		if err := l.DeleteRecords(20); err != nil {
			t.Fatal(err)
		}
		// The matching record was deleted, so the lookup reads to the segment's end.
		found, err := l.OffsetForTimestamp(tt, 19, l.LogEndOffset())
		if err != nil || found.Found {
			t.Errorf("found %+v, %v", found, err)
		}
		for handle.Alive() {
			tt.Yield()
		}
	})
}
