package log_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// copyOver returns the result of copying a directory over another, without deleting anything.
func copyOver(t *testing.T, from, to *disktest.Disk) *disktest.Disk {
	mix := to.Kill()
	for _, e := range suite.Must(from.List("")) {
		if !e.Dir {
			put(t, mix, e.Name, suite.Must(from.Bytes(e.Name)))
			continue
		}
		if err := mix.MakeDir(e.Name); err != nil && !errors.Is(err, env.ErrExist) {
			t.Fatal(err)
		}
		files := map[string][]byte{}
		saveFiles(t, from, e.Name, files)
		for _, name := range slices.Sorted(maps.Keys(files)) {
			put(t, mix, name, files[name])
		}
	}
	return mix
}

// The first pass of a copy may come at any step of a compaction or a deletion. It leaves segments
// that the source has since removed or replaced, and half-written ones.
func TestCopyDuringCompactionAndDeletion(t *testing.T) {
	suite.LongOnly(t)
	disk := disktest.New()
	var firstPasses []*disktest.Disk
	var killed *disktest.Disk
	var want string
	withLog(t, disk, compacted(), func(tt *task.Task, n *node, l *log.Log) {
		for i, key := range strings.Fields("a b c d e f g h a i j k l e m n o p") {
			mustAppend(t, l, keyed(kafka.Timestamp(i), key+"=1", "z=2"), 0)
		}
		suite.NoError(t, l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never))
		suite.NoError(t, l.Checkpoint(tt))
		disk.Before = func(disktest.Op) error {
			firstPasses = append(firstPasses, disk.Kill())
			return nil
		}
		suite.NoError(t, l.DeleteRecordsAndWait(tt, 4))
		mustClean(t, tt, n, l)
		disk.Before = nil
		want = dump(t, tt, l)
		killed = disk.Kill()
		suite.NoError(t, n.close(tt, l))
	})
	for step, first := range firstPasses {
		for _, last := range []*disktest.Disk{killed, disk} {
			withLog(t, copyOver(t, last, first), compacted(), func(tt *task.Task, _ *node, l *log.Log) {
				if got := dump(t, tt, l); got != want {
					t.Errorf("first pass at step %d: the log has %s, want %s", step, got, want)
				}
			})
		}
	}

	// In the other direction, an uncompacted segment must not be truncated to its compacted size.
	for step, first := range firstPasses {
		mix := copyOver(t, first, disk)
		before := map[string][]byte{}
		saveFiles(t, mix, "orders-0", before)
		_ = recoverOnly(mix) // the mix may be unusable
		for name, bytes := range before {
			after, err := mix.Bytes(name)
			if err == nil && strings.HasSuffix(name, ".log") && len(after) < len(bytes) {
				t.Errorf("last pass from step %d: %s was truncated", step, name)
			}
		}
	}
}

// killAtEachStep starts a node, and returns what a kill at each step of its startup would leave.
func killAtEachStep(t *testing.T, disk *disktest.Disk) (killed []*disktest.Disk) {
	disk.Before = func(disktest.Op) error {
		killed = append(killed, disk.Kill())
		return nil
	}
	withNode(t, disk, func(*task.Task, *node) {})
	disk.Before = nil
	return append(killed, disk.Kill())
}

func TestKillsDuringTheStartupsOfACopy(t *testing.T) {
	source := disktest.New()
	var trial *disktest.Disk
	var want string
	withLog(t, source, compacted(), func(tt *task.Task, n *node, l *log.Log) {
		for i, key := range strings.Fields("a b c d e f g h a i j k l e m n o p") {
			mustAppend(t, l, keyed(kafka.Timestamp(i), key+"=1", "z=2"), 0)
			suite.NoError(t, l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never))
			if key == "b" {
				trial = source.Kill()
			}
		}
		suite.NoError(t, l.Checkpoint(tt))
		mustClean(t, tt, n, l)
		want = dump(t, tt, l)
		suite.NoError(t, n.close(tt, l))
	})
	expectAll := func(what string, step int, disk *disktest.Disk) {
		withLog(t, disk, compacted(), func(tt *task.Task, _ *node, l *log.Log) {
			if got := dump(t, tt, l); got != want {
				t.Errorf("%s killed at step %d: the log has %s, want %s", what, step, got, want)
			}
		})
	}
	for step, killed := range killAtEachStep(t, trial) {
		expectAll("the trial", step, copyOver(t, source, killed))
	}
	killAtEachStep(t, trial) // the trial's run number is now above the source's next one
	for step, killed := range killAtEachStep(t, copyOver(t, source, trial)) {
		expectAll("the final copy", step, killed)
	}
}

// A migration is rehearsed on a copy of Kafka's directory, and the final copy goes over that one.
func TestKafkasCopyOverAKilledTrialIsRejected(t *testing.T) {
	kafkaWith := func(batches int) *disktest.Disk {
		disk := disktest.New()
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
			for range batches {
				mustAppend(t, l, records(1, 200, 1000), 1)
			}
			suite.NoError(t, n.close(tt, l))
		})
		suite.NoError(t, disk.Remove(savedStates))
		put(t, disk, shutdownMarker, []byte(`{"version":0,"brokerEpoch":99}`))
		return disk
	}
	trial := kafkaWith(1)
	withLog(t, trial, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
		mustAppend(t, l, records(1, 50, 1000), 2)
		suite.NoError(t, l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never))
	})
	final := kafkaWith(5)
	mix := copyOver(t, final, trial)
	if err := recoverOnly(mix); !errors.Is(err, log.ErrForeign) {
		t.Errorf("recovery returns %v", err)
	}
	if !slices.Equal(suite.Must(mix.Bytes(firstSegment)), suite.Must(final.Bytes(firstSegment))) {
		t.Error("Kafka's segment has changed")
	}
	for _, killed := range killAtEachStep(t, final) {
		suite.NoError(t, recoverOnly(killed))
	}
}

// A restore with `rm -r DIR/*` keeps the marker of the last shutdown, which is a hidden file.
func TestALaterShutdownMarkerDoesNotChangeABackup(t *testing.T) {
	disk := disktest.New()
	stopWithStart := func(start kafka.Offset) {
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
			mustAppend(t, l, records(5, 200, 1000), 1)
			suite.NoError(t, l.DeleteRecordsAndWait(tt, start))
			suite.NoError(t, n.close(tt, l))
		})
	}
	stopWithStart(2)
	backup := disk.Kill()
	stopWithStart(3) // the checkpoint differs by one bit
	put(t, backup, shutdownMarker, suite.Must(disk.Bytes(shutdownMarker)))
	withLog(t, backup, log.DefaultConfig(), func(_ *task.Task, n *node, l *log.Log) {
		warnings := slices.Concat(n.recovered.Corrected, n.recovered.Ignored)
		if l.LogStartOffset() != 2 || len(warnings) > 0 {
			t.Errorf("the log starts at %d, with warnings about %v", l.LogStartOffset(), warnings)
		}
	})
}

// A misdirected write or stale blocks can put the start of another log where the first batch of an
// empty one was being written. An outdated journal must still not truncate the log's own batches.
func TestAnEmptyLogKeepsOnlyASegmentThatEndsWithABatch(t *testing.T) {
	other := disktest.New()
	withLog(t, other, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		for range 3 {
			mustAppend(t, l, records(1, 200, 1000), 1)
		}
		suite.NoError(t, n.close(tt, l))
	})
	batches := suite.Must(other.Bytes(firstSegment))
	for _, c := range []struct {
		size int
		end  kafka.Offset
	}{{len(batches), 3}, {len(batches) - 100, 0}} {
		disk := disktest.New()
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
			suite.NoError(t, n.close(tt, l))
		})
		withLog(t, disk, log.DefaultConfig(), func(*task.Task, *node, *log.Log) {})
		killed := disk.Kill()
		put(t, killed, firstSegment, batches[:c.size])
		withLog(t, killed, log.DefaultConfig(), func(_ *task.Task, _ *node, l *log.Log) {
			if l.LogEndOffset() != c.end {
				t.Errorf("a segment of %d bytes ends at %d, want %d", c.size, l.LogEndOffset(), c.end)
			}
		})
	}
}
