package log_test

import (
	"bytes"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// Concurrent lookups by timestamp find records in highly compressed batches, also after a recovery.
func TestLookupInCompressedBatches(t *testing.T) {
	suite.QuickChecks(t, 5)
	const records, valueBytes = 9, 1 << 20
	disk := disktest.New()
	visit := func(body func(tt *task.Task, n *node, l *log.Log)) {
		loop := task.NewLoop(0)
		defer loop.Close()
		drive(loop, 0, func(tt *task.Task) {
			n, err := boot(tt, disk, smallJournal())
			if err != nil {
				t.Fatal(err)
			}
			l, err := n.openOne(tt, 0, log.DefaultConfig())
			if err != nil {
				t.Fatal(err)
			}
			body(tt, n, l)
		})
	}
	find := func(tt *task.Task, n *node, l *log.Log) {
		running, left := 0, 2*records
		n.home.OnWorker = func(tt *task.Task, work func()) {
			if running++; running > 1 {
				t.Error("two batches are searched at once")
			}
			runInline(tt, work)
			running--
		}
		for offset := range kafka.Offset(left) {
			n.loop.Spawn("look up", func(tt *task.Task) {
				at := kafka.Timestamp(1000 + offset)
				found, err := l.OffsetForTimestamp(tt, at, l.LogEndOffset())
				if err != nil || found.Offset != offset || found.Timestamp != at {
					t.Errorf("timestamp %d: %+v, %v", at, found, err)
				}
				left--
			})
		}
		for left > 0 {
			tt.Yield()
		}
	}
	visit(func(tt *task.Task, n *node, l *log.Log) {
		for i := range 2 {
			b := batch.NewBuilder().Compress(batch.Zstd, batch.DefaultLevel)
			for k := range records {
				b.Append(kafka.Timestamp(1000+i*records+k), nil, bytes.Repeat([]byte{'v'}, valueBytes))
			}
			if _, _, err := l.Append(b.Build(), 0); err != nil {
				t.Fatal(err)
			}
		}
		find(tt, n, l)
	})
	visit(func(tt *task.Task, n *node, l *log.Log) { find(tt, n, l) })
}
