package log_test

import (
	"errors"
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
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

// A directory that replaces such a log is not taken for it if that would destroy the directory's
// records, or hide the loss of the log's.
func TestAForeignDirectoryIsNotIdentified(t *testing.T) {
	const foreign = "orders-0/00000000000000000500.log"
	for _, policy := range []log.FlushPolicy{log.Durable, log.Background} {
		config := log.DefaultConfig()
		config.FlushPolicy = policy
		disk := disktest.New()
		withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
			mustAppend(t, l, records(1, 100, n.clock.wall), 0)
			suite.NoError(t, errors.Join(l.Checkpoint(tt), l.Roll()))
			mustAppend(t, l, records(1, 100, n.clock.wall), 0)
			suite.NoError(t, l.DeleteRecords(1))
			suite.NoError(t, n.home.Journal.Await(tt, n.home.Journal.Appended(), kafka.Never))
			disk = disk.Kill()
		})
		for _, e := range suite.Must(disk.List("orders-0")) {
			suite.NoError(t, disk.Remove("orders-0/"+e.Name))
		}
		if policy == log.Durable {
			suite.NoError(t, suite.Must(disk.Create(foreign)).WriteAt(records(1, 100, 0), 0))
		}
		withNode(t, disk, func(_ *task.Task, n *node) {
			if len(n.recovered.Missing) != 1 {
				t.Errorf("policy %v: the log is not reported as missing", policy)
			}
		})
		if _, err := disk.Open(foreign); err != nil && policy == log.Durable {
			t.Errorf("the foreign segment is gone: %v", err)
		}
	}
}
