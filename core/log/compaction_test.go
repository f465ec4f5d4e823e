package log_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
)

// compacted returns the configuration of a compacted topic with small segments.
func compacted() log.Config {
	config := tiny()
	config.SegmentBytes = 2_000
	config.Compact, config.Delete = true, false
	config.DirtyRatioMin = 0
	config.FileDeleteDelayMs = 0
	return config
}

func newCleaner(n *node) *log.Cleaner {
	return log.NewCleaner(n.home, &counterRandom{}, log.CleanerConfig{
		KeyMapBytes: 1 << 20, LoadFactor: 900_000, ReadBytes: 4096})
}

// noHold lets a pass remove tombstones and markers.
func noHold() bool { return false }

// keyed builds a batch from records of the form "key=value". A key alone is a tombstone.
func keyed(timestamp kafka.Timestamp, records ...string) batch.Batch {
	b := batch.NewBuilder()
	for _, record := range records {
		key, value, valued := strings.Cut(record, "=")
		var v []byte
		if valued {
			v = append([]byte(value), make([]byte, 500)...)
		}
		b.Append(timestamp, []byte(key), v)
	}
	return b.Build()
}

// dump returns a log's records as "offset:key=value".
func dump(t *testing.T, tt *task.Task, l *log.Log) string {
	t.Helper()
	batches, err := contents(tt, l)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, b := range batches {
		records := b.Records(batch.Limits{})
		for records.Next() {
			r := records.Record()
			text := fmt.Sprintf("%d:%s", b.Offset(r), r.Key)
			if r.Value != nil {
				text += "=" + string(r.Value[:1])
			}
			out = append(out, text)
		}
		if b.RecordCount() == 0 {
			out = append(out, fmt.Sprintf("%d..%d:empty", b.BaseOffset(), b.LastOffset()))
		}
	}
	return strings.Join(out, " ")
}

func mustClean(t *testing.T, tt *task.Task, n *node, l *log.Log) log.Cleaned {
	t.Helper()
	cleaned, err := newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
	if err != nil {
		t.Fatal(err)
	}
	return cleaned
}

func flush(t *testing.T, tt *task.Task, l *log.Log) {
	t.Helper()
	if err := l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never); err != nil {
		t.Fatal(err)
	}
}

// fillCompacted appends new values for a few keys, about one segment per generation.
func fillCompacted(t *testing.T, tt *task.Task, l *log.Log, generations int) {
	t.Helper()
	for i := range generations {
		mustAppend(t, l, keyed(kafka.Timestamp(1000+i), fmt.Sprintf("a=%d", i),
			fmt.Sprintf("b=%d", i)), 0)
		mustAppend(t, l, keyed(kafka.Timestamp(1000+i), fmt.Sprintf("k%d=%d", i, i)), 0)
	}
	flush(t, tt, l)
}

// The golden file has every disk operation of a compaction and its swap, in order, so a missing
// sync is a missing line. A second compaction is interrupted by a crash.
func TestCompactionTranscript(t *testing.T) {
	r := &transcript{}
	disk := disktest.New()
	withLog(t, disk, compacted(), func(tt *task.Task, n *node, l *log.Log) {
		fillCompacted(t, tt, l, 5)
		if err := l.Checkpoint(tt); err != nil {
			t.Fatal(err)
		}
		r.heading("the log: " + dump(t, tt, l))
		r.listen(disk)
		r.heading("compact it")
		mustClean(t, tt, n, l)
		disk.Before = nil
		for range 9 {
			tt.Yield()
		}
		r.heading("the log: " + dump(t, tt, l))
		fillCompacted(t, tt, l, 3)
		r.heading("append and compact again; the node is killed after the first rename")
		renamed := false
		r.listen(disk)
		before := disk.Before
		disk.Before = func(op disktest.Op) error {
			if renamed {
				return env.ErrIO
			}
			renamed = op.Kind == "rename" && strings.HasSuffix(op.Name, ".cleaned")
			return before(op)
		}
		_, err := newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
		if !errors.Is(err, env.ErrIO) {
			t.Fatalf("a failing device: %v", err)
		}
	})
	disk.Before = nil
	disk = r.listen(disk.Kill())
	r.heading("boot after kill -9")
	withLog(t, disk, compacted(), func(tt *task.Task, n *node, l *log.Log) {
		disk.Before = nil
		r.heading("the log: " + dump(t, tt, l))
	})
	script.Check(t, "testdata/compaction.txt", strings.Join(r.lines, "\n")+"\n")
}

func TestCleanableRange(t *testing.T) {
	withLog(t, disktest.New(), compacted(), func(tt *task.Task, n *node, l *log.Log) {
		fillCompacted(t, tt, l, 6)
		whole := l.Dirt(n.clock.wall, l.FlushedEndOffset())
		if !whole.Due() || whole.Ratio() != 1_000_000 {
			t.Errorf("all is new: %+v", whole)
		}
		if d := l.Dirt(n.clock.wall, 0); d.Due() {
			t.Errorf("nothing is committed: %+v", d)
		}
		config := compacted()
		config.MinCompactionLagMs = 1 << 60
		l.SetConfig(config)
		if d := l.Dirt(n.clock.wall, l.FlushedEndOffset()); d.Due() {
			t.Errorf("all is too young: %+v", d)
		}
		config = compacted()
		config.Compact = false
		l.SetConfig(config)
		if d := l.Dirt(n.clock.wall, l.FlushedEndOffset()); d.Due() {
			t.Errorf("not a compacted topic: %+v", d)
		}
		config = compacted()
		l.SetConfig(config)
		before := dump(t, tt, l)
		cleaned, err := newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, 7), noHold)
		if err != nil {
			t.Fatal(err)
		}
		// The segments have four and two records, so only the first is entirely below offset 7.
		if cleaned.End > 7 || cleaned.End == 0 {
			t.Errorf("compacted up to %d", cleaned.End)
		}
		after := dump(t, tt, l)
		if !strings.HasSuffix(before, after[strings.Index(after, "7:"):]) {
			t.Errorf("before %s\nafter  %s", before, after)
		}
		mustClean(t, tt, n, l)
		config.DirtyRatioMin = 500_000
		l.SetConfig(config)
		if d := l.Dirt(n.clock.wall, l.FlushedEndOffset()); d.Due() {
			t.Errorf("nothing is new: %+v", d)
		}
	})
}

// max.compaction.lag.ms makes a log due regardless of its dirty ratio, and rolls an idle active
// segment.
func TestMaxCompactionLag(t *testing.T) {
	config := compacted()
	config.DirtyRatioMin = 999_999
	config.MaxCompactionLagMs = 10_000
	withLog(t, disktest.New(), config, func(tt *task.Task, n *node, l *log.Log) {
		fillCompacted(t, tt, l, 8)
		if err := l.Roll(); err != nil {
			t.Fatal(err)
		}
		mustClean(t, tt, n, l)
		mustAppend(t, l, keyed(n.clock.wall, "a=x"), 0)
		flush(t, tt, l)
		if err := l.RollForCompaction(n.clock.wall + 10_000); err != nil {
			t.Fatal(err)
		}
		if d := l.Dirt(n.clock.wall+10_000, l.FlushedEndOffset()); d.Due() {
			t.Errorf("too early: %+v", d)
		}
		if err := l.RollForCompaction(n.clock.wall + 10_001); err != nil {
			t.Fatal(err)
		}
		if d := l.Dirt(n.clock.wall+10_001, l.FlushedEndOffset()); !d.Due() {
			t.Errorf("overdue: %+v", d)
		}
	})
}

// Compaction keeps the last batch of a pass and each producer's last batch, as empty batches if all
// their records are removed.
func TestEmptyBatchesAreRetained(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, compacted(), func(tt *task.Task, n *node, l *log.Log) {
		for i := range 2 {
			b := batch.NewBuilder().Producer(7, 0, kafka.Sequence(i))
			b.Append(1, []byte("a"), make([]byte, 900))
			mustAppend(t, l, b.Build(), 0)
		}
		fillCompacted(t, tt, l, 1)
		mustAppend(t, l, keyed(5, "a"), 0)
		mustAppend(t, l, keyed(5, "a"), 0)
		flush(t, tt, l)
		if err := l.Roll(); err != nil {
			t.Fatal(err)
		}
		n.clock.wall += 1
		mustClean(t, tt, n, l)
		if got, want := dump(t, tt, l), "1..1:empty 3:b=0 4:k0=0 6:a"; got != want {
			t.Fatalf("%s, want %s", got, want)
		}
		// The tombstone expires, and its batch is no longer the last one.
		n.clock.wall += kafka.Timestamp(compacted().DeleteRetentionMs)
		mustAppend(t, l, keyed(6, "c=0"), 0)
		flush(t, tt, l)
		if err := l.Roll(); err != nil {
			t.Fatal(err)
		}
		mustClean(t, tt, n, l)
		if got, want := dump(t, tt, l), "1..1:empty 3:b=0 4:k0=0 7:c=0"; got != want {
			t.Fatalf("%s, want %s", got, want)
		}
		if err := l.Truncate(tt, 5); err != nil {
			t.Fatal(err)
		}
		if got := l.Producers(); len(got) != 1 || got[0].LastSequence != 1 || got[0].LastOffset != 1 {
			t.Fatalf("producers %+v", got)
		}
	})
}

// A replicated log also retains the first batch of each leader epoch.
func TestFirstBatchOfEpochIsRetained(t *testing.T) {
	for _, c := range []struct {
		replicated bool
		first      kafka.LeaderEpoch
		want       string
	}{
		{false, 6, "3:a=3"},
		{true, 6, "0..0:empty 1..1:empty 3:a=3"},
		{true, 0, "1..1:empty 3:a=3"}, // no epoch precedes epoch 0
	} {
		config := compacted()
		config.Replicated = c.replicated
		withLog(t, disktest.New(), config, func(tt *task.Task, n *node, l *log.Log) {
			for i, epoch := range []kafka.LeaderEpoch{c.first, 7, 7, 7} {
				mustAppend(t, l, keyed(1, fmt.Sprint("a=", i)), epoch)
			}
			flush(t, tt, l)
			if err := l.Roll(); err != nil {
				t.Fatal(err)
			}
			mustClean(t, tt, n, l)
			if got := dump(t, tt, l); got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

// Compaction retains a producer's last batch below the high watermark, because the producer's later
// batches may still be truncated. That holds even if the batch is no longer among the five that the
// producer state caches.
func TestLastCommittedBatchIsKept(t *testing.T) {
	for _, later := range []int{1, 6} {
		withLog(t, disktest.New(), compacted(), func(tt *task.Task, n *node, l *log.Log) {
			for i := range 2 + later {
				b := batch.NewBuilder().Producer(7, 0, kafka.Sequence(i))
				b.Append(1, []byte("a"), []byte("0"))
				if mustAppend(t, l, b.Build(), 0); i == 1 {
					mustAppend(t, l, keyed(5, "a=1"), 0)
					if err := l.Roll(); err != nil {
						t.Fatal(err)
					}
				}
			}
			flush(t, tt, l)
			n.clock.wall += 1
			if _, err := newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, 3), noHold); err != nil {
				t.Fatal(err)
			}
			if err := l.Truncate(tt, 3); err != nil {
				t.Fatal(err)
			}
			if got, want := dump(t, tt, l), "1..1:empty 2:a=1"; got != want {
				t.Fatalf("with %d later ones: %s, want %s", later, got, want)
			}
		})
	}
}

// A corrupt batch stops compaction, and leaves the log unchanged.
func TestCorruptBatchStopsCompaction(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, compacted(), func(tt *task.Task, n *node, l *log.Log) {
		fillCompacted(t, tt, l, 6)
		if err := l.Checkpoint(tt); err != nil {
			t.Fatal(err)
		}
		files := logFiles(t, disk)
		if err := disk.Corrupt("orders-0/00000000000000000000.log", 100); err != nil {
			t.Fatal(err)
		}
		_, err := newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
		if !errors.Is(err, log.ErrUncleanable) || !errors.Is(err, log.ErrCorrupt) ||
			!strings.Contains(err.Error(), "orders-0/00000000000000000000.log at 0") {
			t.Fatalf("%v", err)
		}
		if l.Failed() != nil || n.home.Journal.Failed() != nil || l.Uncleanable() == nil ||
			l.Dirt(n.clock.wall, l.FlushedEndOffset()).Due() || logFiles(t, disk) != files {
			t.Fatalf("the log: %v, %v", l.Failed(), l.Uncleanable())
		}
	})
}

// A read error may be transient, so the log is compacted again after a backoff.
func TestReadErrorDefersCompaction(t *testing.T) {
	for at := range 2 { // fail the first read (key mapping), then the second (rewriting)
		disk := disktest.New()
		withLog(t, disk, compacted(), func(tt *task.Task, n *node, l *log.Log) {
			fillCompacted(t, tt, l, 6)
			if err := l.Checkpoint(tt); err != nil {
				t.Fatal(err)
			}
			reads := 0
			disk.Before = func(op disktest.Op) error {
				if op.Kind == "read" && op.Name == "orders-0/00000000000000000000.log" {
					if reads++; reads > at {
						return env.ErrIO
					}
				}
				return nil
			}
			_, err := newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
			if !errors.Is(err, log.ErrPutOff) || errors.Is(err, log.ErrUncleanable) ||
				l.Uncleanable() != nil || l.Failed() != nil || n.home.Journal.Failed() != nil {
				t.Fatalf("%v, %v", err, l.Failed())
			}
			disk.Before = nil
			if l.Dirt(n.clock.wall, l.FlushedEndOffset()).Due() {
				t.Error("the log is tried again at once, before all others")
			}
			n.clock.now = n.clock.now.Plus(10 * time.Minute)
			mustClean(t, tt, n, l)
		})
	}
}

// A full disk stops the pass, and leaves the log unchanged.
func TestCompactionOnFullDisk(t *testing.T) {
	for _, kind := range []string{"write", "create"} {
		disk := disktest.New()
		withLog(t, disk, compacted(), func(tt *task.Task, n *node, l *log.Log) {
			fillCompacted(t, tt, l, 6)
			before := dump(t, tt, l)
			if err := l.Checkpoint(tt); err != nil {
				t.Fatal(err)
			}
			disk.Before = func(op disktest.Op) error {
				if op.Kind == kind && strings.HasSuffix(op.Name, ".cleaned") {
					return env.ErrNoSpace
				}
				return nil
			}
			_, err := newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
			if !errors.Is(err, env.ErrNoSpace) || l.Failed() != nil || n.home.Journal.Failed() != nil {
				t.Fatalf("%s: %v, %v", kind, err, l.Failed())
			}
			disk.Before = nil
			if got := dump(t, tt, l); got != before {
				t.Fatalf("%s\nwas %s", got, before)
			}
			entries, err := disk.List("orders-0")
			if err != nil {
				t.Fatal(err)
			}
			if slices.ContainsFunc(entries,
				func(e env.Entry) bool { return strings.HasSuffix(e.Name, ".cleaned") }) {
				t.Fatalf("%s: left behind: %v", kind, entries)
			}
			mustClean(t, tt, n, l)
		})
	}
}

// Recovery succeeds if the last State lists a compacted segment that has since been deleted,
// together with its files.
func TestRecoveryAfterSwappedSegmentIsDeleted(t *testing.T) {
	disk := disktest.New()
	config := compacted()
	config.Delete = true
	withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
		fillCompacted(t, tt, l, 3)
		mustClean(t, tt, n, l)
		if err := l.DeleteRecordsAndWait(tt, 6); err != nil {
			t.Fatal(err)
		}
		for range 20 {
			tt.Yield()
		}
		if got := bases(t, disk); got[0] != 6 {
			t.Fatalf("the files of %v are there", got)
		}
	})
	withLog(t, disk.Kill(), config, func(tt *task.Task, n *node, l *log.Log) {
		if got, want := dump(t, tt, l), "6:a=2 7:b=2 8:k2=2"; got != want || l.Failed() != nil {
			t.Fatalf("%s, want %s: %v", got, want, l.Failed())
		}
	})
}

func TestCompactionIsThrottled(t *testing.T) {
	withLog(t, disktest.New(), compacted(), func(tt *task.Task, n *node, l *log.Log) {
		fillCompacted(t, tt, l, 60)
		cleaner := newCleaner(n)
		cleaner.SetConfig(log.CleanerConfig{KeyMapBytes: 1 << 20, LoadFactor: 900_000,
			ReadBytes: 4096, BytesPerSecondMax: 20_000})
		began, size := tt.Now(), l.SizeBytes()
		cleaned, err := cleaner.Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
		if err != nil {
			t.Fatal(err)
		}
		// A pass reads everything twice and writes the retained bytes. Subtract 64 KiB, because the pass
		// is not throttled after its last step.
		bytes := 2*cleaned.Stats.BytesRead + cleaned.Stats.BytesKept - 64<<10
		if spent := tt.Now().Since(began); spent < time.Duration(bytes)*time.Second/20_000 {
			t.Fatalf("%d bytes of %d in %v", bytes, size, spent)
		}
	})
}

// With a small key map, compaction takes several passes. Each continues after the previous one,
// even across a restart.
func TestSeveralPasses(t *testing.T) {
	disk := disktest.New()
	var want string
	for round := 0; ; round++ {
		done := false
		withLog(t, disk, compacted(), func(tt *task.Task, n *node, l *log.Log) {
			if round == 0 {
				fillCompacted(t, tt, l, 20)
				mustAppend(t, l, keyed(9, "end=0"), 0)
				flush(t, tt, l)
				if err := l.Roll(); err != nil {
					t.Fatal(err)
				}
			}
			cleaner := log.NewCleaner(n.home, &counterRandom{}, log.CleanerConfig{
				KeyMapBytes: 16 * 16, LoadFactor: 500_000, ReadBytes: 4096})
			d := l.Dirt(n.clock.wall, l.FlushedEndOffset())
			if done = !d.Due(); done {
				want = dump(t, tt, l)
				return
			}
			cleaned, err := cleaner.Clean(tt, l, d, noHold)
			if err != nil || cleaned.End <= cleaned.From || cleaned.Keys > 8 ||
				cleaned.KeyMapBytes > 16*16 {
				t.Fatalf("%+v, %v", cleaned, err)
			}
			if err := n.close(tt, l); err != nil {
				t.Fatal(err)
			}
		})
		if done {
			if round < 3 || !strings.Contains(want, " 57:a=1 58:b=1 ") ||
				strings.Count(want, ":a=") != 1 {
				t.Fatalf("%d passes: %s", round, want)
			}
			return
		}
	}
}

// Compaction syncs its output regularly, because journal commits queue behind unsynced writes.
func TestCompactionLimitsUnsyncedBytes(t *testing.T) {
	disk := disktest.New()
	config := compacted()
	config.SegmentBytes = 8 << 20
	withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
		for i := range 100 {
			var records []string
			for k := range 60 {
				records = append(records, fmt.Sprintf("%d-%d=v", i, k))
			}
			b := keyed(1000, append(records, "again=v")...)
			if err := n.home.Journal.AwaitReady(tt, len(b), kafka.Never); err != nil {
				t.Fatal(err)
			}
			mustAppend(t, l, b, 0)
		}
		flush(t, tt, l)
		if err := l.Roll(); err != nil {
			t.Fatal(err)
		}
		unsynced, peak, written := int64(0), int64(0), int64(0)
		disk.Before = func(op disktest.Op) error {
			switch {
			case !strings.Contains(op.Name, ".log."):
			case op.Kind == "write":
				unsynced, written = unsynced+op.Length, written+op.Length
				peak = max(peak, unsynced)
			case op.Kind == "sync":
				unsynced = 0
			}
			return nil
		}
		mustClean(t, tt, n, l)
		if written < 5<<19 || unsynced > 0 || peak > 3<<19 {
			t.Errorf("of %d bytes, up to %d were written and not synced, and %d stayed so",
				written, peak, unsynced)
		}
	})
}

// Compaction moves batches within a segment, so a consumer that continues afterwards must not read
// from the position at which its last read ended.
func TestAReadContinuesAcrossASwap(t *testing.T) {
	withLog(t, disktest.New(), compacted(), func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, keyed(1000, "a=0"), 0)
		mustAppend(t, l, keyed(1000, "b=0"), 0)
		mustAppend(t, l, keyed(1000, "a=1"), 0)
		suite.NoError(t, l.Roll())
		flush(t, tt, l)
		first := suite.Must(l.ReadCold(tt, 0, 3, 1, true))
		mustClean(t, tt, n, l)
		next := suite.Must(l.ReadCold(tt, first.NextOffset, 3, 1, true))
		if next.BaseOffset != 1 {
			t.Errorf("the read continues at offset %d, want 1", next.BaseOffset)
		}
	})
}
