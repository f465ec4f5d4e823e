package partitions

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// dropTopic removes the partitions of a deleted topic.
func (s *Table) dropTopic(t *task.Task, topic *image.Topic) {
	for i := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if hosted := s.byID[id]; hosted != nil {
			s.Drop(t, hosted)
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
		s.Drop(t, hosted)
		s.routes.byID[topic.ID].Partitions[i].Hosted = nil
	}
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
}

// isDeletion reports whether a change deletes a topic, or replaces it with one of the same name.
func isDeletion(c image.TopicChange) bool {
	return c.Old != nil && (c.New == nil || c.New.ID != c.Old.ID)
}

// DropDeleted removes the partitions of deleted topics, before the shard switches to the new image.
func (s *Table) DropDeleted(t *task.Task, changes []image.TopicChange) {
	for _, change := range changes {
		if isDeletion(change) {
			s.deleting = append(s.deleting, change.Old.ID)
		}
	}
	for _, change := range changes {
		if isDeletion(change) {
			s.dropTopic(t, change.Old)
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
