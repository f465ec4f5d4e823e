package log_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/log/internal/producer"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

const snapshotFile = "orders-0/00000000000000000002.snapshot"

// snapshotTest is a log whose first two batches are followed by snapshotFile.
type snapshotTest struct {
	filesTest
	config log.Config
	// want has the producers at offset 2.
	want []log.ProducerSnapshot
}

func eachPolicy(t *testing.T, name string, body func(*snapshotTest)) {
	for _, policy := range []log.FlushPolicy{log.Durable, log.Background} {
		s := &snapshotTest{config: filesConfig()}
		s.T = t
		s.name = fmt.Sprintf("%s, policy %v", name, policy)
		s.config.FlushPolicy = policy
		s.config.Compact = true
		body(s)
	}
}

// run runs body on a new node, and returns the log's disk as after a process kill.
func (s *snapshotTest) run(disk *disktest.Disk, body func()) *disktest.Disk {
	withLog(s.T, disk, s.config, func(t *task.Task, n *node, l *log.Log) {
		s.task, s.node, s.log = t, n, l
		body()
	})
	return s.node.disk.Kill()
}

func (s *snapshotTest) send(b *batch.Builder) {
	b.Append(s.node.clock.wall, fmt.Append(nil, s.log.LogEndOffset()), []byte("value"))
	mustAppend(s.T, s.log, b.Build(), 0)
}

// begin appends an idempotent batch, and opens a transaction.
func (s *snapshotTest) begin() {
	s.send(batch.NewBuilder().Producer(1, 0, 0))
	s.send(batch.NewBuilder().Transactional().Producer(2, 0, 0))
	s.want = s.log.Producers()
}

// commit ends the transaction with a new epoch, so that the current state has no trace of it.
func (s *snapshotTest) commit() {
	marker := batch.BuildMarker(batch.Commit, batch.TransactionMarker{}, 2, 1, s.node.clock.wall)
	mustAppend(s.T, s.log, marker, 0)
}

func (s *snapshotTest) fill() {
	s.begin()
	s.must(s.log.Roll())
	s.commit()
}

func (s *snapshotTest) stop() { s.must(s.node.close(s.task, s.log)) }

// misdirect replaces the snapshot by that of a log without producers.
func (s *snapshotTest) misdirect() (good []byte) {
	empty := func([]byte) []byte { return new(producer.Table).EncodeSnapshot(s.task) }
	return s.corrupt(s.node.disk, snapshotFile, corruption{change: empty})
}

func (s *snapshotTest) checkTruncation() {
	s.must(s.log.Truncate(s.task, 2))
	if got := s.log.Producers(); !slices.Equal(got, s.want) {
		s.Errorf("%s: the producers are %+v, want %+v", s.name, got, s.want)
	}
}

func (s *snapshotTest) checkScrub(good []byte, corrupt int64) {
	s.scrub()
	s.scrub()
	if !bytes.Equal(suite.Must(s.node.disk.Bytes(snapshotFile)), good) {
		s.Errorf("%s: the scrub leaves a wrong snapshot", s.name)
	}
	if got := s.node.home.Rebuilt().Snapshots; got != corrupt {
		s.Errorf("%s: %d snapshots count as corrupt, want %d", s.name, got, corrupt)
	}
}

// crashBeforeState returns a disk on which the snapshot is written, but not the State after it.
func (s *snapshotTest) crashBeforeState(disk *disktest.Disk, body func()) *disktest.Disk {
	return s.run(disk, func() {
		s.log.BlockCheckpoints(s.task)
		body()
		s.must(s.log.SyncFiles(s.task))
		j := s.node.home.Journal
		s.must(j.Await(s.task, j.Appended(), kafka.Never))
	})
}

func TestWrongSnapshotIsSkippedAndRebuilt(t *testing.T) {
	for name, history := range map[string]func(*snapshotTest){
		"stopped": (*snapshotTest).stop,
		"crashed": func(s *snapshotTest) {
			s.checkpoint()
			s.send(batch.NewBuilder())
			s.must(s.log.AwaitFlushed(s.task, 4, kafka.Never))
		},
		"compacted": func(s *snapshotTest) {
			s.must(s.log.Roll())
			s.checkpoint()
			s.config.SegmentBytes = 160 // too small to merge the segments
			s.log.SetConfig(s.config)
			suite.Must(newCleaner(s.node).Clean(s.task, s.log, s.log.Dirt(s.node.clock.wall, 3), noHold))
		},
		"moved": func(s *snapshotTest) {
			s.node = suite.Must(boot(s.task, disktest.New(), smallJournal()))
			move := suite.Must(s.log.NewMove(s.node.home))
			s.must(move.Copy(s.task, 700, func(int64) error { return nil }))
			s.must(move.Switch(s.task))
			move.End(s.task)
		},
	} {
		eachPolicy(t, name, func(s *snapshotTest) {
			disk := s.run(disktest.New(), func() {
				s.fill()
				history(s)
			})
			s.run(disk, func() {
				good := s.misdirect()
				if !bytes.Equal(suite.Must(s.log.ProducerSnapshotAt(s.task, 2)), good) {
					t.Errorf("%s: a wrong snapshot is uploaded", s.name)
				}
				s.checkScrub(good, 1)
				s.misdirect()
				s.checkTruncation()
			})
		})
	}
}

func TestWrongSnapshotOfAShutdown(t *testing.T) {
	eachPolicy(t, "shutdown", func(s *snapshotTest) {
		disk := s.run(disktest.New(), func() {
			s.begin()
			s.stop()
		})
		s.run(disk, func() {
			s.commit()
			s.misdirect()
			s.checkTruncation()
		})
	})
}

func TestScrubRecordsAnAdoptedSnapshot(t *testing.T) {
	eachPolicy(t, "adopted", func(s *snapshotTest) {
		disk := s.run(disktest.New(), func() {
			s.fill()
			s.stop()
		})
		removeJournal(t, disk)
		s.run(s.run(disk, s.scrub), func() { s.checkScrub(s.misdirect(), 1) })
	})
}

func TestUnrecordedSnapshot(t *testing.T) {
	eachPolicy(t, "wrong", func(s *snapshotTest) {
		s.run(s.crashBeforeState(disktest.New(), s.fill), func() {
			good := s.misdirect()
			s.checkTruncation()
			s.checkScrub(good, 0)
		})
	})
	eachPolicy(t, "irreplaceable", func(s *snapshotTest) {
		s.run(s.crashBeforeState(disktest.New(), s.fill), func() {
			s.must(s.log.DeleteRecordsAndWait(s.task, 2))
			s.scrub()
			s.checkTruncation()
		})
	})
}

func TestWrongSnapshotAfterDeletedSegments(t *testing.T) {
	eachPolicy(t, "deleted", func(s *snapshotTest) {
		s.run(disktest.New(), func() {
			s.begin()
			s.must(s.log.Roll())
			s.send(batch.NewBuilder().Producer(1, 0, 1))
			s.checkpoint()
			s.must(s.log.DeleteRecordsAndWait(s.task, 2))
			s.checkScrub(s.misdirect(), 1)
			s.misdirect()
			s.checkTruncation()
		})
	})
}

// If a shutdown changed the file, a crash before its State would make the file look corrupt.
func TestShutdownKeepsARecordedSnapshot(t *testing.T) {
	eachPolicy(t, "shutdown", func(s *snapshotTest) {
		s.run(disktest.New(), func() {
			s.fill()
			s.must(s.log.Roll())
			s.checkTruncation()
			recorded := bytes.Clone(suite.Must(s.node.disk.Bytes(snapshotFile)))
			suite.Must(s.log.RetentionStep(s.node.clock.wall+2*day, 0)) // producer 1 expires
			s.stop()
			if !bytes.Equal(suite.Must(s.node.disk.Bytes(snapshotFile)), recorded) {
				t.Errorf("%s: the snapshot has changed", s.name)
			}
		})
	})
}
