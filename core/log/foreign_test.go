package log_test

import (
	"errors"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/internal/testing/suite"
)

// foreignSegment returns the first size bytes of another partition's segment, whose batches have
// the same offsets and leader epoch as the first ones of a corruptible.
func foreignSegment(batches, valueBytes, size int) []byte {
	var all []batch.Batch
	for i := range batches {
		b := records(3, valueBytes, kafka.Timestamp(5000+i))
		b.SetBaseOffset(kafka.Offset(3 * i))
		b.SetLeaderEpoch(1)
		all = append(all, b)
	}
	return append(slices.Concat(all...), make([]byte, size)...)[:size]
}

func TestForeignBatchesAtTheStartOfASegmentAreCorrupt(t *testing.T) {
	for _, c := range []struct {
		name    string
		foreign []byte
	}{
		{"a longer segment", foreignSegment(4, 50, 512)},
		{"a shorter segment", foreignSegment(1, 50, 512)},
	} {
		withCorruptible(t, func(r *corruptible) {
			r.edit(firstSegment, func(b []byte) { copy(b, c.foreign) })
			_, err := r.log.Verify(r.task, 0, 1)
			suite.NoError(r, err)
			all := r.log.Corruptions()
			if len(all) == 0 {
				t.Fatalf("%s: the first batch passes verification", c.name)
			}
			r.expectOnly(c.name, 0, int(all[0].End/3)-1)
		})
	}
}

func TestRepairDoesNotHideForeignBatchesOfTheSameSize(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		foreign := foreignSegment(3, 60, 2*len(r.batches[0])+batch.HeaderSize)
		r.edit(firstSegment, func(b []byte) {
			b[copy(b, foreign)+20]++ // the test's records all have the same value
		})
		r.scrub()
		err := r.log.Repair(r.task, r.log.Corruptions()[0], r.batches[2:3])
		if !errors.Is(err, log.ErrDifferentCopy) {
			t.Fatalf("the repair returns %v, although the first two batches are foreign", err)
		}
	})
}

func TestDirectoryWithTheTopicIDOfAnotherLogIsCorrected(t *testing.T) {
	disk := disktest.New()
	names, ids := []string{"audit", "orders"}, []kafka.TopicID{{1, 1, 1, 1}, {2, 2, 2, 2}}
	withNode(t, disk, func(tt *task.Task, n *node) {
		for i, name := range names {
			l, err := log.Create(tt, n.home, name, kafka.TopicPartition{Topic: ids[i]}, log.DefaultConfig())
			if err == nil {
				mustAppend(t, l, records(3, 60, 1000), 0)
				err = l.Checkpoint(tt)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	})
	disk = disk.Kill()
	other, _ := disk.Bytes("orders-0/partition.metadata")
	(&filesTest{T: t}).corrupt(disk, "audit-0/partition.metadata",
		damage{"misdirected", func([]byte) []byte { return other }})
	withNode(t, disk, func(_ *task.Task, n *node) {
		for i, name := range names {
			if l, ok := n.recovered.Find(kafka.TopicPartition{Topic: ids[i]}); !ok || l.Dir != name+"-0" {
				t.Errorf("%s is recovered as %+v", name, l)
			}
		}
	})
}

// replaceSegment overwrites every batch with a valid one of the same size, offsets and epoch.
func (r *corruptible) replaceSegment() (foreign []batch.Batch) {
	for i := range r.batches {
		b := records(3, 60, kafka.Timestamp(5000+i))
		b.SetBaseOffset(kafka.Offset(3 * i))
		b.SetLeaderEpoch(kafka.LeaderEpoch(1 + i/4))
		foreign = append(foreign, b)
	}
	r.edit(firstSegment, func(b []byte) { copy(b, slices.Concat(foreign...)) })
	return foreign
}

func TestAReplacedSegmentIsCorrupt(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		r.replaceSegment()
		r.scrub()
		r.expectOnly("a replaced segment", 0, len(r.batches)-1)
		if rebuilt := r.scrub(); len(rebuilt) > 0 || len(r.log.Corruptions()) > 0 {
			t.Fatalf("after the repair, the scrub rebuilds %q and finds %v", rebuilt, r.log.Corruptions())
		}
	})
}

func TestBatchesThatAPeerConfirmsAreNotRepairedAgain(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		confirmed := r.replaceSegment()
		r.scrub()
		suite.NoError(r, r.log.Repair(r.task, r.log.Corruptions()[0], confirmed))
		r.scrub()
		if rebuilt := r.scrub(); len(rebuilt) > 0 || len(r.log.Corruptions()) > 0 {
			t.Fatalf("the scrub still rebuilds %q and finds %v", rebuilt, r.log.Corruptions())
		}
	})
}

func TestAScrubDuringARepairDoesNotReportTheSegmentAgain(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		confirmed := r.replaceSegment()
		for range 700 { // the repair's scan must take more reads than loading the indexes
			b := records(3, 12<<10, 500)
			suite.NoError(r, r.log.AwaitReady(r.task, len(b), kafka.Never))
			mustAppend(t, r.log, b, 3)
			confirmed = append(confirmed, b)
		}
		suite.NoError(r, r.log.Checkpoint(r.task))
		r.scrub()
		task.Each(r.task, "repair and scrub", 2, 2, func(tt *task.Task, i int) {
			if i == 0 {
				suite.NoError(r, r.log.Repair(tt, r.log.Corruptions()[0], confirmed))
				return
			}
			for len(r.log.Corruptions()) > 0 {
				tt.Yield()
			}
			for scrub := r.log.NewScrub(0); !scrub.Done(); {
				_, err := scrub.Step(tt, 500)
				suite.NoError(r, err)
			}
		})
		if found := r.log.Corruptions(); len(found) > 0 {
			t.Fatalf("the scrub finds %v", found)
		}
	})
}
