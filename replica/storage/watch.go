package storage

import (
	"fmt"

	"odradek/core/log"
	"odradek/core/task"
)

// Writes to open files keep succeeding after an operator or a script has removed, emptied or
// unmounted them, but a restart would not find what they have stored. With every check of its
// progress, a shard therefore looks up its journal and active segments by their paths. If they are
// gone, the log directory fails, as it does in Apache Kafka.

// idleLogsPerCheck is the number of logs that a shard checks in turn, in addition to those that
// have had appends. It bounds the cost of idle partitions.
const idleLogsPerCheck = 128

const (
	journalRemedy = "if the log directory was moved or unmounted, put it back; if only the journal " +
		"is lost, delete what remains of it and " + journalNoteName + "; then restart the node; if " +
		"the whole directory is lost, see how to replace a node's disks in docs/operate/disks.md"
	segmentRemedy = "restart the node, which recovers what it can and reports any missing records"
)

// fileWatch is the state of watchFiles.
type fileWatch struct {
	running bool
	// next is the argument of Store.HostedLog for the next idle log.
	next int
}

// watchFiles starts a check of this shard's files, unless the last one is still running.
func (d *Dir) watchFiles() {
	if d.files.running {
		return
	}
	d.files.running = true
	d.Journal.Watch(func(released []string, err error) {
		for _, name := range released {
			d.store.World.Log.Warn("a journal file is gone; checkpointing the logs that need it",
				"file", d.PathOf(name))
		}
		if err != nil {
			d.failAfter(err, journalRemedy, func(_ *task.Task, own *Dir) { own.Logs.StopBuffering() })
			return
		}
		d.Logs.WatchSegments(d.nextIdleLogs(), func(err error) {
			if err != nil {
				d.failAfter(err, segmentRemedy, restoreOpenSegments)
				return
			}
			d.files.running = false
		})
	})
}

// nextIdleLogs returns the logs whose turn it is. They may be in other directories.
func (d *Dir) nextIdleLogs() (logs []*log.Log) {
	s := d.store
	if s.metadataLog != nil {
		logs = append(logs, s.metadataLog)
	}
	for range idleLogsPerCheck {
		l := s.HostedLog(d.files.next)
		if l == nil {
			d.files.next = 0
			break
		}
		logs = append(logs, l)
		d.files.next++
	}
	return logs
}

// failAfter fails a directory that has lost a file. Each shard first calls save, to write the
// records that would be lost with the process.
func (d *Dir) failAfter(lost error, remedy string, save func(*task.Task, *Dir)) {
	s := d.store
	s.World.Loop.Spawn("fail a log directory that has lost files", func(t *task.Task) {
		s.shards.OnAll(t, "save the open logs", func(t *task.Task, other *Store) {
			if own := other.All[d.Index]; own.Logs != nil && own.failed == nil && !other.Stopping {
				save(t, own)
			}
		})
		if s.Stopping {
			return // a clean shutdown saves the logs itself, and needs no journal
		}
		d.Fail(fmt.Errorf("%w while the node was using it; %s", lost, remedy))
	})
}

// restoreOpenSegments restores the removed segments of all of the shard's logs, because what has
// removed one has probably removed more.
func restoreOpenSegments(t *task.Task, d *Dir) {
	s := d.store
	if s.metadataLog != nil {
		s.metadataLog.RestoreOpenSegments(t)
	}
	for i := 0; s.HostedLog(i) != nil; i++ {
		s.HostedLog(i).RestoreOpenSegments(t)
		t.Pace(1)
	}
}
