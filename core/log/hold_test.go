package log_test

import (
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// The first offsets of a log count as flushed only after the hold on them is released.
func TestFirstRecordsAreHeld(t *testing.T) {
	appendThree := func(tt *task.Task, l *log.Log) error {
		mustAppend(t, l, records(3, 100, 1), 0)
		return l.AwaitFlushed(tt, 3, kafka.Never)
	}
	for name, reachThree := range map[string]func(*task.Task, *log.Log) error{
		"Append":  appendThree,
		"StartAt": func(tt *task.Task, l *log.Log) error { return l.StartAt(tt, 3) },
		"ContinueAt": func(tt *task.Task, l *log.Log) error {
			return l.ContinueAt(tt, log.RemotePrefix{End: 3})
		},
		"Truncate": func(tt *task.Task, l *log.Log) error {
			mustAppend(t, l, records(9, 100, 1), 0)
			suite.NoError(t, l.Truncate(tt, 0))
			return appendThree(tt, l)
		},
	} {
		for _, policy := range []log.FlushPolicy{log.Durable, log.Background} {
			config := log.DefaultConfig()
			config.FlushPolicy = policy
			withLog(t, disktest.New(), config, func(tt *task.Task, n *node, l *log.Log) {
				whileHeld := kafka.NoOffset
				n.home.OnFirstRecords = func(l *log.Log, _ kafka.TopicPartition) {
					release := l.HoldFlush()
					n.home.Loop.Spawn("release", func(tt *task.Task) {
						for range 200 {
							tt.Yield()
						}
						whileHeld = l.FlushedEndOffset()
						release()
					})
				}
				err := reachThree(tt, l)
				if err != nil || whileHeld != 0 || l.FlushedEndOffset() != 3 {
					t.Errorf("%s, policy %v: flushed to %d while held, and then to %d: %v", name, policy,
						whileHeld, l.FlushedEndOffset(), err)
				}
			})
		}
	}
}
