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
	"odradek/dev/testkit/suite"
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
			allocated := suite.AllocatedBytes(func() { _, err = log.Recover(tt, copied, 0) })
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

func TestCostlyRollsArePostponed(t *testing.T) {
	withFullSizeLog(t, log.Durable, func(tt *task.Task, n *node, l *log.Log) {
		appendProducers(t, tt, n, l, 4050)
		rollEveryBatch(t, tt, n, l, 200)
		if got := len(bases(t, n.disk)); got != 12 {
			t.Errorf("%d segments, want 12", got)
		}
		n.clock.wall += 600_000
		appendOne(t, tt, n, l, records(1, 10, n.clock.wall))
		appendOne(t, tt, n, l, records(1, 300<<10, n.clock.wall+2))
		if got := len(bases(t, n.disk)); got != 14 {
			t.Errorf("%d segments after an old and a large one, want 14", got)
		}
	})
}

func appendProducers(t *testing.T, tt *task.Task, n *node, l *log.Log, count kafka.ProducerID) {
	for id := range count {
		b := batch.NewBuilder().Producer(id, 0, 0)
		b.Append(n.clock.wall, nil, nil)
		appendOne(t, tt, n, l, b.Build())
	}
}

// rollEveryBatch appends batches that each exceed segment.ms.
func rollEveryBatch(t *testing.T, tt *task.Task, n *node, l *log.Log, count int) {
	config := log.DefaultConfig()
	config.SegmentMs = 1
	l.SetConfig(config)
	for range count {
		n.clock.wall += 2
		appendOne(t, tt, n, l, records(1, 10, n.clock.wall))
	}
}

func TestManySegmentsExpireInFewSteps(t *testing.T) {
	withFullSizeLog(t, log.Durable, func(tt *task.Task, n *node, l *log.Log) {
		rollEveryBatch(t, tt, n, l, 2000)
		if got := len(bases(t, n.disk)); got != 1025 {
			t.Errorf("%d segments, want 1025", got)
		}
		steps := 0
		for ; l.LogStartOffset() < l.LogEndOffset() && steps < 1000; steps++ {
			_, err := l.RetentionStep(2*n.clock.wall, l.LogEndOffset())
			suite.NoError(t, err)
		}
		if steps > 60 {
			t.Errorf("retention scans the segments %d times", steps)
		}
	})
}

func TestReplayOfManyBatchesYields(t *testing.T) {
	const count = 20 * task.SliceWork
	withFullSizeLog(t, log.Durable, func(tt *task.Task, n *node, l *log.Log) {
		for range count {
			appendOne(t, tt, n, l, records(1, 10, n.clock.wall))
		}
		suite.NoError(t, l.Checkpoint(tt))
		before := tt.Used() // the loop counts reported work as time
		_, err := l.ProducerSnapshotAt(tt, count-1)
		suite.NoError(t, err)
		if slices := (tt.Used() - before).Milliseconds(); slices < 15 {
			t.Errorf("the scan reports %d slices of work", slices)
		}
	})
}

func TestOpenedLogsKeepLittleOfTheirRecovery(t *testing.T) {
	const count = 1000
	var killed *disktest.Disk
	withFullSizeLog(t, log.Durable, func(tt *task.Task, n *node, _ *log.Log) {
		for i := 1; i < count; i++ {
			_, err := log.CreateDeferred(tt, n.home, "orders", partition(i), tiny())
			suite.NoError(t, err)
		}
		killed = n.disk.Kill()
	})
	drive(task.NewLoop(0), 0, func(tt *task.Task) {
		found, err := log.Recover(tt, killed, 0)
		suite.NoError(t, err)
		for _, l := range found.Logs {
			l.Release()
		}
		kept := suite.LiveBytes()
		clear(found.Logs)
		kept -= suite.LiveBytes()
		if len(found.Logs) != count || kept > 200*count {
			t.Errorf("%d logs keep %d bytes", len(found.Logs), kept)
		}
	})
}
