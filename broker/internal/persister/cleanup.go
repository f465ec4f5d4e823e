package persister

import (
	"fmt"
	"time"

	"odradek/broker/coordinators"
	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// The state topic has no retention and no compaction, so its leader prunes it. The leader appends a
// snapshot of every live key, waits until the snapshots are committed, and advances the log start
// offset to the first of them:
//
//	| snapshots, updates, tombstones | a snapshot of every live key, and new updates |
//	                                 ^ the new log start offset

const (
	// redundantRecordsMax is the number of redundant (superseded) records that triggers pruning before
	// the next periodic pass. It bounds the replay after a failover, regardless of the write rate.
	redundantRecordsMax = 100_000
	// cleanupPause is the delay between passes, which keeps a failing pass from spinning.
	cleanupPause = time.Second
	// concurrentCleanupsMax is how many partitions a pass handles at a time.
	concurrentCleanupsMax = 16
	// syncPollInterval is how often pruning checks for a checkpoint under flush.policy=background.
	syncPollInterval = 50 * time.Millisecond
)

// cleaner is the task that removes the state of deleted topics and prunes the logs of a shard's
// share coordinators. Failures are retried in the next pass.
type cleaner struct {
	*Client
	redundantMax int
	// requested is set if a pass is needed before the next periodic one. wake is signalled when it is
	// set.
	requested bool
	wake      task.Signal
}

func startCleaner(client *Client) *cleaner {
	c := &cleaner{Client: client,
		redundantMax: client.World.Limit("redundant share state records", 4, redundantRecordsMax)}
	client.World.Loop.Spawn("clean up share state", c.run)
	return c
}

// TopicsDeleted starts removing the share state of topics that are no longer in the metadata.
func (c *Client) TopicsDeleted(names []string) {
	if len(names) > 0 && c.cleaner != nil {
		c.cleaner.request()
	}
}

// checkGrowth requests a pass if a coordinator's log has too many redundant records.
func (c *cleaner) checkGrowth(coord *coordinators.Coordinator) {
	if machine := machineOf(coord); machine != nil && c.needsPruning(machine) {
		c.request()
	}
}

func (c *cleaner) needsPruning(machine *sharestate.Coordinator) bool {
	return machine.Redundant() > c.redundantMax+machine.Len()
}

func (c *cleaner) request() {
	c.requested = true
	c.wake.Notify()
}

func (c *cleaner) run(t *task.Task) {
	settings := &c.Node.Share
	interval := kafka.Milliseconds(min(settings.PruneIntervalMs, settings.ColdSnapshotIntervalMs))
	for next := t.Now().Plus(interval); ; t.Sleep(min(interval, cleanupPause)) {
		if !c.requested {
			_ = c.wake.Wait(t, next, "share state to clean up") // a timeout starts the periodic pass
		}
		periodic := t.Now() >= next
		if c.requested = false; periodic {
			next = t.Now().Plus(interval)
		}
		all := c.router.CoordinatorsOf(&c.router.Kinds.Share)
		task.Each(t, "clean up a share coordinator", len(all), concurrentCleanupsMax,
			func(t *task.Task, i int) {
				if err := c.clean(t, all[i], periodic); err != nil && c.hostedOf(all[i]) != nil {
					c.World.Log.Warn("share state cleanup failed; retrying later", "topic", all[i].Topic,
						"partition", all[i].Partition, "error", err,
						"remedy", "check the partition's ISR and the topic's max.message.bytes")
				}
			})
	}
}

func (c *cleaner) clean(t *task.Task, coord *coordinators.Coordinator, periodic bool) error {
	machine, hosted := machineOf(coord), c.hostedOf(coord)
	if machine == nil || hosted == nil || !c.Serving || c.Stopping {
		return nil
	}
	scan := machine.BeginScan()
	deleted := func(id kafka.TopicID) bool { return c.Image.TopicByID(id) == nil }
	if code := coord.Execute(t, func(coordinator.Machine, coordinator.Moment) coordinator.Decision {
		return machine.RemoveTopics(scan, deleted)
	}); code != kafka.None {
		return fmt.Errorf("write tombstones: %w", code)
	}
	if periodic && machine.Redundant() > 0 || c.needsPruning(machine) {
		return c.prune(t, coord, machine, hosted)
	}
	return nil
}

// prune writes a snapshot of every key. Once the snapshots are committed, it deletes the earlier
// records.
func (c *cleaner) prune(t *task.Task, coord *coordinators.Coordinator,
	machine *sharestate.Coordinator, hosted *partitions.Hosted) error {
	start, scan := hosted.Log.LogEndOffset(), machine.BeginScan()
	// First check that the partition can commit. If it cannot, each pass would only add more
	// uncommitted snapshots.
	if err := hosted.AwaitAcknowledged(t, start, t.Now().Plus(c.timeout())); err != nil {
		return fmt.Errorf("wait for the high watermark: %w", err)
	}
	if code := coord.Execute(t,
		func(_ coordinator.Machine, m coordinator.Moment) coordinator.Decision {
			return machine.SnapshotAll(m, scan)
		}); code != kafka.None {
		return fmt.Errorf("write snapshots: %w", code)
	}
	if err := c.awaitDurable(t, hosted); err != nil {
		return fmt.Errorf("commit snapshots: %w", err)
	}
	if machineOf(coord) != machine || c.Stopping {
		return nil // leadership was lost, and the snapshots may have been truncated
	}
	before := hosted.Log.LogStartOffset()
	if err := hosted.Log.DeleteRecords(start); err != nil {
		return fmt.Errorf("delete records: %w", err)
	}
	machine.Pruned(scan)
	c.metrics.pruned += int64(hosted.Log.LogStartOffset() - before)
	c.World.Trace.Sometimes("the share state topic is pruned", true)
	c.World.Log.Debug("pruned share state", hosted.LogAttrs("log_start_offset", start)...)
	return nil
}

// awaitDurable waits until the current log is committed and on the leader's disk. Under
// flush.policy=background, a power loss could otherwise keep the deletion and lose the snapshots.
func (c *cleaner) awaitDurable(t *task.Task, hosted *partitions.Hosted) error {
	end := hosted.Log.LogEndOffset()
	err := hosted.AwaitAcknowledged(t, end, t.Now().Plus(c.timeout()))
	if err != nil || c.Node.FlushDurable || hosted.Retired {
		return err
	}
	hosted.Log.RequestCheckpoint()
	for deadline := t.Now().Plus(c.timeout()); hosted.Log.SyncedEndOffset() < end; {
		if t.Now() >= deadline {
			return task.ErrDeadline
		}
		t.Sleep(syncPollInterval)
	}
	return nil
}
