package log_test

import (
	"slices"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/internal/testing/cost"
	"odradek/internal/testing/suite"
)

func TestDeletedLogsReturnJournalSpaceAndStayDeleted(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(*task.Task, *node, *log.Log) {})
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, inherited *log.Log) {
		suite.NoError(t, inherited.Remove(tt))
		tt.Sleep(time.Hour) // without its directory, only the journal knows of the deletion
		var logs []*log.Log
		for i := 1; i <= 300; i++ {
			l, err := log.CreateDeferred(tt, n.home, "orders", partition(i), tiny())
			suite.NoError(t, err)
			logs = append(logs, l)
		}
		for _, l := range logs {
			suite.NoError(t, l.Remove(tt))
		}
		tt.Sleep(time.Hour)
		if files, _ := disk.List("journal"); len(files) > 6 {
			t.Errorf("the journal keeps %d files", len(files))
		}
	})
	withNode(t, disk.Kill(), func(_ *task.Task, n *node) {
		if len(n.recovered.Logs) > 0 || len(n.recovered.Missing) > 0 {
			t.Errorf("%d logs and %d missing ones", len(n.recovered.Logs), len(n.recovered.Missing))
		}
	})
}

func TestRecoveryBuildsProducerStateOnce(t *testing.T) {
	suite.LongOnly(t)
	const count = 70_000
	var want []log.ProducerSnapshot
	var running int64
	var disks []*disktest.Disk
	withFullSizeLog(t, log.Durable, func(tt *task.Task, n *node, l *log.Log) {
		for id := range kafka.ProducerID(count) {
			b := batch.NewBuilder().Producer(id, 0, 0)
			b.Append(n.clock.wall, nil, nil)
			appendOne(t, tt, n, l, b.Build())
			if id%10_000 == 9900 {
				suite.NoError(t, l.Checkpoint(tt))
			}
		}
		suite.NoError(t, l.AwaitFlushed(tt, count, kafka.Never))
		want = l.Producers()
		running = l.ProducerBytes()
		disks = append(disks, n.disk.Kill(), n.disk)
		suite.NoError(t, n.close(tt, l))
	})
	for _, disk := range disks {
		copied := disk.Kill()
		drive(task.NewLoop(0), 0, func(tt *task.Task) {
			var err error
			allocated := cost.Allocated(func() { _, err = log.Recover(tt, copied) })
			if err != nil || allocated > 4*running {
				t.Errorf("recovering %d bytes allocates %d: %v", running, allocated, err)
			}
		})
		withLog(t, disk, log.DefaultConfig(), func(_ *task.Task, _ *node, l *log.Log) {
			if !slices.Equal(l.Producers(), want) {
				t.Error("recovery has changed the producers")
			}
		})
	}
}
