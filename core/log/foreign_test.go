package log_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"

	"pgregory.net/rapid"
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

func TestAGarbledHeaderSparesEarlierBatches(t *testing.T) {
	for _, hasDigests := range []bool{true, false} {
		for _, filler := range []byte{0, 0x5a, 0xff} {
			for _, from := range []int{0, 12, 17, 21} {
				withCorruptible(t, func(r *corruptible) {
					if !hasDigests {
						r.log.DropDigests()
					}
					r.edit(firstSegment, func(b []byte) {
						copy(b[2*len(r.batches[0])+from:], bytes.Repeat([]byte{filler}, batch.HeaderSize))
					})
					r.scrub()
					r.expectOnly(fmt.Sprint(hasDigests, filler, from), 2, 2)
				})
			}
		}
	}
}

func TestTheScrubAddsMissingDigests(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		r.log.DropDigests()
		mustAppend(t, r.log, records(3, 60, 2000), 3)
		r.scrub()
		suite.NoError(r, r.log.CheckDigests(r.task))
	})
}

func TestAForeignCopyRepairsNothing(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		foreign := r.replaceSegment()
		r.scrub()
		err := r.log.Repair(r.task, r.log.Corruptions()[0], foreign)
		if !errors.Is(err, log.ErrDifferentCopy) {
			t.Fatalf("the repair returns %v", err)
		}
	})
}

// twinOf returns a batch that differs from b only in its timestamp and CRC.
func twinOf(b batch.Batch) batch.Batch {
	twin := slices.Clone(b)
	twin.SetMaxTimestamp(b.TimestampType(), b.MaxTimestamp()+1)
	return twin
}

func TestACompactedLogRejectsForeignBatchesButAcceptsADifferentCopy(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, compacted(), func(tt *task.Task, n *node, l *log.Log) {
		r := &corruptible{T: t, task: tt, disk: disk, log: l}
		fillCompacted(t, tt, l, 4)
		suite.NoError(t, l.Checkpoint(tt))
		batches, err := contents(tt, l)
		suite.NoError(t, err)
		batches[0] = twinOf(batches[0])
		r.edit(firstSegment, func(b []byte) { copy(b, batches[0]) })
		_, err = newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
		if !errors.Is(err, log.ErrCorrupt) {
			t.Fatalf("the compaction returns %v", err)
		}
		suite.NoError(t, l.Repair(tt, l.Corruptions()[0], batches[:2]))
	})
	withLog(t, disk.Kill(), compacted(), func(tt *task.Task, _ *node, l *log.Log) {
		(&corruptible{T: t, task: tt, log: l}).scrub()
		suite.NoError(t, l.CheckDigests(tt))
	})
}

// The key map is full before the garbled header, so the pass could rewrite the first segment.
func TestAnUnconfirmedKeyDeletesNoRecord(t *testing.T) {
	disk := disktest.New()
	config := compacted()
	config.SegmentBytes = 12_000
	config.SegmentIndexBytes = 4096
	withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
		n.home.SetSpanBytes(256 << 10)
		precious := keyed(1000, "a=1")
		mustAppend(t, l, precious, 0)
		suite.NoError(t, l.Roll())
		for key := 'b'; key <= 'z'; key++ {
			mustAppend(t, l, keyed(1000, string(key)+"=1"), 0)
		}
		suite.NoError(t, l.Checkpoint(tt))

		foreign := keyed(1000, "a=2")
		foreign.SetBaseOffset(2)
		foreign.SetLeaderEpoch(0)
		r := &corruptible{T: t, task: tt, disk: disk, log: l}
		r.edit("orders-0/00000000000000000001.log", func(b []byte) {
			copy(b[len(foreign):], foreign)
			clear(b[15*len(foreign):][batch.PrefixSize:batch.HeaderSize])
		})
		cleaner := log.NewCleaner(n.home, &counterRandom{},
			log.CleanerConfig{KeyMapBytes: 1 << 20, LoadFactor: 80, ReadBytes: 4096}) // five keys
		_, err := cleaner.Clean(tt, l, l.Dirt(n.clock.wall, l.FlushedEndOffset()), noHold)
		if err == nil {
			t.Error("the compaction succeeds")
		}
		if stored, _ := disk.Bytes(firstSegment); !bytes.Equal(stored, precious) {
			t.Error("the only record of key a is deleted")
		}
	})
}

// Any range of a file is replaced by the same range of a log with equal sizes, offsets and epochs.
// A sequential reader receives no foreign batch, and the right batches repair the log.
//
//soak:random
func TestASequentialReaderReceivesNoForeignBatch(t *testing.T) {
	suite.QuickChecks(t, 50)
	rapid.Check(t, func(rt *rapid.T) {
		sizes := rapid.SliceOfN(rapid.IntRange(0, 3000), 1, 80).Draw(rt, "sizes")
		from := rapid.IntRange(0, 1<<20).Draw(rt, "first foreign byte")
		length := rapid.IntRange(1, 20_000).Draw(rt, "foreign bytes")
		offset := rapid.IntRange(0, len(sizes)-1).Draw(rt, "offset")
		readBefore := rapid.Bool().Draw(rt, "read before")
		var own, foreign []batch.Batch
		disk := disktest.New()
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
			for i, size := range sizes {
				own = append(own, records(1, size, 1000))
				mustAppend(t, l, own[i], 1)
				flush(t, tt, l)
				foreign = append(foreign, twinOf(own[i]))
			}
			suite.NoError(t, n.close(tt, l))
		})
		want := slices.Concat(own...)
		from %= len(want)
		end := min(from+length, len(want))
		var read, repaired []byte
		withLog(t, disk.Kill(), log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
			r := &corruptible{T: t, task: tt, disk: n.disk, log: l}
			if readBefore {
				r.readVerified(kafka.Offset(offset))
			}
			r.edit(firstSegment, func(b []byte) { copy(b[from:end], slices.Concat(foreign...)[from:]) })
			for at := kafka.Offset(0); at < l.LogEndOffset(); {
				found, next := r.readVerified(at)
				if len(found) == 0 {
					break
				}
				read = append(read, found...)
				at = next
			}
			r.scrubAndRepair(own)
			suite.NoError(t, l.CheckDigests(tt))
			repaired = r.edit(firstSegment, nil)
		})
		if !bytes.HasPrefix(want, read) {
			rt.Fatal("the read returns foreign bytes")
		}
		if !bytes.Equal(repaired, want) {
			rt.Fatal("the repaired file differs")
		}
	})
}

// readVerified returns what a follower would receive, which may be nothing, and its next offset.
func (r *corruptible) readVerified(offset kafka.Offset) ([]byte, kafka.Offset) {
	_, err := r.log.Verify(r.task, offset, 5000)
	suite.NoError(r, err)
	upTo := r.log.LogEndOffset()
	for _, c := range r.log.Corruptions() {
		if c.End > offset {
			upTo = min(upTo, c.SuspectFrom)
		}
	}
	found, err := r.log.ReadCold(r.task, offset, upTo, 5000, true)
	suite.NoError(r, err)
	data, err := found.ReadAll(r.task)
	suite.NoError(r, err)
	return data, found.NextOffset
}

// scrubAndRepair repairs the invalid batches, and then the spans that still differ.
func (r *corruptible) scrubAndRepair(own []batch.Batch) {
	for range 2 {
		r.scrub()
		for _, c := range r.log.Corruptions() {
			copies := slices.DeleteFunc(slices.Clone(own), func(b batch.Batch) bool {
				return b.BaseOffset() < c.Offset || b.BaseOffset() >= c.End
			})
			suite.NoError(r, r.log.Repair(r.task, c, copies))
		}
	}
}

func TestASpanThatDiffersIsCorruptAsAWhole(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		size := len(r.batches[0])
		r.edit(firstSegment, func(b []byte) { copy(b[5*size:], twinOf(r.batches[5])) })
		found, _, err := r.log.ReadChecked(r.task, 15, 36, size, true, nil)
		if err != nil || found.NextOffset != 18 {
			t.Errorf("a consumer's read ends at %d: %v", found.NextOffset, err)
		}
		r.scrub()
		_, _, err = r.log.ReadChecked(r.task, 15, 36, size, true, nil)
		if !errors.Is(err, log.ErrCorrupt) {
			t.Errorf("after the scrub, it returns %v", err)
		}
		r.expectOnly("a foreign batch", 0, len(r.batches)-1)
	})
}

// Deleting the records up to a corrupt batch must free the rest of its span, but adopt nothing.
func TestADeletedInvalidBatchHidesNoForeignOne(t *testing.T) {
	const offsetAt, lengthAt, crcAt, recordAt = 7, 11, 18, 75
	for _, at := range []int{offsetAt, lengthAt, crcAt, recordAt} {
		withCorruptible(t, func(r *corruptible) {
			r.flip(2, 8*at)
			r.scrub()
			suite.NoError(t, r.log.DeleteRecords(9))
			r.scrub()
			if all := r.log.Corruptions(); len(all) > 0 {
				t.Errorf("byte %d: the scrub finds %v", at, all)
			}
			if at < crcAt {
				return // the digest cannot be computed
			}
			r.edit(firstSegment, func(b []byte) { copy(b[5*len(r.batches[0]):], twinOf(r.batches[5])) })
			r.scrub()
			if _, err := r.log.Read(15, 36, 1, true); !errors.Is(err, log.ErrCorrupt) {
				t.Errorf("byte %d: a read of the foreign batch returns %v", at, err)
			}
		})
	}
}

// Only a replicated log can expect a prompt repair of the two invalid batches.
func TestBatchesBetweenInvalidOnesAreCorruptWithoutReplicas(t *testing.T) {
	for _, replicated := range []bool{true, false} {
		withCorruptible(t, func(r *corruptible) {
			config := log.DefaultConfig()
			config.Replicated = replicated
			r.log.SetConfig(config)
			r.edit(firstSegment, func(b []byte) { copy(b[5*len(r.batches[0]):], twinOf(r.batches[5])) })
			r.flip(4, 600)
			r.flip(6, 600)
			r.scrub()
			if !replicated {
				r.expectOnly("without replicas", 4, 6)
				return
			}
			if all := r.log.Corruptions(); len(all) != 2 || all[1].SuspectFrom != 0 {
				t.Errorf("the scrub finds %v", all)
			}
			r.scrubAndRepair(r.batches)
			suite.NoError(t, r.log.CheckDigests(r.task))
		})
	}
}

func TestDirectoryWithTheTopicIDOfAnotherLogIsCorrected(t *testing.T) {
	for number := range kafka.Partition(2) {
		correctTopicIDFrom(t, number)
	}
}

// correctTopicIDFrom gives audit-0 the partition.metadata of the only partition of orders.
func correctTopicIDFrom(t *testing.T, number kafka.Partition) {
	disk := disktest.New()
	names := []string{"audit", "orders"}
	ids := []kafka.TopicPartition{{Topic: kafka.TopicID{1, 1, 1, 1}},
		{Topic: kafka.TopicID{2, 2, 2, 2}, Partition: number}}
	withNode(t, disk, func(tt *task.Task, n *node) {
		for i, name := range names {
			l, err := log.Create(tt, n.home, name, ids[i], log.DefaultConfig())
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
	other, _ := disk.Bytes(log.DirName("orders", number) + "/partition.metadata")
	(&filesTest{T: t}).corrupt(disk, "audit-0/partition.metadata",
		corruption{"misdirected", func([]byte) []byte { return other }})
	withNode(t, disk, func(_ *task.Task, n *node) {
		for i, name := range names {
			if l, ok := n.recovered.Find(ids[i]); !ok || l.Dir != log.DirName(name, ids[i].Partition) {
				t.Errorf("%s is recovered as %+v", name, l)
			}
		}
	})
}

// A lost write can expose the partition.metadata of a deleted topic. The batches show whether the
// directory is still the log's.
func TestAnUnknownTopicIDIsCorrectedOnlyIfTheBatchesMatch(t *testing.T) {
	for _, c := range []struct{ synced, own bool }{{true, true}, {false, true}, {true, false}, {}} {
		disk := disktest.New()
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
			first := records(3, 60, 1000)
			mustAppend(t, l, first, 0)
			flush(t, tt, l)
			if c.synced {
				suite.NoError(t, l.Checkpoint(tt))
			}
			mustAppend(t, l, records(3, 60, 1000), 0)
			flush(t, tt, l)
			r := &corruptible{T: t, task: tt, disk: disk}
			r.edit("orders-0/partition.metadata", func(b []byte) {
				copy(b, fmt.Sprint("version: 0\ntopic_id: ", kafka.TopicID{9, 9, 9, 9, 9, 9}))
			})
			if !c.own {
				r.edit(firstSegment, func(b []byte) { copy(b, twinOf(first)) })
			}
		})
		withNode(t, disk.Kill(), func(_ *task.Task, n *node) {
			if _, found := n.recovered.Find(partition(0)); found != c.own {
				t.Errorf("%+v: the log is found: %v", c, found)
			}
		})
	}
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

// The gaps are wide enough for most flips of a low bit to overlap no other batch.
//
//soak:exhaustive
func TestEveryFlippedBaseOffsetBetweenGapsIsRepaired(t *testing.T) {
	withLog(t, disktest.New(), log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		r := &corruptible{T: t, task: tt, disk: n.disk, log: l}
		for _, base := range []kafka.Offset{0, 9, 25, 28, 70, 131} {
			b := records(3, 60, 1000)
			b.SetBaseOffset(base)
			b.SetLeaderEpoch(1)
			err := l.AppendFetched(b)
			suite.NoError(t, err)
			r.batches = append(r.batches, b)
		}
		suite.NoError(t, l.Checkpoint(tt))
		for number := range r.batches {
			for bit := range 64 {
				r.flip(number, bit)
				r.scrubAndRepair(r.batches)
				if !bytes.Equal(r.edit(firstSegment, nil), slices.Concat(r.batches...)) {
					t.Fatalf("batch %d, bit %d is not repaired: %v", number, bit, l.Corruptions())
				}
			}
		}
	})
}

func TestARepairInACompactedLogDoesNotAdoptAForeignBatch(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		config := log.DefaultConfig()
		config.Compact = true
		r.log.SetConfig(config)
		size := len(r.batches[0])
		r.edit(firstSegment, func(b []byte) {
			copy(b[size:], twinOf(r.batches[1]))
			clear(b[3*size:][batch.PrefixSize:batch.HeaderSize])
		})
		r.scrubAndRepair(r.batches)
		if !bytes.Equal(r.edit(firstSegment, nil), slices.Concat(r.batches...)) {
			t.Error("the foreign batch remains")
		}
	})
}
