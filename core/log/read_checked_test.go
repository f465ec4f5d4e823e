package log_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

func newBuffer(length int64) []byte { return make([]byte, 0, length) }

func TestACheckedReadStopsBeforeEveryFlippedBit(t *testing.T) {
	withCorruptible(t, func(r *corruptible) {
		for bit := range 8 * (batch.HeaderSize + 2) {
			r.flip(5, bit)
			_, checked, err := r.log.ReadChecked(r.task, 7, 36, 1<<20, true, newBuffer)
			if err != nil || !bytes.Equal(checked, slices.Concat(r.batches[2:5]...)) {
				t.Fatalf("bit %d: read %d bytes: %v", bit, len(checked), err)
			}
			r.expectOnly(fmt.Sprint("bit ", bit), 5, 5)

			r.flip(5, bit)
			_, _, err = r.log.ReadChecked(r.task, 16, 36, 1, true, newBuffer)
			if !errors.Is(err, log.ErrCorrupt) {
				t.Fatalf("bit %d: a read of the corrupt batch returns %v", bit, err)
			}
			r.expectOnly(fmt.Sprint("bit ", bit), 5, 5)
		}
	})
}

// withLongLog calls body with a log of 8 MiB in batches of one record, with spans of the usual
// length, and the count of the bytes that are read from its files.
func withLongLog(t *testing.T, valueBytes int, body func(*task.Task, *log.Log, *int64)) {
	withLog(t, disktest.New(), log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		n.home.SetSpanBytes(256 << 10)
		for l.SizeBytes() < 8<<20 {
			b := records(1, valueBytes, 1000)
			suite.NoError(t, l.AwaitReady(tt, len(b), kafka.Never))
			mustAppend(t, l, b, 1)
			flush(t, tt, l)
		}
		suite.NoError(t, l.Checkpoint(tt))
		var read int64
		n.disk.Before = func(op disktest.Op) error {
			if op.Kind == "read" {
				read += int64(op.Length)
			}
			return nil
		}
		body(tt, l, &read)
	})
}

func TestAScatteredReadReadsAtMostThreeTimesItsBytes(t *testing.T) {
	suite.LongOnly(t)
	for _, valueBytes := range []int{1000, 16_000, 60_000} {
		withLongLog(t, valueBytes, func(tt *task.Task, l *log.Log, read *int64) {
			end := l.LogEndOffset()
			for _, buffer := range []func(int64) []byte{newBuffer, nil} {
				for offset := end / 20; offset < end-end/20; offset += end / 10 {
					*read = 0
					found, _, err := l.ReadChecked(tt, offset, end, 64<<10, true, buffer)
					suite.NoError(t, err)
					if *read < found.Length || *read > 3*found.Length {
						t.Errorf("values of %d bytes, offset %d: read %d bytes to serve %d", valueBytes,
							offset, *read, found.Length)
					}
				}
			}
		})
	}
}

func TestSequentialReadersCompareEachSpanOnce(t *testing.T) {
	withLongLog(t, 2000, func(tt *task.Task, l *log.Log, read *int64) {
		const stepBytes = 64 << 10
		from := []kafka.Offset{0, l.LogEndOffset() / 2}
		for from[1] < l.LogEndOffset() {
			for i := range from {
				var err error
				from[i], err = l.Verify(tt, from[i], stepBytes)
				suite.NoError(t, err)
			}
		}
		// Each step also seeks, which reads up to twice its length.
		if *read > 4*l.SizeBytes() {
			t.Errorf("the readers read %d bytes of a log of %d", *read, l.SizeBytes())
		}
	})
}
