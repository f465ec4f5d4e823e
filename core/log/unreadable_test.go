package log_test

import (
	"bytes"
	"path"
	"testing"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// An upload does not need the files that can be rebuilt, and the scrub replaces them.
func TestUnreadableFilesCountAsCorrupt(t *testing.T) {
	for _, extension := range []string{".snapshot", ".index", ".timeindex"} {
		withLog(t, disktest.New(), tiered(), func(tt *task.Task, n *node, l *log.Log) {
			suite.NoError(t, appendEpochs(tt, l, 10))
			end := l.ClosedEndAfter(0)
			want, err := l.ProducerSnapshotAt(tt, end)
			suite.NoError(t, err)
			n.disk.Before = func(op disktest.Op) error {
				if op.Kind == "read" && path.Ext(op.Name) == extension {
					return env.ErrIO
				}
				return nil
			}
			got, err := l.ProducerSnapshotAt(tt, end)
			if err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s: the producers are %x, want %x: %v", extension, got, want, err)
			}
			r := &corruptible{T: t, task: tt, log: l}
			if read, _ := r.readVerified(end - 1); len(read) == 0 {
				t.Errorf("%s: the records are unreadable", extension)
			}
			r.scrub()
			if n.home.Rebuilt() == (log.RebuiltFiles{}) {
				t.Errorf("%s: the scrub has rebuilt nothing", extension)
			}
		})
	}
}

func TestAnUnreadableSectorLeavesTheRestOfItsSpanReadable(t *testing.T) {
	withLog(t, disktest.New(), log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		n.home.SetSpanBytes(256 << 10)
		for range 80 {
			mustAppend(t, l, records(1, 3000, 1000), 1)
			flush(t, tt, l)
		}
		suite.NoError(t, l.Checkpoint(tt))
		n.disk.Before = func(op disktest.Op) error {
			if op.Kind == "read" && op.Name == firstSegment && op.Position < 101_000 &&
				op.Position+op.Length > 100_000 {
				return env.ErrIO
			}
			return nil
		}
		if found, _, err := l.ReadChecked(tt, 0, 80, 5000, true, nil); found.Length == 0 {
			t.Errorf("a consumer cannot read the records before the sector: %v", err)
		}
		if read, _ := (&corruptible{T: t, task: tt, log: l}).readVerified(50); len(read) == 0 {
			t.Error("a follower cannot read the records after the sector")
		}
	})
}
