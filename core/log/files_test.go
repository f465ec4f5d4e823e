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
	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// filesTest is a log with two segments and every kind of file. Its timestamps repeat and decrease,
// and its first segment ends within a transaction.
type filesTest struct {
	*testing.T
	name    string
	task    *task.Task
	node    *node
	log     *log.Log
	batches []batch.Batch
}

const (
	filesBatches, filesRoll = 60, 25
	secondSegment           = "orders-0/00000000000000000025"
)

func filesConfig() log.Config {
	config := log.DefaultConfig()
	config.IndexIntervalBytes, config.FileDeleteDelayMs = 200, 0
	return config
}

func (f *filesTest) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatalf("%s: %v", f.name, err)
	}
}

// run boots a node on a disk and runs body. It returns the disk as after a process kill.
func (f *filesTest) run(disk *disktest.Disk, body func()) *disktest.Disk {
	withLog(f.T, disk, filesConfig(), func(tt *task.Task, n *node, l *log.Log) {
		f.task, f.node, f.log = tt, n, l
		f.must(l.Failed())
		body()
	})
	return disk.Kill()
}

func (f *filesTest) append(count int) {
	for range count {
		i := len(f.batches)
		id, timestamp := transactional+kafka.ProducerID(i%2), kafka.Timestamp(1000+i/4*4-i%2*3)
		built := batch.NewBuilder().Transactional().Producer(id, 0, kafka.NoSequence)
		built.Append(timestamp, nil, []byte("value"))
		b := built.Build()
		if i%12 == 4 || i%6 == 5 {
			b = batch.BuildMarker(batch.Abort, batch.TransactionMarker{}, id, 0, timestamp)
		} else if i%12 == 10 {
			b = batch.BuildMarker(batch.Commit, batch.TransactionMarker{}, id, 0, timestamp)
		}
		b.SetBaseOffset(kafka.Offset(i))
		b.SetLeaderEpoch(kafka.LeaderEpoch(i / 22))
		f.must(f.log.AwaitFlushed(f.task, f.log.LogEndOffset(), kafka.Never))
		f.must(f.log.AppendFetched(b))
		f.batches = append(f.batches, b)
	}
}

func (f *filesTest) fill() {
	f.batches = nil
	f.append(filesRoll)
	f.must(f.log.Roll())
	f.append(filesBatches - filesRoll)
	f.checkpoint()
}

func (f *filesTest) checkpoint() {
	f.must(f.log.Checkpoint(f.task))
	j := f.node.home.Journal
	f.must(j.Await(f.task, j.Appended(), kafka.Never))
}

func (f *filesTest) scrub() {
	for scrub := f.log.NewScrub(0); !scrub.Done(); {
		_, err := scrub.Step(f.task, 500)
		f.must(err)
	}
	f.checkpoint()
}

// check compares every kind of lookup with the batches.
func (f *filesTest) check() {
	l, end := f.log, kafka.Offset(len(f.batches))
	aborted, _ := transactionsOf(f.batches)
	newest := kafka.NoTimestamp
	for i, b := range f.batches {
		at := kafka.Offset(i)
		found, err := l.AbortedTransactions(f.task, nil, at, at+1)
		f.must(err)
		var got []abortedRange
		for _, a := range found {
			got = append(got, abortedRange{a.ProducerID, a.FirstOffset, a.LastOffset})
		}
		want := slices.DeleteFunc(slices.Clone(aborted),
			func(a abortedRange) bool { return a.last < at || a.first > at })
		r, err := l.ReadCold(f.task, at, min(at+9, end), 1<<20, true)
		f.must(err)
		read, err := r.ReadAll(f.task)
		f.must(err)
		byTime, err := l.OffsetForTimestamp(f.task, b.MaxTimestamp(), end)
		f.must(err)
		first := slices.IndexFunc(f.batches,
			func(other batch.Batch) bool { return other.MaxTimestamp() >= b.MaxTimestamp() })
		if !slices.Equal(got, want) || !bytes.Equal(read, slices.Concat(f.batches[i:r.NextOffset]...)) ||
			int(byTime.Offset) != first || l.EpochAt(at) != b.LeaderEpoch() {
			f.Fatalf("%s: offset %d: aborted %v, want %v; read %+v; by timestamp %d, want %d; epoch %d",
				f.name, at, got, want, r, byTime.Offset, first, l.EpochAt(at))
		}
		newest = max(newest, b.MaxTimestamp())
	}
	if found, err := l.OffsetOfMaxTimestamp(f.task, end); err != nil || found.Timestamp != newest {
		f.Fatalf("%s: the newest timestamp is %d, want %d: %v", f.name, found.Timestamp, newest, err)
	}
}

// corruption is a way to corrupt a file. A nil result deletes it.
type corruption struct {
	name   string
	change func([]byte) []byte
}

// corruptions returns a deletion, two truncations and a bit flip in every step-th byte.
func corruptions(size, step int) []corruption {
	all := []corruption{{"missing", func([]byte) []byte { return nil }},
		{"empty", func(b []byte) []byte { return b[:0] }},
		{"halved", func(b []byte) []byte { return b[:len(b)/2] }}}
	for at := 0; at < size; at += step {
		all = append(all, corruption{fmt.Sprint("byte ", at), func(b []byte) []byte {
			b[at%len(b)] ^= 1 << (at % 3)
			return b
		}})
	}
	return all
}

// corrupt damages a file, and returns its previous contents.
func (f *filesTest) corrupt(disk *disktest.Disk, name string, h corruption) []byte {
	good, err := disk.Bytes(name)
	f.must(err)
	if bad := h.change(bytes.Clone(good)); bad == nil {
		f.must(disk.Remove(name))
	} else {
		file, err := disk.Open(name)
		f.must(err)
		f.must(errors.Join(file.WriteAt(bad, 0), file.Truncate(int64(len(bad))), file.Close()))
	}
	return bytes.Clone(good)
}

func eachCorruption(t *testing.T, body func(f *filesTest, file string, h corruption)) {
	for _, file := range []string{secondSegment + ".txnindex", secondSegment + ".index",
		secondSegment + ".timeindex", secondSegment + ".snapshot", "orders-0/partition.metadata",
		"orders-0/leader-epoch-checkpoint"} {
		for _, h := range suite.Sample(corruptions(72, 5), 2) {
			body(&filesTest{T: t, name: file + ", " + h.name}, file, h)
		}
	}
}

func TestCorruptFilesAreIgnoredAndRebuilt(t *testing.T) {
	for _, when := range []string{"running", "crashed", "stopped", "without a journal"} {
		eachCorruption(t, func(f *filesTest, file string, h corruption) {
			if when == "without a journal" && strings.HasSuffix(file, ".metadata") {
				return // see TestTopicIDIsCorrectedFromTheMetadata
			}
			f.name += ", " + when
			var good []byte
			verify := func() {
				f.check()
				f.scrub()
				before := f.node.home.Rebuilt()
				if f.scrub(); f.node.home.Rebuilt() != before {
					t.Fatalf("%s: a second scrub rebuilds files", f.name)
				}
				now, _ := f.node.disk.Bytes(file)
				respaced := when != "running" && strings.HasSuffix(file, "index") &&
					!strings.HasSuffix(file, ".txnindex")
				optional := h.name == "missing" && strings.HasSuffix(file, ".snapshot")
				if !bytes.Equal(now, good) && !respaced && !optional {
					t.Fatalf("%s: the file has %q, want %q", f.name, now, good)
				}
				f.check()
			}
			disk := f.run(disktest.New(), func() {
				if f.fill(); when == "running" {
					f.check()
					f.log.CloseIdleFiles()
					good = f.corrupt(f.node.disk, file, h)
					verify()
				} else if when != "crashed" {
					f.must(f.node.close(f.task, f.log))
				}
			})
			if when == "without a journal" {
				removeJournal(t, disk)
			}
			if when != "running" {
				good = f.corrupt(disk, file, h)
			}
			f.run(disk, verify)
		})
	}
}

func TestTruncationAndAppendsSurviveCorruptFiles(t *testing.T) {
	eachCorruption(t, func(f *filesTest, file string, h corruption) {
		f.run(f.run(disktest.New(), func() {
			f.fill()
			f.log.CloseIdleFiles()
			f.corrupt(f.node.disk, file, h)
			f.must(f.log.Truncate(f.task, 51))
			f.batches = f.batches[:51]
			f.append(4)
			f.checkpoint()
			f.check()
		}), f.check)
	})
}

func TestMoveDoesNotHideCorruptFiles(t *testing.T) {
	eachCorruption(t, func(f *filesTest, file string, h corruption) {
		target := disktest.New()
		f.run(disktest.New(), func() {
			f.fill()
			f.corrupt(f.node.disk, file, h)
			var err error
			f.node, err = boot(f.task, target, smallJournal())
			f.must(err)
			move, err := f.log.NewMove(f.node.home)
			f.must(err)
			f.must(move.Copy(f.task, 700, func(int64) error { return nil }))
			f.must(move.Switch(f.task))
			move.End(f.task)
		})
		f.run(target.Kill(), f.check)
	})
}

func TestCompactionDoesNotTrustACorruptTransactionIndex(t *testing.T) {
	var want []batch.Batch
	for _, h := range slices.Insert(corruptions(34, 1), 0,
		corruption{"intact", slices.Clone[[]byte]}) {
		f := &filesTest{T: t, name: h.name}
		withLog(t, disktest.New(), compacted(), func(tt *task.Task, n *node, l *log.Log) {
			f.task, f.node, f.log = tt, n, l
			for i, kind := range []batch.ControlType{batch.Commit, batch.Abort} {
				built := batch.NewBuilder().Transactional().Producer(transactional, 0, kafka.Sequence(i))
				built.Append(1000, []byte("key"), []byte{byte(i)})
				mustAppend(t, l, built.Build(), 0)
				mustAppend(t, l, batch.BuildMarker(kind, batch.TransactionMarker{}, transactional, 0, 1000), 0)
			}
			f.must(l.Roll())
			f.checkpoint()
			f.corrupt(n.disk, "orders-0/00000000000000000000.txnindex", h)
			_, err := newCleaner(n).Clean(tt, l, l.Dirt(n.clock.wall, l.LogEndOffset()), noHold)
			f.must(err)
			got, err := contents(tt, l)
			if f.must(err); want == nil {
				want = got
			} else if !bytes.Equal(slices.Concat(got...), slices.Concat(want...)) {
				t.Errorf("%s: compaction kept other records", h.name)
			}
		})
	}
}

// An index of several blocks is checked block by block, also after appends and truncations.
func TestLongTransactionIndex(t *testing.T) {
	f := &filesTest{T: t}
	f.run(f.run(disktest.New(), func() {
		f.fill()
		f.append(1100)
		f.must(f.log.Truncate(f.task, 1100))
		f.batches = f.batches[:1100]
		f.append(20)
		f.checkpoint()
		if f.check(); f.node.home.Rebuilt() != (log.RebuiltFiles{}) {
			t.Errorf("rebuilt intact files: %+v", f.node.home.Rebuilt())
		}
	}), func() {
		f.check()
		f.corrupt(f.node.disk, secondSegment+".txnindex", corruptions(5000, 4089)[4])
		if f.check(); f.node.home.Rebuilt() != (log.RebuiltFiles{TransactionIndexes: 1}) {
			t.Errorf("rebuilt %+v", f.node.home.Rebuilt())
		}
	})
}

// A State from an older release has no checksums for the transaction indexes, so each index is
// rebuilt before its first use.
func TestTransactionIndexWithoutChecksumIsRebuiltBeforeUse(t *testing.T) {
	f := &filesTest{T: t}
	disk := f.run(disktest.New(), func() {
		f.fill()
		f.log.DropChecksums()
		f.must(f.node.close(f.task, f.log))
	})
	f.corrupt(disk, secondSegment+".txnindex", corruptions(10, 9)[4])
	f.run(disk, func() {
		if _, err := f.log.AbortedTransactions(nil, nil, 30, 31); !errors.Is(err, env.ErrCold) {
			t.Errorf("a lookup that cannot wait returns %v", err)
		}
		done := false
		f.task.Loop().Spawn("read", func(t *task.Task) {
			_, err := f.log.AbortedTransactions(t, nil, 30, 31)
			f.must(err)
			done = true
		})
		for !done { // the rebuild must not miss these appends
			f.append(3)
		}
		f.check()
	})
}

func TestTopicIDIsCorrectedFromTheMetadata(t *testing.T) {
	f, id := &filesTest{T: t}, partition(0)
	for _, h := range corruptions(43, 1)[3:] {
		f.name = h.name
		disk := f.run(disktest.New(), func() {
			f.fill()
			f.must(f.node.close(f.task, f.log))
		})
		removeJournal(t, disk)
		f.corrupt(disk, "orders-0/partition.metadata", h)
		withNode(t, disk, func(tt *task.Task, n *node) {
			for _, current := range []kafka.TopicID{{1, 2, 3, 4}, id.Topic} {
				f.must(n.recovered.CorrectTopicIDs(tt, disk, func(string) kafka.TopicID { return current }))
			}
			_, err := n.openOne(tt, 0, filesConfig())
			f.must(err)
		})
		f.run(disk.Kill(), f.check)
	}
}

func TestScrubHandlesCorruptJournalFiles(t *testing.T) {
	for _, file := range []string{"base", "base.copy", "0-1", "0-2"} {
		for _, h := range corruptions(3*env.BlockSize, env.BlockSize+40) {
			if file == "0-1" && (h.name == "empty" || h.name == "halved") {
				continue // the test disk cannot commit beyond the end of a file
			}
			f := &filesTest{T: t, name: file + ", " + h.name}
			disk := f.run(disktest.New(), func() { f.append(1); f.checkpoint() })
			f.run(f.run(disk, func() {
				j := f.node.home.Journal
				scrub := func() (corrupt []string) {
					_, name, err := j.ScrubBase(f.task)
					f.must(err)
					corrupt, err = j.Scrub(f.task, func(int64) bool { return true })
					f.must(err)
					f.task.Sleep(time.Second)
					return slices.DeleteFunc(append(corrupt, name), func(s string) bool { return s == "" })
				}
				f.append(5)
				before := scrub()
				f.corrupt(f.node.disk, "journal/"+file, h)
				found, unused := scrub(), file == "0-2" && strings.HasPrefix(h.name, "byte")
				if after := scrub(); len(before)+len(after) > 0 || len(found) != 1 && !unused {
					t.Fatalf("%s: the scrubs found %v, %v and %v", f.name, before, found, after)
				}
				f.append(40)
				f.must(f.log.AwaitFlushed(f.task, f.log.LogEndOffset(), kafka.Never))
				f.corrupt(f.node.disk, "journal/base", h) // recovery must fall back to journal/base.copy
			}), f.check)
		}
	}
}
