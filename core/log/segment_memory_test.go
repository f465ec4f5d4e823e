package log_test

import (
	"runtime"
	"testing"

	"odradek/core/log"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

func TestSegmentMemoryMatchesTheHeap(t *testing.T) {
	withFullSizeLog(t, log.Durable, func(tt *task.Task, n *node, l *log.Log) {
		rollEveryBatch(t, tt, n, l, 2)
		pool := segment.NewPool(nil, 0)
		before := suite.LiveBytes()
		segments := make([]*segment.Segment, 5000)
		for i := range segments {
			segments[i] = segment.New(pool, l.Dir(), 0)
		}
		heap := (suite.LiveBytes() - before) / int64(len(segments))
		runtime.KeepAlive(segments)
		if estimate := l.SegmentMemoryBytes(); estimate < heap*9/10 || estimate > heap*3/2 {
			t.Errorf("a segment counts as %d bytes, and takes %d", estimate, heap)
		}
	})
}

func TestRetentionContinuesWithoutMemoryForSegments(t *testing.T) {
	const retentionMs, msPerRecord = 20, 2
	withFullSizeLog(t, log.Durable, func(tt *task.Task, n *node, l *log.Log) {
		config := log.DefaultConfig()
		config.SegmentMs = 1
		config.RetentionMs = retentionMs
		l.SetConfig(config)
		l.LimitSegments(func(int64) bool { return false })
		for range 100 {
			appendOne(t, tt, n, l, records(1, 10, n.clock.wall))
			n.clock.wall += msPerRecord
			suite.NoError(t, l.RollIfOld(n.clock.wall))
			_, err := l.RetentionStep(n.clock.wall, l.LogEndOffset())
			suite.NoError(t, err)
			if kept := l.LogEndOffset() - l.LogStartOffset(); kept > 2*retentionMs/msPerRecord+1 {
				t.Errorf("%d records are retained", kept)
			}
		}
		if created := len(bases(t, n.disk)); created > 12 {
			t.Errorf("%d segments in 10 retention periods", created)
		}
	})
}

func TestLargeSegmentRollsWithoutMemory(t *testing.T) {
	suite.LongOnly(t)
	withFullSizeLog(t, log.Background, func(tt *task.Task, n *node, l *log.Log) {
		l.LimitSegments(func(int64) bool { return false })
		rollEveryBatch(t, tt, n, l, 10)
		for range 70 {
			appendOne(t, tt, n, l, records(1, 512<<10, n.clock.wall))
		}
		if got := len(bases(t, n.disk)); got != 3 {
			t.Errorf("%d segments, want 3", got)
		}
	})
}
