package log_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

const shutdownMarker, savedStates = ".kafka_cleanshutdown", "odradek.log-states"

// stopAndOverwrite shuts down a log with the offsets 0 to 5, and overwrites the start of its file.
func stopAndOverwrite(t *testing.T, foreign []byte) (disk *disktest.Disk, own []batch.Batch) {
	disk = disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		for i := range 6 {
			own = append(own, records(1, 200, 1000))
			mustAppend(t, l, own[i], 1)
		}
		suite.NoError(t, n.close(tt, l))
	})
	disk = disk.Kill()
	corrupted := slices.Concat(own...)
	copy(corrupted, foreign)
	put(t, disk, firstSegment, corrupted)
	return disk, own
}

func TestACorruptShutdownMarkerKeepsTheStates(t *testing.T) {
	for _, marker := range []string{"\x00\x00\x00", "version: 0\n", `{"version":0,"brokerEpoch":7,`,
		`{"version":0,"brokerEpoch":1,"odradekStates":"earlier"}`} {
		disk, own := stopAndOverwrite(t, foreignSegment(3, 50, 512))
		put(t, disk, shutdownMarker, []byte(marker))
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
			suite.NoError(t, l.Failed())
			r := &corruptible{T: t, task: tt, disk: disk, log: l}
			if read, _ := r.readVerified(0); l.LogEndOffset() != 6 || read != nil {
				t.Fatalf("%q: foreign batches are adopted; the log ends at %d", marker, l.LogEndOffset())
			}
			c := l.Corruptions()[0]
			suite.NoError(t, l.Repair(tt, c, own[c.Offset:c.End]))
			if read, _ := r.readVerified(0); !bytes.Equal(read, slices.Concat(own...)) {
				t.Errorf("%q: records are lost", marker)
			}
		})
	}
}

func TestACorruptShutdownMarkerDoesNotUndoKafkasDeletion(t *testing.T) {
	disk, _ := stopAndOverwrite(t, nil)
	put(t, disk, shutdownMarker, make([]byte, 30))
	put(t, disk, "log-start-offset-checkpoint", []byte("0\n1\norders 0 2\n"))
	withLog(t, disk, log.DefaultConfig(), func(_ *task.Task, _ *node, l *log.Log) {
		if l.LogStartOffset() != 2 {
			t.Errorf("the log starts at %d", l.LogStartOffset())
		}
	})
}

func TestForeignOffsetsDoNotMakeAScanTruncate(t *testing.T) {
	for _, c := range []struct {
		evidence string
		foreign  []byte
		removed  []string
	}{
		{"the marker", foreignSegment(3, 50, 4096), []string{savedStates}},
		{"the saved size", foreignSegment(2, 50, 4096), []string{shutdownMarker}},
		{"later batches", foreignSegment(2, 50, 512), []string{savedStates, shutdownMarker}},
	} {
		disk, own := stopAndOverwrite(t, c.foreign)
		for _, name := range c.removed {
			suite.NoError(t, disk.Remove(name))
		}
		withLog(t, disk, log.DefaultConfig(), func(_ *task.Task, _ *node, l *log.Log) {
			left, _ := disk.Bytes(firstSegment)
			if !errors.Is(l.Failed(), log.ErrCorrupt) || len(left) != len(slices.Concat(own...)) {
				t.Errorf("%s: %d bytes are left: %v", c.evidence, len(left), l.Failed())
			}
		})
	}
}
