package partitions

import (
	"slices"

	"odradek/broker/internal/storage"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// dropTopic removes the partitions of a deleted topic. keep sets their logs aside.
func (s *Table) dropTopic(t *task.Task, topic *image.Topic, keep bool) {
	for i := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if hosted := s.byID[id]; hosted != nil && !keep {
			s.Drop(t, hosted)
		} else if hosted != nil {
			s.DropAndKeep(t, hosted, "the recovered quorum does not know the topic")
		}
		s.store.Forget(id)
	}
}

// DropReassigned removes a topic's partitions that have been reassigned to other brokers.
func (s *Table) DropReassigned(t *task.Task, change image.TopicChange) {
	topic := change.New
	for i, p := range Changed(change) {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		hosted := s.byID[id]
		if s.Node.Cluster == nil || slices.Contains(p.Replicas, s.Node.NodeID) {
			continue
		}
		if hosted == nil {
			if s.store.IsUnavailable(id) {
				s.store.Discard(id)
			}
			continue
		}
		s.World.Trace.Event("moved away", topic.Name, int64(i), int64(p.LeaderEpoch))
		s.store.Discard(id)
		if hadAdditions(change.Old, id.Partition) || hosted.isEmpty() {
			s.Drop(t, hosted)
		} else {
			s.setAside(t, hosted, func(stray string) { s.observer.Reassigned(hosted, stray) })
		}
		s.routes.byID[topic.ID].Partitions[i].Hosted = nil
	}
}

// hadAdditions reports whether a reassignment was adding replicas. If it has completed, they have
// validated every batch. If it was cancelled, the original replicas remain.
func hadAdditions(old *image.Topic, partition kafka.Partition) bool {
	return old != nil && old.Partition(partition) != nil &&
		len(old.Partition(partition).AddingReplicas) > 0
}

func (h *Hosted) isEmpty() bool {
	return h.Log.Failed() == nil && h.Log.LogStartOffset() >= h.Log.LogEndOffset()
}

// DropAndKeep removes a partition from the shard, sets its log aside and logs the reason.
func (s *Table) DropAndKeep(t *task.Task, hosted *Hosted, reason string) {
	s.setAside(t, hosted, func(stray string) {
		s.World.Log.Warn("set a log aside", hosted.LogAttrs("reason", reason,
			"directory", hosted.Dir.PathOf(stray), "remedy", storage.StrayRemedy)...)
	})
}

// setAside removes a partition from the shard, and calls done with its stray, if it had files.
func (s *Table) setAside(t *task.Task, hosted *Hosted, done func(stray string)) {
	s.dispose(t, hosted, func(t *task.Task) {
		if stray, err := hosted.Dir.SetAside(t, hosted.Log); err != nil {
			hosted.Dir.Fail(err)
		} else if stray != "" {
			done(stray)
		}
	})
}

// Drop removes a partition from the shard and deletes its log.
func (s *Table) Drop(t *task.Task, hosted *Hosted) {
	s.dispose(t, hosted, func(t *task.Task) {
		if err := hosted.Log.Remove(t); err != nil {
			hosted.Dir.Fail(err)
		}
	})
}

// retire removes a partition from the shard and ends its role.
func (s *Table) retire(t *task.Task, hosted *Hosted) {
	hosted.tryAwaitIdle(t, nil) // a retired partition takes no appends, so it need not be idle
	hosted.Retired = true
	s.remove(hosted.Partition)
	led := hosted.Leads()
	if hosted.Retire(); led {
		s.endLeadership(hosted)
	}
	s.observer.AssignmentChanged(hosted)
	s.releaseSlot(hosted)
}

// isDeletion reports whether a change deletes a topic, or replaces it with one of the same name.
func isDeletion(c image.TopicChange) bool {
	return c.Old != nil && (c.New == nil || c.New.ID != c.Old.ID)
}

// DropDeleted removes the partitions of deleted topics, before the shard switches to the new image.
// If that is of a forked quorum, a topic may be missing although it was never deleted.
func (s *Table) DropDeleted(t *task.Task, changes []image.TopicChange, forked bool) {
	for _, change := range changes {
		if isDeletion(change) {
			s.deleting = append(s.deleting, change.Old.ID)
		}
	}
	for _, change := range changes {
		if isDeletion(change) {
			s.dropTopic(t, change.Old, forked)
		}
	}
}

// DropRoutes completes DropDeleted after the switch. It returns the names of the deleted topics.
func (s *Table) DropRoutes(changes []image.TopicChange) []string {
	s.deleting = nil
	var deleted []string
	for _, change := range changes {
		if isDeletion(change) {
			s.dropRoute(change.Old)
			deleted = append(deleted, change.Old.Name)
		}
	}
	return deleted
}
