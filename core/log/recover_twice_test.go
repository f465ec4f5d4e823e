package log_test

import (
	"errors"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// Recovery reads the journal twice. If the second read lacks an entry that the first returned, the
// entry was committed and has become corrupt, so recovery must fail.
func TestJournalCorruptedBetweenReads(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
		for range 40 { // fill more than one file, so that the second read is not served from memory
			end := mustAppend(t, l, records(2, 300, 1), 0).LastOffset + 1
			if err := l.AwaitFlushed(tt, end, kafka.Never); err != nil {
				t.Error(err)
			}
		}
	})
	const name = "journal/0-2"
	bytes, err := disk.Bytes(name)
	if err != nil {
		t.Fatal(err)
	}
	last := len(bytes) - env.BlockSize
	// skip unused blocks; test byte 1, because a frame's magic starts with a zero byte
	for bytes[last+1] == 0 {
		last -= env.BlockSize
	}
	// recovered runs a recovery, corrupts the journal file at read number damaged (never if 0), and
	// returns the number of reads.
	recovered := func(corrupted int) (readings int, err error) {
		again := disk.Kill()
		again.Before = func(op disktest.Op) error {
			if op.Kind == "read" && op.Name == name && op.Length > env.BlockSize {
				if readings++; readings == corrupted {
					return again.Corrupt(name, kafka.Position(last+100))
				}
			}
			return nil
		}
		drive(task.NewLoop(0), 0, func(tt *task.Task) { _, err = log.Recover(tt, again, 0) })
		return readings, err
	}
	readings, err := recovered(0)
	if err != nil || readings < 2 {
		t.Fatalf("read %d times: %v", readings, err)
	}
	if _, err := recovered(readings); !errors.Is(err, journal.ErrCorrupt) {
		t.Errorf("recovered with %v", err)
	}
}

// After a process kill, the removal of a truncation's segment files may not be durable, so recovery
// syncs the directory. Otherwise a later power loss could restore the files, and their records
// would seem to have been written by another program.
func TestRecoverySyncsRemovalsOfTruncation(t *testing.T) {
	disk, dir := disktest.New(), ""
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
		dir = l.Dir()
		mustAppend(t, l, records(2, 300, 1), 0)
		err := l.Roll()
		mustAppend(t, l, records(2, 300, 1), 0)
		if err := errors.Join(err, l.Checkpoint(tt), l.Truncate(tt, 0)); err != nil {
			t.Error(err)
		}
	})
	again, synced := disk.Kill(), false
	again.Before = func(op disktest.Op) error {
		synced = synced || op.Name == dir && strings.HasPrefix(op.Kind, "sync")
		return nil
	}
	var err error
	drive(task.NewLoop(0), 0, func(tt *task.Task) { _, err = log.Recover(tt, again, 0) })
	if err != nil || !synced {
		t.Errorf("recovered with %v; the directory was synced: %v", err, synced)
	}
}

// A process can be killed in a truncation, after it has removed a producer snapshot. The repeated
// truncation no longer sees the file, but must make its removal durable.
func TestTruncationSyncsAnEarlierRemovalOfASnapshot(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
		snapshot := l.Dir() + "/00000000000000000002.snapshot"
		mustAppend(t, l, records(2, 300, 1), 0)
		suite.NoError(t, l.Roll())
		for range 50 { // let the roll's checkpoint run
			tt.Yield()
		}
		suite.NoError(t, l.Checkpoint(tt), disk.Remove(snapshot), l.Truncate(tt, 0))
		if _, err := disk.PowerLoss(func(int) int { return 0 }).Bytes(snapshot); err == nil {
			t.Error("the snapshot of the truncated records has returned")
		}
	})
}

// A failed sync leaves pages that look clean, so a sync alone does not make them durable.
func TestRecoveryRewritesUnsyncedBatches(t *testing.T) {
	disk := disktest.New()
	config := log.DefaultConfig()
	config.FlushPolicy = log.Background
	appended := records(2, 300, 1)
	withLog(t, disk, config, func(tt *task.Task, _ *node, l *log.Log) {
		mustAppend(t, l, appended, 0)
		tt.Yield()
		disk = disk.Kill()
	})
	disk.Before = func(op disktest.Op) error {
		if op.Kind == "write" && strings.HasSuffix(op.Name, ".log") {
			return env.ErrNoSpace
		}
		return nil
	}
	if err := recoverOnly(disk); !errors.Is(err, env.ErrNoSpace) {
		t.Fatalf("recovery on a full copy-on-write file system: %v", err)
	}
	disk = disk.Kill()
	var rewritten int64
	disk.Before = func(op disktest.Op) error {
		if op.Kind == "write" && strings.HasSuffix(op.Name, ".log") {
			rewritten += op.Length
		}
		return nil
	}
	if err := recoverOnly(disk); err != nil || rewritten != int64(len(appended)) {
		t.Errorf("rewrote %d of %d bytes: %v", rewritten, len(appended), err)
	}
}

// A checkpoint's State lists a segment that was rolled during its sync, and so is not yet durable.
// After a process kill that file exists, but recovery must not rely on it.
func TestSegmentRolledDuringACheckpointSurvivesTwoCrashes(t *testing.T) {
	disk := disktest.New()
	var killed *disktest.Disk
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
		mustAppend(t, l, records(2, 300, 1), 0)
		syncs := 0
		disk.Before = func(op disktest.Op) error {
			if op.Kind != "syncdir" || op.Name != l.Dir() {
				return nil
			}
			syncs++
			if syncs == 1 {
				tt.Loop().Spawn("roll", func(*task.Task) { suite.NoError(t, l.Roll()) })
			} else if syncs == 2 {
				killed = disk.Kill()
			}
			return nil
		}
		suite.NoError(t, l.Checkpoint(tt), l.Checkpoint(tt))
	})
	withNode(t, killed, func(*task.Task, *node) {
		disk = killed.PowerLoss(func(int) int { return 0 })
	})
	withNode(t, disk, func(_ *task.Task, n *node) {
		if l := n.recovered.Logs[0]; l.Err != nil || l.LogEndOffset() != 2 {
			t.Errorf("the log ends at %d: %v", l.LogEndOffset(), l.Err)
		}
	})
}
