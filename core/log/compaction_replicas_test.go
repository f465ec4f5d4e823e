package log_test

import (
	"errors"
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// withReplicatedLog runs a test on a replicated log with delete.retention.ms=0, so the second
// compaction pass over a tombstone may remove it.
func withReplicatedLog(t *testing.T, test func(*task.Task, *node, *log.Log)) {
	config := compacted()
	config.Replicated, config.DeleteRetentionMs = true, 0
	withLog(t, disktest.New(), config, test)
}

// deleteKey writes a key and its tombstone (at offset 1), and compacts once. It then appends more
// records, so that another pass is due, which may remove the tombstone as expired.
func deleteKey(t *testing.T, tt *task.Task, n *node, l *log.Log) {
	mustAppend(t, l, keyed(1000, "gone=1"), 0)
	mustAppend(t, l, keyed(1000, "gone"), 0)
	fillCompacted(t, tt, l, 2)
	mustClean(t, tt, n, l)
	fillCompacted(t, tt, l, 2)
}

func wantTombstone(t *testing.T, tt *task.Task, l *log.Log, want bool) {
	t.Helper()
	if got := dump(t, tt, l); strings.Contains(got, "1:gone ") != want {
		t.Errorf("log is %q; want a tombstone: %v", got, want)
	}
	if end := l.ExpiredEndOffset(); (end <= 1) != want {
		t.Errorf("ExpiredEndOffset is %d; want a tombstone: %v", end, want)
	}
}

func TestHeldTombstoneExpiresOnReleaseWithoutNewRecords(t *testing.T) {
	withReplicatedLog(t, func(tt *task.Task, n *node, l *log.Log) {
		dirt := func() log.Dirt { return l.Dirt(n.clock.wall, l.FlushedEndOffset()) }
		deleteKey(t, tt, n, l)
		if _, err := newCleaner(n).Clean(tt, l, dirt(), func() bool { return true }); err != nil {
			t.Fatal(err)
		}
		wantTombstone(t, tt, l, true)
		if !l.HoldsExpired() || dirt().Due() {
			t.Fatalf("holds: %v, due: %v", l.HoldsExpired(), dirt().Due())
		}
		if l.ReleaseExpired(); !dirt().Due() {
			t.Fatal("no pass is due after the release")
		}
		mustClean(t, tt, n, l)
		wantTombstone(t, tt, l, false)
		if l.HoldsExpired() || dirt().Due() {
			t.Errorf("holds: %v, due: %v", l.HoldsExpired(), dirt().Due())
		}
	})
}

func TestHoldDuringPassKeepsTombstone(t *testing.T) {
	withReplicatedLog(t, func(tt *task.Task, n *node, l *log.Log) {
		deleteKey(t, tt, n, l)
		calls := 0
		_, err := newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()),
			func() bool { calls++; return calls > 1 })
		if !errors.Is(err, log.ErrInterrupted) {
			t.Errorf("the pass ends with %v", err)
		}
		wantTombstone(t, tt, l, true)
	})
}

// A tombstone fetched from the leader may already have an expired delete horizon. The follower's
// first pass must still keep it: a consumer may have read the deleted value, so a single pass must
// not remove both the value and its tombstone.
func TestCopiedDeleteHorizonIsSetAgain(t *testing.T) {
	var tombstone batch.Batch
	withReplicatedLog(t, func(tt *task.Task, n *node, l *log.Log) {
		deleteKey(t, tt, n, l)
		batches, err := contents(tt, l)
		if err != nil || !batches[0].HasDeleteHorizon() {
			t.Fatalf("no delete horizon: %v", err)
		}
		tombstone = batches[0]
	})
	withReplicatedLog(t, func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, keyed(1000, "gone=1"), 0)
		if err := l.AppendFetched(tombstone); err != nil {
			t.Fatal(err)
		}
		for _, stays := range []bool{true, false} {
			fillCompacted(t, tt, l, 2)
			mustClean(t, tt, n, l)
			wantTombstone(t, tt, l, stays)
		}
	})
}

func TestFetchedGapsCountAsExpiredUntilTruncated(t *testing.T) {
	withReplicatedLog(t, func(tt *task.Task, _ *node, l *log.Log) {
		for _, c := range []struct {
			b          batch.Batch
			base, want kafka.Offset
		}{
			{keyed(1000, "a=1"), 0, 0}, {keyed(1000, "b=1"), 2, 3}, {keyed(1000, "c=1"), 3, 3},
			{keyed(1000, "d").Emptied(), 4, 5},
		} {
			c.b.SetBaseOffset(c.base)
			if err := l.AppendFetched(c.b); err != nil || l.ExpiredEndOffset() != c.want {
				t.Errorf("after offset %d: %d, %v; want %d", c.base, l.ExpiredEndOffset(), err, c.want)
			}
		}
		if l.MarkVerified(7); !l.IsVerified(7) || l.IsVerified(8) {
			t.Error("a verification is not for exactly its epoch")
		}
		if err := l.Truncate(tt, 1); err != nil || l.IsVerified(7) || l.ExpiredEndOffset() != 1 {
			t.Errorf("truncated: %v, verified: %v, end: %d", err, l.IsVerified(7), l.ExpiredEndOffset())
		}
	})
}

// A truncation into a gap leaves a segment that ends after its last batch. A second truncation into
// that gap finds no batch to remove, which is not corruption.
func TestTruncateTwiceIntoAGap(t *testing.T) {
	for _, kept := range []kafka.Offset{0, 1} {
		withReplicatedLog(t, func(tt *task.Task, _ *node, l *log.Log) {
			fetch := func(offset kafka.Offset) {
				b := batch.NewBuilder().At(offset, 0)
				b.Append(1000, []byte("key"), []byte("value"))
				suite.NoError(t, l.AppendFetched(b.Build()))
				suite.NoError(t, l.AwaitFlushed(tt, offset+1, kafka.Never))
			}
			for offset := range kept {
				fetch(offset)
			}
			fetch(10)
			suite.NoError(t, l.Truncate(tt, 5))
			suite.NoError(t, l.Truncate(tt, kept))
			if end := l.LogEndOffset(); end != kept {
				t.Fatalf("the log ends at %d, want %d", end, kept)
			}
			fetch(kept)
			if batches := suite.Must(contents(tt, l)); len(batches) != int(kept)+1 {
				t.Errorf("the log has %d batches, want %d", len(batches), kept+1)
			}
		})
	}
}
