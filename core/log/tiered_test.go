package log_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"

	"pgregory.net/rapid"
)

func tiered() log.Config {
	config := tiny()
	config.Tiered, config.SegmentBytes, config.FileDeleteDelayMs = true, 4_000, 5
	config.RetentionMs = -1
	return config
}

// epochOfBatch is the leader epoch of the batch with a number. Each batch has 3 records.
func epochOfBatch(i int) kafka.LeaderEpoch { return kafka.LeaderEpoch(i / 5) }

// appendEpochs appends batches of one idempotent producer, and syncs them.
func appendEpochs(tt *task.Task, l *log.Log, batches int) error {
	for range batches {
		i := int(l.LogEndOffset() / 3)
		b := batch.NewBuilder().Producer(7, 0, kafka.Sequence(3*i))
		for range 3 {
			b.Append(1, nil, make([]byte, 300))
		}
		_, code, err := l.Append(b.Build(), epochOfBatch(i))
		for ; errors.Is(err, journal.ErrCongested); tt.Sleep(time.Millisecond) {
			_, code, err = l.Append(b.Build(), epochOfBatch(i))
		}
		if err != nil || code != kafka.None {
			return errors.Join(err, code)
		}
		tt.Yield()
	}
	return l.Checkpoint(tt)
}

// crash ends a run with a process kill or a power loss.
func crash(t *rapid.T, disk *disktest.Disk, loop *task.Loop) *disktest.Disk {
	defer loop.Close()
	if rapid.Bool().Draw(t, "kill") {
		return disk.Kill()
	}
	return disk.PowerLoss(func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "fate") })
}

// No crash turns offloaded records into deleted ones, or loses their leader epochs.
//
//soak:random
func TestOffloadCrashAnywhere(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		config := tiered()
		config.FlushPolicy = log.FlushPolicy(rapid.IntRange(0, 1).Draw(t, "policy"))
		steps := rapid.SliceOfN(rapid.IntRange(0, 100), 1, 8).Draw(t, "steps")
		var deleted, durablyDeleted, offloaded kafka.Offset
		disk, loop := disktest.New(), task.NewLoop(0)
		drive(loop, rapid.IntRange(1, 600).Draw(t, "turns"), func(tt *task.Task) {
			l := openForStart(t, tt, disk, config)
			for _, step := range steps {
				if err := appendEpochs(tt, l, step%9); err != nil {
					t.Fatal(err)
				}
				if to := l.LogEndOffset() * kafka.Offset(step) / 100; step%4 == 0 {
					deleted = max(deleted, to/2)
					_ = l.DeleteRecords(deleted)
				} else {
					offloaded = max(offloaded, to)
					l.Offload(to)
				}
				tt.Sleep(time.Duration(step%3) * 4 * time.Millisecond)
				durablyDeleted = l.FlushedStartOffset()
			}
		})
		again := task.NewLoop(0)
		defer again.Close()
		after := crash(t, disk, loop)
		drive(again, 0, func(tt *task.Task) {
			l := openForStart(t, tt, after, config)
			start, local := l.LogStartOffset(), l.LocalStartOffset()
			if start < durablyDeleted || start > deleted || local > max(offloaded, deleted) {
				t.Fatalf("it starts at %d, and locally at %d", start, local)
			}
			checkTiered(t, tt, l)
		})
	})
}

// checkTiered checks the leader epoch and the result of a read at every offset.
func checkTiered(t interface{ Fatalf(string, ...any) }, tt *task.Task, l *log.Log) {
	for offset := l.LogStartOffset(); offset < l.LogEndOffset(); offset++ {
		r, err := l.ReadCold(tt, offset, l.LogEndOffset(), 1, true)
		if remote := offset < l.LocalStartOffset(); errors.Is(err, log.ErrOffloaded) != remote ||
			!remote && r.Length == 0 || l.EpochAt(offset) != epochOfBatch(int(offset/3)) {
			t.Fatalf("offset %d: epoch %d, %d bytes, %v", offset, l.EpochAt(offset), r.Length, err)
		}
	}
}

// A log never starts after its remote prefix without that prefix, and it then knows the producers.
//
//soak:random
func TestContinueAtCrashAnywhere(t *testing.T) {
	const start, end = 9, 60
	prefix := log.RemotePrefix{Start: start, End: end}
	for i := 0; i < end/3; i += 5 {
		prefix.Epochs = append(prefix.Epochs,
			log.EpochStart{Epoch: epochOfBatch(i), Start: kafka.Offset(3 * i)})
	}
	withLog(t, disktest.New(), tiered(), func(tt *task.Task, _ *node, l *log.Log) {
		err := appendEpochs(tt, l, 30)
		if err == nil {
			prefix.Producers, err = l.ProducerSnapshotAt(tt, end)
		}
		if err != nil {
			t.Error(err)
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		config, done := tiered(), false
		config.FlushPolicy = log.FlushPolicy(rapid.IntRange(0, 1).Draw(t, "policy"))
		batches := rapid.IntRange(0, 25).Draw(t, "batches")
		offload := kafka.Offset(rapid.IntRange(0, 3*batches).Draw(t, "offload"))
		disk, loop := disktest.New(), task.NewLoop(0)
		drive(loop, rapid.IntRange(1, 400).Draw(t, "turns"), func(tt *task.Task) {
			l := openForStart(t, tt, disk, config)
			err := appendEpochs(tt, l, batches)
			l.Offload(offload)
			if err = errors.Join(err, l.ContinueAt(tt, prefix)); err != nil {
				t.Fatal(err)
			}
			done = true
		})
		again := task.NewLoop(0)
		defer again.Close()
		after := crash(t, disk, loop)
		drive(again, 0, func(tt *task.Task) {
			l := openForStart(t, tt, after, config)
			if checkTiered(t, tt, l); l.LogStartOffset() == 0 && !done {
				return
			}
			// A truncation must find the producer's snapshot.
			b := batch.NewBuilder()
			b.Append(1, nil, []byte("truncated"))
			_, _, err := l.Append(b.Build(), 100)
			if err = errors.Join(err, l.Truncate(tt, end)); err != nil {
				t.Fatal(err)
			}
			known := l.Producers()
			if l.LogStartOffset() != start || l.LocalStartOffset() != end || l.LogEndOffset() != end ||
				len(known) != 1 || known[0].LastSequence != end-1 {
				t.Fatalf("offsets %d, %d and %d, producers %+v", l.LogStartOffset(), l.LocalStartOffset(),
					l.LogEndOffset(), known)
			}
		})
	})
}

// The producer state at a segment's end does not depend on the .snapshot files.
func TestProducerSnapshotWithoutFiles(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiered(), func(tt *task.Task, _ *node, l *log.Log) {
		err := errors.Join(appendEpochs(tt, l, 20), l.Checkpoint(tt))
		end := l.ClosedEndAfter(20)
		want, failed := l.ProducerSnapshotAt(tt, end)
		entries, _ := disk.List(l.Dir())
		for _, e := range entries {
			if strings.HasSuffix(e.Name, ".snapshot") {
				err = errors.Join(err, disk.Remove(l.Dir()+"/"+e.Name))
			}
		}
		got, replayFailed := l.ProducerSnapshotAt(tt, end)
		if err = errors.Join(err, failed, replayFailed); err != nil || !bytes.Equal(got, want) {
			t.Errorf("replayed %x, want %x: %v", got, want, err)
		}
		base, err := l.PrepareOffload(tt, end)
		if !l.Offload(base) || errors.Join(err, l.Truncate(tt, base)) != nil || len(l.Producers()) != 1 {
			t.Errorf("offloading up to %d leaves the producers %+v: %v", base, l.Producers(), err)
		}
	})
}

// A partition directory that was moved by hand has no State, but keeps its remote records.
func TestOffloadedWithoutState(t *testing.T) {
	disk, local := disktest.New(), kafka.NoOffset
	withLog(t, disk, tiered(), func(tt *task.Task, n *node, l *log.Log) {
		err := errors.Join(appendEpochs(tt, l, 20), l.DeleteRecords(4))
		l.Offload(40)
		tt.Sleep(time.Second)
		if local = l.LocalStartOffset(); err != nil || n.close(tt, l) != nil || local < 30 {
			t.Errorf("local start offset %d, %v", local, err)
		}
	})
	removeJournal(t, disk)
	withLog(t, disk, tiered(), func(tt *task.Task, _ *node, l *log.Log) {
		if l.Failed() != nil || l.LogStartOffset() != 4 || l.LocalStartOffset() != local {
			t.Errorf("it starts at %d, and locally at %d: %v", l.LogStartOffset(), l.LocalStartOffset(),
				l.Failed())
		}
		checkTiered(t, tt, l)
	})
}

// Without a State or a local batch, leader-epoch-checkpoint tells offloaded records from deleted.
func TestEmptyOffloadedLogWithoutState(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		disk, start, epoch := disktest.New(), kafka.Offset(4), kafka.NoLeaderEpoch
		withLog(t, disk, tiered(), func(tt *task.Task, n *node, l *log.Log) {
			err := errors.Join(appendEpochs(tt, l, 20), l.DeleteRecords(start), l.Roll(), l.Checkpoint(tt))
			offloaded := l.Offload(l.LogEndOffset())
			if tt.Sleep(time.Second); deleted {
				err = errors.Join(err, l.DeleteRecords(l.LogEndOffset()))
			} else {
				epoch = l.LastLeaderEpoch()
			}
			if start = l.LogStartOffset(); err != nil || !offloaded || n.close(tt, l) != nil {
				t.Errorf("offloaded: %v, %v", offloaded, err)
			}
		})
		removeJournal(t, disk)
		withLog(t, disk, tiered(), func(_ *task.Task, _ *node, l *log.Log) {
			if l.LogStartOffset() != start || l.LastLeaderEpoch() != epoch {
				t.Errorf("it starts at %d and has epoch %d, want %d and %d", l.LogStartOffset(),
					l.LastLeaderEpoch(), start, epoch)
			}
		})
	}
}

// Retention deletes nothing local before the remote records, and disabling drops those.
func TestRetentionOfOffloadedLog(t *testing.T) {
	withLog(t, disktest.New(), tiered(), func(tt *task.Task, n *node, l *log.Log) {
		err := appendEpochs(tt, l, 20)
		l.Offload(30)
		local, config := l.LocalStartOffset(), tiered()
		config.RetentionBytes = 1
		l.SetConfig(config)
		_, failed := l.RetentionStep(n.clock.wall, l.LogEndOffset())
		if errors.Join(err, failed) != nil || l.LogStartOffset() != 0 || l.LocalStartOffset() != local {
			t.Errorf("it starts at %d, and locally at %d", l.LogStartOffset(), l.LocalStartOffset())
		}
		config.RetentionBytes, config.Tiered = -1, false
		l.SetConfig(config)
		due := l.RetentionDeadline(l.LogEndOffset())
		_, err = l.RetentionStep(n.clock.wall, l.LogEndOffset())
		if err != nil || due != log.AlwaysDue || l.LogStartOffset() != local {
			t.Errorf("due at %d, and then it starts at %d: %v", due, l.LogStartOffset(), err)
		}
	})
}

// The producer state within the active segment does not depend on earlier calls.
func TestProducerSnapshotResumes(t *testing.T) {
	config := tiered()
	config.SegmentBytes = 1 << 20
	withLog(t, disktest.New(), config, func(tt *task.Task, _ *node, l *log.Log) {
		if err := appendEpochs(tt, l, 4); err != nil {
			t.Error(err)
		}
		first := map[kafka.Offset][]byte{}
		for _, end := range []kafka.Offset{12, 9, 3, 9, 9, 12} {
			got, err := l.ProducerSnapshotAt(tt, end)
			if first[end] == nil {
				first[end] = got
			}
			if err != nil || !bytes.Equal(got, first[end]) || (end < 12 && bytes.Equal(got, first[12])) {
				t.Errorf("at offset %d: %x, and first %x: %v", end, got, first[end], err)
			}
		}
	})
}
