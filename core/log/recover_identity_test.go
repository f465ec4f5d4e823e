package log_test

import (
	"errors"
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/internal/testing/suite"
)

// A directory without partition.metadata still belongs to its log if all synced segments were
// deleted, and a power loss has taken the next one. The journal has that segment's records.
func TestALogWithoutDurableSegmentsIsIdentified(t *testing.T) {
	const deleted, unsynced = "00000000000000000000.log", "00000000000000000001.log"
	for _, lost := range [][]string{{unsynced}, {deleted, unsynced}} {
		disk := disktest.New()
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
			mustAppend(t, l, records(1, 100, n.clock.wall), 0)
			suite.NoError(t, errors.Join(l.Checkpoint(tt), l.Roll()))
			mustAppend(t, l, records(1, 100, n.clock.wall), 0)
			suite.NoError(t, errors.Join(l.DeleteRecords(1), l.AwaitFlushed(tt, 2, kafka.Never)))
			disk = disk.Kill()
		})
		for _, name := range append(lost, "partition.metadata") {
			suite.NoError(t, disk.Remove("orders-0/"+name))
		}
		withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
			if batches, err := contents(tt, l); err != nil || len(batches) != 1 {
				t.Errorf("without %v: %d batches, error %v, missing logs %v", lost, len(batches), err,
					n.recovered.Missing)
			}
		})
	}
}
