package storage

import (
	"errors"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// concurrentClosesMax limits the logs that a shard closes concurrently in one directory.
const concurrentClosesMax = 128

// Setup runs a step of startup that changes the directories, on shard 0. A shutdown waits for a
// running step. Once the node is stopping, Setup returns an error.
func (s *Store) Setup(step func() error) (err error) {
	if !s.Stopping {
		s.setups++
		err = step()
		s.setups--
		s.setupDone.Broadcast()
	}
	if err == nil && s.Stopping {
		return errors.New("the node was stopped during startup")
	}
	return err
}

// AwaitSetup waits until no Setup is running.
func (s *Store) AwaitSetup(t *task.Task) {
	for s.setups > 0 {
		_ = s.setupDone.Wait(t, kafka.Never, "a step of startup") // cannot fail without a deadline
	}
}

// Closed is the result of closing one shard's logs in one directory.
type Closed struct {
	logs []log.Left
	// clean is set if nothing failed, and unopened if the shard never opened its journal.
	clean, unopened bool
}

// CloseLogs closes this shard's logs and journals. open lists the open logs of each directory. Both
// open and the result are indexed like Store.All.
func (s *Store) CloseLogs(t *task.Task, open [][]*log.Log) []Closed {
	closed := make([]Closed, len(s.All))
	// The error is ignored, because closed records which directories failed.
	_ = s.eachOnline(t, "close a log directory", func(t *task.Task, d *Dir) error {
		if d.Journal == nil {
			closed[d.Index] = Closed{clean: true, unopened: s.Index() < d.journalCount()}
			return nil
		}
		logs := open[d.Index]
		if d == s.Metadata && s.metadataLog != nil {
			logs = append(logs, s.metadataLog)
		}
		if more, ok := d.openRemaining(t); ok {
			closed[d.Index] = d.closeLogs(t, append(logs, more...))
		}
		return nil
	})
	return closed
}

// openRemaining opens the logs that were recovered after a crash, but not yet opened when the
// shutdown interrupted startup. The caller then closes them, which writes the producer snapshots
// and leader epochs that Kafka expects after a clean shutdown.
func (d *Dir) openRemaining(t *task.Task) (logs []*log.Log, ok bool) {
	s, all := d.store, d.Recovered.Logs
	if s.Serving || d.Recovered.Clean {
		return nil, true
	}
	ok = true
	task.Each(t, "open a log", len(all), concurrentClosesMax, func(t *task.Task, i int) {
		own := s.Owns(all[i].Partition)
		if all[i].Topic == kafka.MetadataTopic {
			own = s.Index() == 0
		}
		if own && !all[i].Released() {
			l, err := d.openRecovered(t, all[i], log.DefaultConfig())
			logs, ok = append(logs, l), ok && err == nil
		}
	})
	return logs, ok
}

func (d *Dir) closeLogs(t *task.Task, logs []*log.Log) Closed {
	c := Closed{logs: make([]log.Left, len(logs)), clean: true}
	// Closing a log writes files, so closing thousands sequentially would take too long.
	task.Each(t, "close a log", len(logs), concurrentClosesMax, func(t *task.Task, i int) {
		// An error only makes the shutdown unclean. The next startup then recovers the log.
		err := logs[i].Close(t)
		left, ok := logs[i].Left()
		c.clean = c.clean && err == nil && ok
		c.logs[i] = left
	})
	if d.Journal.Close(t) != nil {
		c.clean = false // the next startup runs recovery
	}
	return c
}

// Finalize records a clean shutdown and removes the journals, in each directory that all shards
// have closed. It reports whether it finalized every directory. epoch is the broker epoch of this
// process, or -1 if the broker has not registered.
//
// It fails in a directory that lacks the space or the inodes for the files that Apache Kafka reads.
func (s *Store) Finalize(t *task.Task, shards [][]Closed, epoch kafka.BrokerEpoch) bool {
	if err := s.closeCatalog(t); err != nil {
		s.Metadata.Fail(err)
		return false
	}
	var dirs []*Dir
	logs := 0
	err := s.eachOnline(t, "finalize a log directory", func(t *task.Task, d *Dir) error {
		left, ok := d.finalState(shards)
		if !ok {
			return nil
		}
		marked := epoch
		if marked < 0 {
			marked = d.foundEpoch()
		}
		err := log.PutAway(t, d.Disk, d.run, marked, left)
		if err == nil {
			s.World.Trace.Sometimes("an unfinished startup removes its journals", !s.Serving)
			dirs = append(dirs, d)
			logs += len(left)
		}
		return err
	})
	if err == nil {
		err = s.stampClosed(t, dirs)
	}
	if err != nil {
		s.World.Log.Warn("cannot record a clean shutdown", "error", err,
			"remedy", "start and stop this node again before Apache Kafka uses its directories")
	}
	if len(dirs) == len(s.All) && s.Serving {
		s.World.Trace.Event("stopped cleanly", "", int64(logs), 0)
	}
	return len(dirs) == len(s.All)
}

// finalState returns the final state of the directory's logs, or false if its files must not be
// changed.
func (d *Dir) finalState(shards [][]Closed) (logs []log.Left, ok bool) {
	found, unrepaired := d.Recovered, false
	for _, closed := range shards {
		if d.run.Number == 0 || closed == nil || !closed[d.Index].clean {
			return nil, false
		}
		logs = append(logs, closed[d.Index].logs...)
		unrepaired = unrepaired || closed[d.Index].unopened && !found.Clean
	}
	if unrepaired && !found.FromKafka && found.Journal.Run.Number > 0 {
		return nil, false // keep the journals of the previous run for recovery
	}
	if d.store.Serving {
		logs = append(logs, found.LeftMissing(logs)...)
	} else {
		logs = found.Left(logs)
	}
	// Kafka removes the clean shutdown marker only from a broker's log.dirs. In any other directory
	// the marker would survive a run of Kafka, and mark a stale state as clean.
	if unrepaired || !d.holdsPartitions() || !d.store.IsBroker() {
		log.RequireRecovery(logs)
	}
	return logs, true
}
