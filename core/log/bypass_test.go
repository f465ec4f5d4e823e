package log_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

const (
	bypassFrom   = 10_000
	firstSegment = "orders-0/00000000000000000000.log"
)

// bypassing is a log whose batches bypass the journal from bypassFrom bytes on.
type bypassing struct {
	t    *testing.T
	task *task.Task
	*log.Log
	// want has the expected batches, and journaled counts the bytes written to the journal.
	want      []string
	journaled int64
}

// withBypass runs body on a new log, and returns the disk and the expected batches.
func withBypass(t *testing.T, body func(b *bypassing)) (*disktest.Disk, []string) {
	disk, b := disktest.New(), &bypassing{t: t}
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		n.home.BypassFrom(bypassFrom)
		b.task, b.Log = tt, l
		disk.Before = func(op disktest.Op) error {
			if op.Kind == "through" {
				b.journaled += op.Length
			}
			return nil
		}
		body(b)
		disk = disk.Kill() // kill now, before the idle journal marks its last commit as complete
	})
	return disk, b.want
}

// flush appends a batch of one record, waits until it is flushed, and reports whether it has
// bypassed the journal.
func (b *bypassing) flush(size int) (bypassed bool) {
	before, one := b.journaled, records(1, size, kafka.Timestamp(b.journaled))
	mustAppend(b.t, b.Log, one, 0)
	b.want = append(b.want, string(one))
	if err := b.AwaitFlushed(b.task, b.LogEndOffset(), kafka.Never); err != nil {
		b.t.Fatal(err)
	}
	return b.journaled-before < int64(size)
}

func (b *bypassing) truncateTo(offset kafka.Offset) {
	if err := b.Truncate(b.task, offset); err != nil {
		b.t.Fatal(err)
	}
	b.want = b.want[:offset]
}

// mustRecover checks that a log has its batches after a kill, and after a power loss that keeps
// none or all of the unsynced writes.
func mustRecover(t *testing.T, disk *disktest.Disk, want []string) {
	t.Helper()
	for _, after := range []*disktest.Disk{disk.Kill(), disk.PowerLoss(func(int) int { return 0 }),
		disk.PowerLoss(func(n int) int { return n - 1 })} {
		withLog(t, after, log.DefaultConfig(), func(tt *task.Task, _ *node, l *log.Log) {
			checkContents(t, tt, l, want)
		})
	}
}

func TestLargeBatchBypassesJournal(t *testing.T) {
	disk, want := withBypass(t, func(b *bypassing) {
		got := []bool{b.flush(5_000), b.flush(30_000), b.flush(5_000), b.flush(30_000)}
		if !slices.Equal(got, []bool{false, true, false, true}) {
			t.Errorf("bypassed: %v", got)
		}
	})
	mustRecover(t, disk, want)
}

// Journal replay repeats any truncation since the last checkpoint, and recreates any segment rolled
// since then. Either would overwrite a batch that bypassed the journal, so after a truncation or
// roll no batch bypasses it until the next checkpoint.
func TestBypassWaitsForCheckpoint(t *testing.T) {
	for name, before := range map[string]func(b *bypassing){
		"a truncation":     func(b *bypassing) { b.truncateTo(2) },
		"two truncations":  func(b *bypassing) { b.truncateTo(2); b.truncateTo(0) },
		"a roll":           func(b *bypassing) { _ = b.Roll() },
		"truncation, roll": func(b *bypassing) { b.truncateTo(1); _ = b.Roll() },
	} {
		for _, checkpoint := range []bool{false, true} {
			disk, want := withBypass(t, func(b *bypassing) {
				for _, size := range []int{20_000, 20_000, 5_000} {
					b.flush(size)
				}
				before(b)
				if checkpoint {
					if err := b.Checkpoint(b.task); err != nil {
						t.Fatal(err)
					}
				}
				if bypassed := b.flush(30_000); bypassed != checkpoint {
					t.Errorf("after %s, checkpoint %v: bypassed is %v", name, checkpoint, bypassed)
				}
			})
			mustRecover(t, disk, want)
		}
	}
}

// A replay that fails on a full disk truncates its own partial write, but must keep a batch that
// bypassed the journal.
func TestRecoveryOnFullDiskKeepsBypassedBatch(t *testing.T) {
	disk, want := withBypass(t, func(b *bypassing) {
		b.flush(5_000)
		b.flush(30_000)
	})
	disk = disk.Kill()
	disk.Before = func(op disktest.Op) error {
		if op.Kind == "write" && op.Name == firstSegment {
			return env.ErrNoSpace
		}
		return nil
	}
	if err := recoverOnly(disk); !errors.Is(err, env.ErrNoSpace) {
		t.Fatalf("recovery on a full disk: %v", err)
	}
	mustRecover(t, disk, want)
}

func TestMissingBypassedBatchFailsRecovery(t *testing.T) {
	disk, _ := withBypass(t, func(b *bypassing) { b.flush(30_000) })
	disk = disk.Kill()
	file, err := disk.Open(firstSegment)
	if err == nil {
		err = errors.Join(file.Truncate(20_000), file.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	err = recoverOnly(disk)
	if !errors.Is(err, log.ErrCorrupt) || !strings.Contains(err.Error(), firstSegment) {
		t.Errorf("recovery: %v", err)
	}
}

func TestFailedSyncOfBypassedBatchFailsJournal(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		n.home.BypassFrom(bypassFrom)
		disk.Before = func(op disktest.Op) error {
			if op.Kind == "sync" {
				return env.ErrIO
			}
			return nil
		}
		mustAppend(t, l, records(1, 30_000, 1), 0)
		err := l.AwaitFlushed(tt, 1, kafka.Never)
		if !errors.Is(err, env.ErrIO) || l.FlushedEndOffset() != 0 {
			t.Errorf("flushed up to %d: %v", l.FlushedEndOffset(), err)
		}
	})
	lost := disk.PowerLoss(func(int) int { return 0 })
	mustRecover(t, lost, nil)
}

// recoverOnly calls log.Recover on a disk, without opening a journal or any log.
func recoverOnly(disk *disktest.Disk) (err error) {
	loop := task.NewLoop(0)
	defer loop.Close()
	drive(loop, 0, func(t *task.Task) { _, err = log.Recover(t, disk, 0) })
	return err
}
