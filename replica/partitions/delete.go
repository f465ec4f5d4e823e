package partitions

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica/storage"
)

// concurrentDropsMax limits the partitions that a shard deletes concurrently. They share journal
// commits and directory syncs.
const concurrentDropsMax = 16

// appendHosted appends the hosted partitions of a deleted topic, and forgets the others.
func (tbl *Table) appendHosted(list []*Hosted, topic *image.Topic) []*Hosted {
	for i := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if hosted := tbl.byID[id]; hosted != nil {
			list = append(list, hosted)
		} else {
			tbl.store.Unplace(id)
		}
	}
	return list
}

// dropAll removes partitions of deleted topics. If keep is set, their logs become stray logs
// instead of being deleted.
func (tbl *Table) dropAll(t *task.Task, list []*Hosted, keep bool) {
	task.Each(t, "delete a partition", len(list), concurrentDropsMax, func(t *task.Task, i int) {
		id := list[i].Partition
		if hosted := tbl.byID[id]; hosted != nil && !keep {
			tbl.Drop(t, hosted)
		} else if hosted != nil {
			tbl.DropAndKeep(t, hosted, "the recovered quorum does not know the topic")
		}
		tbl.store.Unplace(id)
	})
}

// DropReassigned removes a topic's partitions that have been reassigned to other brokers.
func (tbl *Table) DropReassigned(t *task.Task, change image.TopicChange) {
	topic := change.New
	for i, p := range Changed(change) {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		hosted := tbl.byID[id]
		if tbl.Node.Cluster == nil || slices.Contains(p.Replicas, tbl.Node.NodeID) {
			continue
		}
		if hosted == nil {
			if tbl.store.IsUnavailable(id) {
				tbl.store.Discard(id)
			}
			continue
		}
		tbl.World.Trace.Event("moved away", topic.Name, int64(i), int64(p.LeaderEpoch))
		tbl.store.Discard(id)
		old := p // if the previous state is unknown, nothing counts as replaced or handed over
		if change.Old != nil && change.Old.Partition(id.Partition) != nil {
			old = change.Old.Partition(id.Partition)
		}
		if tbl.isReplaced(old, p) || hosted.isEmpty() {
			tbl.Drop(t, hosted)
		} else {
			handedOver := tbl.wasInSync(old, p) && p.Leader != old.Leader &&
				slices.Contains(old.ISR, p.Leader)
			tbl.setAside(t, hosted, func(name string) {
				tbl.observer.Reassigned(hosted, hosted.Dir.MarkUnassigned(name, id), handedOver)
			})
		}
		tbl.routes.byID[topic.ID].Partitions[i].Hosted = nil
	}
}

// isReplaced reports whether a removed replica is known to be redundant. If the reassignment has
// completed, its new replicas have validated every batch. If it was cancelled, the original ones
// remain.
func (tbl *Table) isReplaced(old, p *image.Partition) bool {
	wasNew := slices.Contains(old.AddingReplicas, tbl.Node.NodeID)
	return wasNew || (len(old.AddingReplicas) > 0 && tbl.wasInSync(old, p))
}

// wasInSync reports whether a removed replica was in the ISR until the reassignment ended. Any
// other may have committed records that an unclean election has lost.
func (tbl *Table) wasInSync(old, p *image.Partition) bool {
	return slices.Contains(old.ISR, tbl.Node.NodeID) && p.LeaderEpoch <= old.LeaderEpoch+1
}

func (h *Hosted) isEmpty() bool {
	return h.Log.Failed() == nil && h.Log.LocalStartOffset() >= h.Log.LogEndOffset()
}

// DropAndKeep removes a partition from the shard, sets its log aside and logs the reason.
func (tbl *Table) DropAndKeep(t *task.Task, hosted *Hosted, reason string) {
	tbl.setAside(t, hosted, func(stray string) {
		tbl.World.Log.Warn("set a log aside", hosted.LogAttrs("reason", reason,
			"directory", hosted.Dir.PathOf(stray), "remedy", storage.StrayRemedy)...)
	})
}

// setAside removes a partition from the shard and keeps its log as a stray. If the log had files,
// it calls done with the stray directory's name.
func (tbl *Table) setAside(t *task.Task, hosted *Hosted, done func(stray string)) {
	tbl.dispose(t, hosted, func(t *task.Task) {
		if stray, err := hosted.Dir.SetAside(t, hosted.Log); err != nil {
			hosted.Dir.Fail(err)
		} else if stray != "" {
			done(stray)
		}
	})
}

// Drop removes a partition from the shard and deletes its log.
func (tbl *Table) Drop(t *task.Task, hosted *Hosted) {
	tbl.dispose(t, hosted, func(t *task.Task) {
		if err := hosted.Log.Remove(t); err != nil {
			hosted.Dir.Fail(err)
		}
	})
}

// retire removes a partition from the shard and ends its role.
func (tbl *Table) retire(t *task.Task, hosted *Hosted) {
	hosted.tryAwaitIdle(t, nil) // continue even if it is busy: a retired partition accepts no appends
	hosted.Retired = true
	tbl.remove(hosted.Partition)
	led := hosted.Leads()
	if hosted.Retire(); led {
		tbl.endLeadership(hosted)
	}
	tbl.observer.AssignmentChanged(hosted)
	tbl.releaseSlot(hosted)
}

// isDeletion reports whether a change deletes a topic, or replaces it with one of the same name.
func isDeletion(c image.TopicChange) bool {
	return c.Old != nil && (c.New == nil || c.New.ID != c.Old.ID)
}

// DropDeleted removes the partitions of deleted topics, before the shard switches to the new image.
// If the image comes from a forked quorum, a topic may be missing although it was never deleted.
func (tbl *Table) DropDeleted(t *task.Task, changes []image.TopicChange, forked bool) {
	var list []*Hosted
	tbl.deleting = map[kafka.TopicID]bool{}
	for _, change := range changes {
		if isDeletion(change) {
			tbl.deleting[change.Old.ID] = true
		}
	}
	for _, change := range changes {
		if isDeletion(change) {
			list = tbl.appendHosted(list, change.Old)
			t.Pace(change.Old.PartitionCount())
		}
	}
	tbl.dropAll(t, list, forked)
}

// DropRoutes removes the routes of deleted topics and returns their names. It follows DropDeleted,
// once the shard has switched to the new image.
func (tbl *Table) DropRoutes(changes []image.TopicChange) []string {
	tbl.deleting = nil
	var deleted []string
	for _, change := range changes {
		if isDeletion(change) {
			tbl.dropRoute(change.Old)
			deleted = append(deleted, change.Old.Name)
		}
	}
	return deleted
}
