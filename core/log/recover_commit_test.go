package log_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// flushMixed writes three batches in one commit: a small one, a large one that is half zeros, and
// another small one.
func (b *bypassing) flushMixed() {
	large := batch.NewBuilder()
	large.Append(1, make([]byte, 15_000), bytes.Repeat([]byte{'v'}, 15_000))
	for _, one := range []batch.Batch{records(1, 100, 1), large.Build(), records(1, 100, 1)} {
		mustAppend(b.t, b.Log, one, 0)
		b.want = append(b.want, string(one))
	}
	if err := b.AwaitFlushed(b.task, b.LogEndOffset(), kafka.Never); err != nil {
		b.t.Fatal(err)
	}
}

func TestRecoveryDistinguishesTornFromCorruptBatch(t *testing.T) {
	const inLargeBatch = 80 * 512
	write := func(p []byte) func(env.File) error {
		return func(f env.File) error { return f.WriteAt(p, inLargeBatch) }
	}
	truncate := func(size int64) func(env.File) error {
		return func(f env.File) error { return f.Truncate(size) }
	}
	const startupFails = kafka.NoOffset
	for _, test := range []struct {
		name       string
		corruption func(env.File) error
		idle       time.Duration
		end        kafka.Offset
	}{
		{"intact", write([]byte{'v'}), 0, 4},
		{"missing sector", write(make([]byte, 512)), 0, 2},
		{"short file", truncate(inLargeBatch), 0, 2},
		{"flipped bit", write([]byte{'v' ^ 1}), 0, 4},
		{"overwritten sector", write(bytes.Repeat([]byte{'x'}, 512)), 0, 4},
		{"earlier commit cut short", truncate(15_000), 0, startupFails},
		{"sealed, missing sector", write(make([]byte, 512)), 20 * time.Millisecond, 4},
		{"sealed, short file", truncate(inLargeBatch), 20 * time.Millisecond, startupFails},
	} {
		t.Run(test.name, func(t *testing.T) {
			disk, _ := withBypass(t, func(b *bypassing) {
				b.flush(20_000)
				b.flushMixed()
				if test.idle > 0 {
					b.task.Sleep(test.idle)
				}
			})
			file, err := disk.Open(firstSegment)
			if err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(test.corruption(file), file.Close()); err != nil {
				t.Fatal(err)
			}
			// recover once here; withLog below recovers again and must get the same result
			err = recoverOnly(disk)
			if errors.Is(err, log.ErrCorrupt) != (test.end == startupFails) {
				t.Fatalf("recovery: %v", err)
			}
			if test.end == startupFails {
				return
			}
			withLog(t, disk, log.DefaultConfig(), func(_ *task.Task, n *node, l *log.Log) {
				reported := slices.Contains(n.recovered.TornSegments, firstSegment)
				if l.LogEndOffset() != test.end || reported != (test.end == 2) {
					t.Errorf("end offset %d, want %d; reported as torn: %v", l.LogEndOffset(), test.end,
						reported)
				}
			})
		})
	}
}

func TestCommitOverlapsFrameWriteAndSegmentSync(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		n.home.BypassFrom(bypassFrom)
		var started []string
		disk.Before = func(op disktest.Op) error {
			if op.Kind == "sync" || op.Kind == "through" {
				started = append(started, op.Kind)
			}
			return nil
		}
		b := &bypassing{t: t, task: tt, Log: l}
		b.flush(20_000) // a segment's first commit syncs the segment before it writes the frame
		b.flushMixed()
		if want := []string{"sync", "through", "through", "sync"}; !slices.Equal(started, want) {
			t.Errorf("started %v, want %v", started, want)
		}
	})
}

// If a batch of the last commit bypassed the journal, recovery rewrites the batch before syncing
// it. An earlier sync may have failed and left the batch only in cached pages that are marked
// clean, which another sync would skip.
func TestRecoveryRewritesABatchInDoubt(t *testing.T) {
	disk, want := withBypass(t, func(b *bypassing) {
		b.flush(20_000)
		b.flush(30_000)
	})
	written := 0
	disk.Before = func(op disktest.Op) error {
		if op.Kind == "write" && op.Name == firstSegment {
			written += int(op.Length)
		}
		return nil
	}
	if err := recoverOnly(disk); err != nil || written != len(want[1]) {
		t.Errorf("rewrote %d bytes, want %d: %v", written, len(want[1]), err)
	}
	mustRecover(t, disk, want)
}
