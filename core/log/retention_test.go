package log_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

const day = 24 * 3600 * 1000

// fill appends batches of one record of about 1000 bytes, a second apart.
func fill(t *testing.T, tt *task.Task, n *node, l *log.Log, count int) {
	t.Helper()
	for range count {
		if err := n.home.Journal.AwaitReady(tt, 1100, kafka.Never); err != nil {
			t.Fatal(err)
		}
		n.clock.wall += 1000
		mustAppend(t, l, records(1, 1000, n.clock.wall), 0)
	}
	if err := l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never); err != nil {
		t.Fatal(err)
	}
}

// retain runs RetentionStep until it is done.
func retain(t *testing.T, l *log.Log, now kafka.Timestamp, highWatermark kafka.Offset) {
	t.Helper()
	for range 1000 {
		more, err := l.RetentionStep(now, highWatermark)
		if err != nil {
			t.Fatal(err)
		}
		if !more {
			return
		}
	}
	t.Fatal("retention does not end")
}

// Until a deletion is durable, reads of the deleted offsets are empty rather than out of range.
// Clients must not learn the new log start offset while a crash could still revert it.
func TestReadDuringUncommittedDeletion(t *testing.T) {
	withLog(t, disktest.New(), tiny(), func(tt *task.Task, _ *node, l *log.Log) {
		for i := range 10 {
			mustAppend(t, l, records(1, 100, kafka.Timestamp(i)), 0)
		}
		if err := l.DeleteRecords(5); err != nil {
			t.Fatal(err)
		}
		if l.FlushedStartOffset() != 0 {
			t.Fatalf("clients are told that it starts at %d", l.FlushedStartOffset())
		}
		for offset := range kafka.Offset(5) {
			r, err := l.Read(offset, 10, 10_000, true)
			if err != nil || r.Length != 0 || r.NextOffset != offset {
				t.Fatalf("read at %d: %+v, %v", offset, r, err)
			}
			if data, err := r.ReadAll(tt); err != nil || len(data) != 0 {
				t.Fatalf("contents at %d: %d bytes, %v", offset, len(data), err)
			}
		}
		if err := l.DeleteRecordsAndWait(tt, 5); err != nil {
			t.Fatal(err)
		}
		if _, err := l.Read(4, 10, 10_000, true); !errors.Is(err, log.ErrOutOfRange) {
			t.Fatalf("read below the start: %v", err)
		}
		if r, err := l.Read(5, 10, 10_000, true); err != nil || r.BaseOffset != 5 {
			t.Fatalf("read at the start: %+v, %v", r, err)
		}
	})
}

func TestRetention(t *testing.T) {
	tests := []struct {
		name   string
		config func(c *log.Config)
		// later is the time between the last record and the retention check.
		later kafka.Timestamp
		high  kafka.Offset
		start kafka.Offset
	}{
		{"no limits", func(c *log.Config) { c.RetentionMs = -1 }, 100 * day, 100, 0},
		{"nothing old enough", func(*log.Config) {}, 6 * day, 100, 0},
		{"all old", func(*log.Config) {}, 8 * day, 100, 100},
		{"all old, above the highWatermark", func(*log.Config) {}, 8 * day, 45, 36},
		{"some old", func(c *log.Config) { c.RetentionMs = 50_000 }, 0, 100, 36},
		{"by size", func(c *log.Config) { c.RetentionBytes = 50_000 }, 0, 100, 36},
		{"by size, above the highWatermark", func(c *log.Config) { c.RetentionBytes = 0 }, 0, 20, 18},
		{"by size, the active segment too", func(c *log.Config) { c.RetentionBytes = 0 }, 0, 100, 100},
		{"by size, all but the active segment", func(c *log.Config) { c.RetentionBytes = 1 }, 0, 100, 90},
		{"compacted only", func(c *log.Config) { c.Delete = false }, 100 * day, 100, 0},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			config := tiny()
			test.config(&config)
			withLog(t, disktest.New(), config, func(tt *task.Task, n *node, l *log.Log) {
				fill(t, tt, n, l, 100)
				retain(t, l, n.clock.wall+test.later, test.high)
				if l.LogStartOffset() != test.start || l.LogEndOffset() != 100 {
					t.Fatalf("the log goes from %d to %d", l.LogStartOffset(), l.LogEndOffset())
				}
				if _, err := contents(tt, l); err != nil {
					t.Fatal(err)
				}
			})
		})
	}
}

// The expected results are those of Kafka 4.3, for one segment of a little over 1,000 bytes.
func TestRetentionOfTheOnlySegment(t *testing.T) {
	for _, test := range []struct {
		name      string
		bytes, ms int64
		later     kafka.Timestamp
		start     kafka.Offset
	}{
		{"retention.bytes=0", 0, -1, 0, 1},
		{"retention.bytes=100", 100, -1, 0, 0},
		{"retention.ms=0, at once", -1, 0, 0, 0},
		{"retention.ms=0, a millisecond later", -1, 0, 1, 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			config := tiny()
			config.RetentionBytes, config.RetentionMs = test.bytes, test.ms
			withLog(t, disktest.New(), config, func(tt *task.Task, n *node, l *log.Log) {
				retain(t, l, n.clock.wall, 0) // an empty segment stays
				fill(t, tt, n, l, 1)
				for range 2 {
					retain(t, l, n.clock.wall+test.later, 1)
					if l.LogStartOffset() != test.start || l.LogEndOffset() != 1 {
						t.Fatalf("the log goes from %d to %d", l.LogStartOffset(), l.LogEndOffset())
					}
				}
				fill(t, tt, n, l, 1)
				if _, err := contents(tt, l); err != nil {
					t.Fatal(err)
				}
			})
		})
	}
}

// Files are removed after the deletion is durable and file.delete.delay.ms has passed. Reads in
// progress continue until then.
func TestFileDeleteDelay(t *testing.T) {
	disk := disktest.New()
	config := tiny()
	config.FileDeleteDelayMs = 60_000
	withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
		fill(t, tt, n, l, 40)
		r, err := l.Read(0, 40, 3000, true)
		if err != nil {
			t.Fatal(err)
		}
		before := l.SizeBytes()
		if err := l.DeleteRecordsAndWait(tt, 40); err != nil {
			t.Fatal(err)
		}
		if l.SizeBytes() >= before || l.LogStartOffset() != 40 {
			t.Errorf("%d bytes of %d are left", l.SizeBytes(), before)
		}
		if _, err := l.Read(39, 40, 3000, true); !errors.Is(err, log.ErrOutOfRange) {
			t.Errorf("read below logStartOffset: %v", err)
		}
		if n, err := r.File.ReadAt(tt, make([]byte, r.Length), r.Position); err != nil || n == 0 {
			t.Errorf("read of the old range: %d, %v", n, err)
		}
		if got := logFiles(t, disk); got != 3 {
			t.Errorf("%d log files before the delay is over", got)
		}
		tt.Sleep(61_000_000_000)
		for range 20 {
			tt.Yield()
		}
		if got := logFiles(t, disk); got != 1 {
			t.Errorf("%d log files after it", got)
		}
	})
}

// Deleting all records keeps the active segment. Retention deletes it after a roll.
func TestFullyDeletedActiveSegment(t *testing.T) {
	config := tiny()
	config.RetentionMs, config.FileDeleteDelayMs = -1, 0
	withLog(t, disktest.New(), config, func(tt *task.Task, n *node, l *log.Log) {
		fill(t, tt, n, l, 3)
		if err := l.DeleteRecordsAndWait(tt, 3); err != nil {
			t.Fatal(err)
		}
		if err := l.Roll(); err != nil {
			t.Fatal(err)
		}
		fill(t, tt, n, l, 20)
		before := l.SizeBytes()
		retain(t, l, n.clock.wall, 23)
		if l.LogStartOffset() != 3 || l.SizeBytes() >= before {
			t.Errorf("the log begins at %d, and has %d bytes of %d", l.LogStartOffset(), l.SizeBytes(),
				before)
		}
	})
}

// A delay of Long.MAX_VALUE must not overflow.
func TestMaximumFileDeleteDelay(t *testing.T) {
	disk := disktest.New()
	config := tiny()
	config.FileDeleteDelayMs = math.MaxInt64
	withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
		fill(t, tt, n, l, 40)
		before := logFiles(t, disk)
		if err := l.DeleteRecordsAndWait(tt, 40); err != nil {
			t.Fatal(err)
		}
		tt.Sleep(365 * 24 * time.Hour)
		if got := logFiles(t, disk); got != before {
			t.Errorf("%d log files of %d are left", got, before)
		}
	})
}

// Records without timestamps have the age of their segment. The segment's creation time is unknown
// in a directory from Kafka, or if a crash directly follows the roll. retention.ms then counts from
// the first startup that found the segment, and later restarts do not reset it.
func TestRecordsWithoutTimestamps(t *testing.T) {
	config := tiny()
	config.SegmentBytes = 10_000 // nine records
	for _, test := range []struct {
		name  string
		crash bool
	}{{"taken over from Kafka", false}, {"a crash after a roll", true}} {
		t.Run(test.name, func(t *testing.T) {
			disk := disktest.New()
			var crashed *disktest.Disk
			withLog(t, disk, config, func(tt *task.Task, _ *node, l *log.Log) {
				l.OnFlushed(func() {
					if crashed == nil && l.FlushedEndOffset() > 9 {
						crashed = disk.PowerLoss(func(int) int { return 0 })
					}
				})
				for range 12 {
					mustAppend(t, l, records(1, 1000, kafka.NoTimestamp), 0)
				}
				if err := l.AwaitFlushed(tt, 12, kafka.Never); err != nil {
					t.Fatal(err)
				}
			})
			if test.crash {
				disk = crashed
			} else {
				removeJournal(t, disk)
			}
			for _, start := range []struct {
				day  kafka.Timestamp
				gone bool
			}{{0, false}, {6, false}, {8, true}} {
				withNode(t, disk, func(tt *task.Task, n *node) {
					l, err := n.openOne(tt, 0, config)
					if err != nil {
						t.Fatal(err)
					}
					// Delete the first segment, whose creation time is known.
					if err := l.DeleteRecordsAndWait(tt, 9); err != nil {
						t.Fatal(err)
					}
					retain(t, l, n.clock.wall+start.day*day, l.LogEndOffset())
					if gone := l.LogStartOffset() > 9; gone != start.gone {
						t.Errorf("after %d days the log starts at %d", start.day, l.LogStartOffset())
					}
				})
				disk = disk.Kill()
			}
		})
	}
}

func logFiles(t *testing.T, disk *disktest.Disk) (count int) {
	t.Helper()
	entries, err := disk.List("orders-0")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Name, ".log") {
			count++
		}
	}
	return count
}

func TestDeleteRecordsIsDurable(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		fill(t, tt, n, l, 30)
		for _, before := range []kafka.Offset{5, 3, 29} {
			if err := l.DeleteRecordsAndWait(tt, before); err != nil {
				t.Fatal(err)
			}
		}
		if err := l.DeleteRecords(31); !errors.Is(err, log.ErrOutOfRange) {
			t.Errorf("above the end: %v", err)
		}
	})
	disk = disk.PowerLoss(func(int) int { return 0 })
	withLog(t, disk, tiny(), func(_ *task.Task, _ *node, l *log.Log) {
		if l.LogStartOffset() != 29 || l.LogEndOffset() != 30 {
			t.Errorf("the log goes from %d to %d", l.LogStartOffset(), l.LogEndOffset())
		}
	})
}

func TestRoll(t *testing.T) {
	big := func(int) batch.Batch { return records(1, 1000, 1) }
	timed := func(i int) batch.Batch { return records(1, 100, kafka.Timestamp(1000+10*i)) }
	tests := []struct {
		name   string
		config func(c *log.Config)
		batch  func(i int) batch.Batch
		// bases are the base offsets of the segments after 20 batches.
		bases []kafka.Offset
	}{
		{"not at all", func(*log.Config) {}, timed, []kafka.Offset{0}},
		{"by size", func(c *log.Config) { c.SegmentBytes = 8 * 1063 }, big, []kafka.Offset{0, 8, 16}},
		{"by time", func(c *log.Config) { c.SegmentMs = 75 }, timed, []kafka.Offset{0, 8, 16}},
		{"by a full index", func(c *log.Config) {
			c.IndexIntervalBytes, c.SegmentIndexBytes = 0, 64
		}, big, []kafka.Offset{0, 9, 18}},
		{"by a full time index", func(c *log.Config) {
			c.IndexIntervalBytes, c.SegmentIndexBytes = 0, 96
		}, timed, []kafka.Offset{0, 8, 16}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			disk := disktest.New()
			config := log.DefaultConfig()
			test.config(&config)
			withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
				for i := range 20 {
					mustAppend(t, l, test.batch(i), 0)
				}
				if got := bases(t, disk); !slices.Equal(got, test.bases) {
					t.Errorf("segments %v, want %v; a batch has %d bytes",
						got, test.bases, len(test.batch(0)))
				}
				_, _ = tt, n
			})
		})
	}
}

func bases(t *testing.T, disk *disktest.Disk) (bases []kafka.Offset) {
	t.Helper()
	entries, err := disk.List("orders-0")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		var base kafka.Offset
		if _, err := fmt.Sscanf(e.Name, "%020d.log", &base); err == nil &&
			strings.HasSuffix(e.Name, ".log") {
			bases = append(bases, base)
		}
	}
	return bases
}

// An index stores 32-bit offsets relative to the segment's base offset, which the gaps in a
// leader's log can exceed.
func TestRollOnRelativeOffsetOverflow(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
		for _, at := range []kafka.Offset{0, math.MaxInt32, math.MaxInt32 + 1, 1 << 40} {
			b := records(1, 100, 1)
			b.SetBaseOffset(at)
			b.SetLeaderEpoch(4)
			if err := l.AppendFetched(b); err != nil {
				t.Fatal(err)
			}
		}
		want := []kafka.Offset{0, math.MaxInt32 + 1, 1 << 40}
		if got := bases(t, disk); !slices.Equal(got, want) {
			t.Errorf("segments %v, want %v", got, want)
		}
		b := records(1, 100, 1)
		b.SetBaseOffset(5)
		if err := l.AppendFetched(b); !errors.Is(err, log.ErrBadFollow) {
			t.Errorf("a batch below the end: %v", err)
		}
		got, err := contents(tt, l)
		if err != nil || len(got) != 4 || got[2].BaseOffset() != math.MaxInt32+1 {
			t.Errorf("%d batches, %v", len(got), err)
		}
	})
}

// A follower of a compacted log has gaps in its active segment, and may become the leader.
func TestReadInGapOfActiveSegment(t *testing.T) {
	withLog(t, disktest.New(), log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
		for _, at := range []kafka.Offset{0, 1, 4, 5, 7} {
			b := records(1, 100, 1)
			b.SetBaseOffset(at)
			b.SetLeaderEpoch(4)
			if err := l.AppendFetched(b); err != nil {
				t.Fatal(err)
			}
		}
		for from, want := range []kafka.Offset{0, 1, 4, 4, 4, 5, 7, 7} {
			r, err := l.ReadCold(tt, kafka.Offset(from), l.LogEndOffset(), 1, true)
			if err != nil || r.Length == 0 || r.BaseOffset != want {
				t.Errorf("from %d: %d bytes at %d, %v; want the batch at %d", from, r.Length,
					r.BaseOffset, err, want)
			}
		}
	})
}
