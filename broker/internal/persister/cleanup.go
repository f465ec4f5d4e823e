package persister

import (
	"fmt"
	"time"

	"odradek/broker/coordinators"
	"odradek/broker/internal/partitions"
	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate"
	"odradek/core/kafka"
	"odradek/core/task"
)

// The state topic has no retention and no compaction. Its leader prunes it:
//
//	| snapshots, updates, tombstones | a snapshot of every live key, and new updates |
//	                                 ^ the new log start offset ...                  ^ once this
//	                                                                                   is committed

const (
	// redundantRecordsMax is how many redundant records start pruning before its interval. It bounds
	// the replay after a failover, however fast a queue is.
	redundantRecordsMax = 100_000
	// cleanupPause separates passes, so that one that fails does not spin.
	cleanupPause = time.Second
	// concurrentCleanupsMax is how many partitions a pass handles at a time.
	concurrentCleanupsMax = 16
	// syncPollInterval is how often pruning checks for a checkpoint under flush.policy=background.
	syncPollInterval = 50 * time.Millisecond
)

// cleaner is the task that removes the state of deleted topics and prunes the logs of a shard's
// share coordinators. The next pass retries whatever fails.
type cleaner struct {
	*Client
	redundantMax int
	// requested is set if a pass is needed before the interval ends, and wake signals it.
	requested bool
	wake      task.Signal
}

func startCleaner(s *Client) *cleaner {
	c := &cleaner{Client: s,
		redundantMax: s.World.Limit("redundant share state records", 4, redundantRecordsMax)}
	s.World.Loop.Spawn("clean up share state", c.run)
	return c
}

// TopicsDeleted starts removing the share state of topics that are no longer in the metadata.
func (s *Client) TopicsDeleted(names []string) {
	if len(names) > 0 && s.cleaner != nil {
		s.cleaner.request()
	}
}

// checkGrowth requests a pass if a coordinator's log has too many redundant records.
func (s *cleaner) checkGrowth(c *coordinators.Coordinator) {
	if machine := machineOf(c); machine != nil && s.overgrown(machine) {
		s.request()
	}
}

func (s *cleaner) overgrown(machine *sharestate.Coordinator) bool {
	return machine.Redundant() > s.redundantMax+machine.Len()
}

func (s *cleaner) request() {
	s.requested = true
	s.wake.Notify()
}

func (s *cleaner) run(t *task.Task) {
	settings := &s.Node.Share
	interval := kafka.Milliseconds(min(settings.PruneIntervalMs, settings.ColdSnapshotIntervalMs))
	for next := t.Now().Plus(interval); ; t.Sleep(min(interval, cleanupPause)) {
		if !s.requested {
			_ = s.wake.Wait(t, next, "share state to clean up") // a timeout starts the periodic pass
		}
		periodic := t.Now() >= next
		if s.requested = false; periodic {
			next = t.Now().Plus(interval)
		}
		all := s.router.CoordinatorsOf(&s.router.Kinds.Share)
		task.Each(t, "clean up a share coordinator", len(all), concurrentCleanupsMax,
			func(t *task.Task, i int) {
				if err := s.clean(t, all[i], periodic); err != nil && s.hostedOf(all[i]) != nil {
					s.World.Log.Warn("share state cleanup failed; retrying later", "topic", all[i].Topic,
						"partition", all[i].Partition, "error", err,
						"remedy", "check the partition's ISR and the topic's max.message.bytes")
				}
			})
	}
}

func (s *cleaner) clean(t *task.Task, c *coordinators.Coordinator, periodic bool) error {
	machine, hosted := machineOf(c), s.hostedOf(c)
	if machine == nil || hosted == nil || !s.Serving || s.Stopping {
		return nil
	}
	scan := machine.BeginScan()
	deleted := func(id kafka.TopicID) bool { return s.Image.TopicByID(id) == nil }
	if code := c.Ask(t, func(coordinator.Machine, coordinator.Moment) coordinator.Decision {
		return machine.RemoveTopics(scan, deleted)
	}); code != kafka.None {
		return fmt.Errorf("write tombstones: %w", code)
	}
	if periodic && machine.Redundant() > 0 || s.overgrown(machine) {
		return s.prune(t, c, machine, hosted)
	}
	return nil
}

// prune writes a snapshot of every key, and deletes the log before them once they are committed.
func (s *cleaner) prune(t *task.Task, c *coordinators.Coordinator,
	machine *sharestate.Coordinator, hosted *partitions.Hosted) error {
	start, scan := hosted.Log.LogEndOffset(), machine.BeginScan()
	// Snapshots would only pile up in a partition that cannot commit.
	if err := hosted.AwaitAcknowledged(t, start, t.Now().Plus(s.timeout())); err != nil {
		return fmt.Errorf("wait for the high watermark: %w", err)
	}
	if code := c.Ask(t, func(_ coordinator.Machine, m coordinator.Moment) coordinator.Decision {
		return machine.SnapshotAll(m, scan)
	}); code != kafka.None {
		return fmt.Errorf("write snapshots: %w", code)
	}
	if err := s.awaitDurable(t, hosted); err != nil {
		return fmt.Errorf("commit snapshots: %w", err)
	}
	if machineOf(c) != machine || s.Stopping {
		return nil // leadership was lost, and the snapshots may have been truncated
	}
	before := hosted.Log.LogStartOffset()
	if err := hosted.Log.DeleteRecords(start); err != nil {
		return fmt.Errorf("delete records: %w", err)
	}
	machine.Pruned(scan)
	s.metrics.pruned += int64(hosted.Log.LogStartOffset() - before)
	s.World.Trace.Sometimes("the share state topic is pruned", true)
	s.World.Log.Debug("pruned share state", hosted.LogAttrs("log_start_offset", start)...)
	return nil
}

// awaitDurable waits until the current log is committed and on the leader's disk. Under
// flush.policy=background, a power loss could otherwise keep the deletion and lose the snapshots.
func (s *cleaner) awaitDurable(t *task.Task, hosted *partitions.Hosted) error {
	end := hosted.Log.LogEndOffset()
	err := hosted.AwaitAcknowledged(t, end, t.Now().Plus(s.timeout()))
	if err != nil || s.Node.FlushDurable || hosted.Retired {
		return err
	}
	hosted.Log.RequestCheckpoint()
	for deadline := t.Now().Plus(s.timeout()); hosted.Log.SyncedEndOffset() < end; {
		if t.Now() >= deadline {
			return task.ErrDeadline
		}
		t.Sleep(syncPollInterval)
	}
	return nil
}
