package log_test

import (
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

func TestShutdownIsCleanAfterATransientError(t *testing.T) {
	for name, failure := range map[string]error{
		".snapshot": env.ErrHung, "leader-epoch": env.ErrNoDescriptors,
	} {
		disk := disktest.New()
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
			mustAppend(t, l, records(1, 100, n.clock.wall), 0)
			disk.Before = func(op disktest.Op) error {
				if op.Kind != "create" || !strings.Contains(op.Name, name) {
					return nil
				}
				disk.Before = nil
				return failure
			}
			if err := n.close(tt, l); err != nil || disk.Before != nil {
				t.Errorf("%s: error %v, injected: %v", name, err, disk.Before == nil)
			}
		})
	}
}

func TestFlushedRecordsAfterALongGapSurviveAKill(t *testing.T) {
	const far = 1 << 32
	config := log.DefaultConfig()
	config.FlushPolicy = log.Background
	disk := disktest.New()
	withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, records(1, 100, n.clock.wall), 0)
		b := records(1, 100, n.clock.wall)
		b.SetBaseOffset(far)
		suite.NoError(t, l.AppendFetched(b))
		suite.NoError(t, l.AwaitFlushed(tt, far+1, kafka.Never))
		disk = disk.Kill()
	})
	withLog(t, disk, config, func(_ *task.Task, _ *node, l *log.Log) {
		if l.LogEndOffset() != far+1 {
			t.Errorf("the log ends at offset %d", l.LogEndOffset())
		}
	})
}

// stallingDisk holds up the direct writes to its new files while stalled is set.
type stallingDisk struct {
	env.Disk
	stalled bool
}

func (d *stallingDisk) Create(name string) (env.File, error) {
	file, err := d.Disk.Create(name)
	return stallingFile{file, d}, err
}

type stallingFile struct {
	env.File
	disk *stallingDisk
}

func (f stallingFile) WriteThrough(t *task.Task, p []byte, position kafka.Position) error {
	for f.disk.stalled {
		t.Sleep(time.Millisecond)
	}
	return f.File.WriteThrough(t, p, position)
}

// A power loss undoes an uncommitted deletion, so recovery reaches the remaining records only
// through the deleted segments.
func TestSyncedRecordsSurviveAnUncommittedDeletion(t *testing.T) {
	config := log.DefaultConfig()
	config.FlushPolicy = log.Background
	disk := disktest.New()
	loop := task.NewLoop(0)
	defer loop.Close()
	drive(loop, 0, func(tt *task.Task) {
		journalDisk := &stallingDisk{Disk: disk}
		n, err := bootWith(tt, disk, journalDisk, smallJournal())
		suite.NoError(t, err)
		l, err := n.openOne(tt, 0, config)
		suite.NoError(t, err)
		journalDisk.stalled = true
		for range 3 {
			suite.NoError(t, l.Roll())
			mustAppend(t, l, records(2, 100, n.clock.wall), 0)
		}
		suite.NoError(t, l.DeleteRecords(4), l.Checkpoint(tt))
		if start, end := l.FlushedStartOffset(), l.DurableEndOffset(); start != 0 || end != 6 {
			t.Errorf("the durable offsets are %d to %d, want 0 to 6", start, end)
		}
		disk = disk.PowerLoss(func(int) int { return 0 })
	})
	withLog(t, disk, config, func(tt *task.Task, _ *node, l *log.Log) {
		if batches, err := contents(tt, l); err != nil || len(batches) != 3 {
			t.Errorf("recovered %d of 3 batches: %v", len(batches), err)
		}
	})
}
