package log_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// corruptible is a replicated log of 12 batches of 3 records, in leader epochs 1 to 3.
type corruptible struct {
	*testing.T
	task    *task.Task
	disk    *disktest.Disk
	log     *log.Log
	batches []batch.Batch
}

func withCorruptible(t *testing.T, body func(r *corruptible)) {
	config := log.DefaultConfig()
	config.Replicated, config.IndexIntervalBytes = true, 300
	withLog(t, disktest.New(), config, func(tt *task.Task, n *node, l *log.Log) {
		r := &corruptible{T: t, task: tt, disk: n.disk, log: l}
		for i := range 12 {
			r.batches = append(r.batches, records(3, 60, kafka.Timestamp(1000+10*i)))
			mustAppend(t, l, r.batches[i], kafka.LeaderEpoch(1+i/4))
		}
		suite.NoError(r, l.Checkpoint(tt))
		body(r)
	})
}

// edit changes a file in place, and returns its new content.
func (r *corruptible) edit(name string, change func([]byte)) []byte {
	file, err := r.disk.Open(name)
	suite.NoError(r, err)
	defer file.Close()
	content := make([]byte, file.Size())
	_, err = file.ReadAt(r.task, content, 0)
	suite.NoError(r, err)
	if change != nil {
		change(content)
		suite.NoError(r, file.WriteAt(content, 0))
	}
	return content
}

func (r *corruptible) flip(number, bit int) {
	r.edit(firstSegment, func(b []byte) { b[number*len(r.batches[0])+bit/8] ^= 1 << (bit % 8) })
}

func (r *corruptible) scrub() (indexes []string) {
	for scrub := r.log.NewScrub(0); !scrub.Done(); {
		done, err := scrub.Step(r.task, 500)
		suite.NoError(r, err)
		indexes = append(indexes, done.Indexes...)
	}
	return indexes
}

// expectOnly expects that exactly the batches from first to last are corrupt and unreadable, and
// that a copy of them repairs the log.
func (r *corruptible) expectOnly(what string, first, last int) {
	all := r.log.Corruptions()
	if len(all) != 1 || int(all[0].Offset) != 3*first || int(all[0].End) != 3*last+3 {
		r.Fatalf("%s: found %v", what, all)
	}
	for i := range r.batches {
		got, err := r.log.ReadCold(r.task, kafka.Offset(3*i), 36, 1<<20, true)
		if i < first && got.NextOffset != all[0].Offset || i > last && got.NextOffset != 36 ||
			errors.Is(err, log.ErrCorrupt) != (first <= i && i <= last) {
			r.Fatalf("%s: batch %d reads up to %d: %v", what, i, got.NextOffset, err)
		}
	}
	suite.NoError(r, r.log.Repair(r.task, all[0], r.batches[first:last+1]))
	if !bytes.Equal(r.edit(firstSegment, nil), slices.Concat(r.batches...)) {
		r.Fatalf("%s: the repaired file differs", what)
	}
}

func TestEveryFlippedBitIsLocatedAndRepaired(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		for _, number := range []int{0, 5, 6, 11} {
			for bit := range 8 * (batch.HeaderSize + 2) {
				what := fmt.Sprintf("batch %d, bit %d", number, bit)
				r.flip(number, bit)
				r.scrub()
				r.expectOnly("scrub: "+what, number, number)
				r.flip(number, bit)
				_, err := r.log.Verify(r.task, kafka.Offset(3*number+2), 1)
				suite.NoError(r, err)
				r.expectOnly("read: "+what, number, number)
			}
		}
	})
}

func TestZeroedRangeEndsAtAnIndexEntry(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		size := len(r.batches[0])
		r.edit(firstSegment, func(b []byte) { clear(b[size+70 : 4*size+30]) })
		r.scrub()
		r.expectOnly("zeros", 1, 5)
	})
}

func TestRepairRejectsOtherBatches(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		r.flip(5, 600)
		r.scrub()
		diverged, corrupt := slices.Clone(r.batches[5]), slices.Clone(r.batches[5])
		diverged.SetLeaderEpoch(3)
		corrupt[80]++
		for i, copies := range [][]batch.Batch{nil, {r.batches[4]}, {r.batches[6]}, {diverged},
			{corrupt}} {
			err := r.log.Repair(r.task, r.log.Corruptions()[0], copies)
			if !errors.Is(err, log.ErrDifferentCopy) {
				t.Errorf("copy %d: %v", i, err)
			}
		}
	})
}

func TestTruncationSurvivesCorruption(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		r.flip(5, 8*16)
		if err := r.log.Truncate(r.task, 30); !errors.Is(err, log.ErrCorrupt) ||
			r.log.Failed() != nil || r.log.LogEndOffset() != 36 {
			t.Fatalf("after the corrupt batch: %v, failed: %v", err, r.log.Failed())
		}
		r.scrub()
		suite.NoError(r, r.log.Truncate(r.task, 15))
		r.flip(0, 8*16)
		suite.NoError(r, r.log.DeleteRecords(3))
		r.scrub()
		suite.NoError(r, r.log.Truncate(r.task, 9))
		if left, err := contents(r.task, r.log); len(left) != 2 || len(r.log.Corruptions()) > 0 {
			t.Errorf("%d batches, %v, %v", len(left), err, r.log.Corruptions())
		}
	})
}

// Replaying a truncation rereads the segment's batch headers. A corrupt header must leave the log
// online and repairable.
func TestTruncationReplaySurvivesCorruption(t *testing.T) {
	const offsetAt, lengthAt, magicAt = 0, 8, 16
	for _, number := range []int{0, 5} {
		for _, at := range []int{offsetAt, lengthAt, magicAt} {
			var crashed *corruptible
			withCorruptible(t, func(r *corruptible) {
				suite.NoError(r, r.log.Truncate(r.task, 21))
				r.flip(number, 8*at)
				crashed = &corruptible{T: t, disk: r.disk.Kill(), batches: r.batches[:7]}
			})
			config := log.DefaultConfig()
			config.Replicated = true
			withLog(t, crashed.disk, config, func(tt *task.Task, _ *node, l *log.Log) {
				r := crashed
				r.task, r.log = tt, l
				suite.NoError(r, l.Failed())
				r.scrub()
				all := l.Corruptions()
				if l.LogEndOffset() != 21 || len(all) != 1 {
					t.Fatalf("batch %d, byte %d: ends at %d, with %v", number, at, l.LogEndOffset(), all)
				}
				suite.NoError(r, l.Repair(tt, all[0], r.batches[number:number+1]))
			})
		}
	}
}

// Replaying a truncation takes the maximum timestamp from headers, without checking their CRCs.
func TestARepairCorrectsTheMaximumTimestamp(t *testing.T) {
	const maxTimestampAt = 35
	for name, bit := range map[string]int{
		"too high": 8 * (maxTimestampAt + 4),
		"too low":  8*(maxTimestampAt+6) + 2,
	} {
		var r *corruptible
		withCorruptible(t, func(before *corruptible) {
			suite.NoError(t, before.log.Truncate(before.task, 24))
			before.flip(7, bit)
			r = &corruptible{T: t, disk: before.disk.Kill(), batches: before.batches[:8]}
		})
		withLog(t, r.disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
			r.task, r.log = tt, l
			want := r.batches[7].MaxTimestamp()
			if l.MaxTimestamp() == want {
				t.Fatalf("%s: the replay has not used the corrupt header", name)
			}
			r.scrub()
			suite.NoError(t, l.Repair(tt, l.Corruptions()[0], r.batches[7:]))
			tt.Sleep(time.Second)
			if got := l.MaxTimestamp(); got != want {
				t.Errorf("%s: the maximum timestamp is %d, want %d", name, got, want)
			}
			if rebuilt := r.scrub(); len(rebuilt) > 0 || len(l.Corruptions()) > 0 {
				t.Errorf("%s: the scrub rebuilds %q and finds %v", name, rebuilt, l.Corruptions())
			}
		})
	}
}

func TestScrubCorrectsIndexes(t *testing.T) {
	for suffix, size := range map[string]int{".index": 8, ".timeindex": 12} {
		withCorruptible(t, func(r *corruptible) {
			name := strings.TrimSuffix(firstSegment, ".log") + suffix
			good := r.edit(name, nil)
			for at := range good {
				r.edit(name, func(b []byte) { b[at] ^= 0x40 })
				if got := r.scrub(); !slices.Equal(got, []string{name}) ||
					!bytes.Equal(r.edit(name, nil), good) || len(r.log.Corruptions()) > 0 {
					t.Fatalf("byte %d of %s: corrected %v", at, name, got)
				}
			}
			if got := r.scrub(); len(got) > 0 || len(good) < 3*size {
				t.Errorf("an intact index of %d bytes: corrected %v", len(good), got)
			}
		})
	}
}
