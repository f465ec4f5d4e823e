package remote

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/simobjects"
)

func restored(random uint64) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: RestoredID(testPartition.Topic, random),
		Partition: testPartition.Partition}
}

// openTransactions ends at offset 5. Producer 1 will commit and producer 2 will abort. Producer 3
// has aborted one transaction, and will commit its second. Producer 4 has none.
func openTransactions() Segment {
	abort := batch.BuildMarker(batch.Abort, batch.TransactionMarker{}, 3, 7, 1003)
	abort.SetBaseOffset(3)
	abort.SetLeaderEpoch(1)
	return Segment{
		Batches: slices.Concat(transactional(0, 1), transactional(1, 2), transactional(2, 3), abort,
			transactional(4, 3)),
		Aborted:   []AbortedTransaction{{3, 2, 3}, {2, 1, 9}},
		Producers: snapshot(0, 1, 4, -1),
	}
}

func TestClaimGivesOpenTransactionsTheirOutcome(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		b, old := w.direct(), w.commit(t, openTransactions())
		m, err := b.Claim(t, restored(1), 2, 6000)
		suite.NoError(w, err)
		if m.ID() != restored(1) || m.Writer != (Writer{2, 1}) || m.End != 8 || m.RestoredEnd != 8 {
			w.Fatalf("got %+v", m)
		}
		s, err := b.Download(t, m, m.Entries[1], nil)
		suite.NoError(w, err)
		var got []string
		suite.NoError(w, s.Each(func(b batch.Batch) error {
			marker, kind, _ := batch.ReadEnd(b)
			got = append(got, fmt.Sprint(b.BaseOffset(), b.LeaderEpoch(), b.ProducerID(),
				b.ProducerEpoch(), marker.CoordinatorEpoch, kind == batch.Commit))
			return b.Check()
		}))
		want := []string{"5 1 1 7 5 true", "6 1 2 7 5 false", "7 1 3 7 5 true"}
		if !slices.Equal(got, want) || !slices.Equal(s.Aborted, []AbortedTransaction{{2, 1, 6}}) {
			w.Fatalf("got the markers %q and %v, want %q", got, s.Aborted, want)
		}
		if err := b.Commit(t, old.Next(Writer{1, 9})); !errors.Is(err, env.ErrConflict) {
			w.Fatalf("the old leader's commit returns %v", err)
		}
	})
}

func TestClaimAddsMarkersOnce(t *testing.T) {
	// Any one request may fail in any way.
	for at := range 4 {
		for _, fate := range []simobjects.Fate{responseLost, requestLost, late, garbled} {
			w := newWorld(t)
			w.run(func(t *task.Task) {
				w.commit(t, openTransactions())
				b := w.faulty(scripted(append(slices.Repeat([]simobjects.Fate{served}, at), fate)...))
				first, err := b.Claim(t, restored(1), 2, 6000)
				suite.NoError(w, err)
				again, err := b.Claim(t, restored(1), 2, 7000)
				suite.NoError(w, err)
				other, err := b.Claim(t, restored(2), 3, 8000)
				suite.NoError(w, err)
				if !again.SameCommit(first) || other.ID() != restored(2) || other.End != 8 {
					w.Fatalf("got %+v, then %+v, then %+v", first, again, other)
				}
				if _, err := b.Claim(t, restored(1), 2, 9000); err == nil {
					w.Fatalf("an earlier generation has claimed the partition back")
				}
			})
		}
	}
}

func TestClaimIncludesAConcurrentCommit(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		w.commit(t, Segment{Batches: plain(0, 1, 1)})
		raced := false
		m, err := w.faulty(func(q simobjects.Request) simobjects.Fate {
			if q.Verb == simobjects.Put && !raced {
				raced = true
				w.commit(t, Segment{Batches: plain(1, 1, 1)})
			}
			return served
		}).Claim(t, restored(1), 2, 6000)
		if err != nil || m.End != 2 || m.RestoredEnd != 2 {
			w.Fatalf("got %+v, %v", m, err)
		}
	})
}

func TestClaimWithoutAManifest(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		w.commit(t, Segment{Batches: plain(0, 1, 1)})
		w.store.Tamper(ManifestKey(testPartition), nil)
		if _, err := w.direct().Claim(t, restored(1), 2, 0); !errors.Is(err, ErrManifestLost) {
			w.Fatalf("a partition with a segment: %v", err)
		}
		unused := restored(1)
		unused.Partition++
		if m, err := w.direct().Claim(t, unused, 2, 0); err != nil || !m.IsStored() || m.End != 0 {
			w.Fatalf("an unused partition: %+v, %v", m, err)
		}
	})
}

func TestSettleKeepsOnlyCommittedRecords(t *testing.T) {
	s := openTransactions()
	s.Batches = slices.Concat(s.Batches, plain(5, 1, 2),
		records(batch.NewBuilder().Producer(2, 7, 1), 7, 1, 1)) // idempotent, so never aborted
	var counts []int32
	next := kafka.Offset(0)
	err := s.Each(func(b batch.Batch) error {
		b = s.Settle(b)
		if b.BaseOffset() != next || b.ProducerID() >= 0 || b.IsTransactional() || b.IsControl() {
			t.Errorf("the batch at offset %d is %x", next, b)
		}
		counts, next = append(counts, b.RecordCount()), b.NextOffset()
		return b.Check()
	})
	if want := []int32{1, 0, 0, 0, 1, 2, 1}; err != nil || !slices.Equal(counts, want) {
		t.Errorf("got the record counts %v and %v, want %v", counts, err, want)
	}
}
