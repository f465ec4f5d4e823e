package log_test

import (
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/internal/testing/suite"
)

func TestShutdownIsCleanAfterATransientError(t *testing.T) {
	for name, failure := range map[string]error{
		".snapshot": env.ErrHung, "leader-epoch": env.ErrNoDescriptors,
	} {
		disk := disktest.New()
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
			mustAppend(t, l, records(1, 100, n.clock.wall), 0)
			disk.Before = func(op disktest.Op) error {
				if op.Kind != "create" || !strings.Contains(op.Name, name) {
					return nil
				}
				disk.Before = nil
				return failure
			}
			if err := n.close(tt, l); err != nil || disk.Before != nil {
				t.Errorf("%s: error %v, injected: %v", name, err, disk.Before == nil)
			}
		})
	}
}

func TestFlushedRecordsAfterALongGapSurviveAKill(t *testing.T) {
	const far = 1 << 32
	config := log.DefaultConfig()
	config.FlushPolicy = log.Background
	disk := disktest.New()
	withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, records(1, 100, n.clock.wall), 0)
		b := records(1, 100, n.clock.wall)
		b.SetBaseOffset(far)
		suite.NoError(t, l.AppendFetched(b))
		suite.NoError(t, l.AwaitFlushed(tt, far+1, kafka.Never))
		disk = disk.Kill()
	})
	withLog(t, disk, config, func(_ *task.Task, _ *node, l *log.Log) {
		if l.LogEndOffset() != far+1 {
			t.Errorf("the log ends at offset %d", l.LogEndOffset())
		}
	})
}
