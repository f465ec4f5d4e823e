package partitions

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// dropTopic lets go of a deleted topic's partitions.
func (s *Table) dropTopic(t *task.Task, topic *image.Topic) {
	for i := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if host := s.hosts[id]; host != nil {
			s.Drop(t, host)
		}
	}
}

// DropReassigned lets go of a topic's partitions that have moved to other brokers: those have all of it.
func (s *Table) DropReassigned(t *task.Task, topic *image.Topic) {
	for i, p := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		host := s.hosts[id]
		if host == nil || s.Node.Cluster == nil || slices.Contains(p.Replicas, s.Node.NodeID) {
			continue
		}
		s.World.Trace.Event("moved away", topic.Name, int64(i), int64(p.LeaderEpoch))
		s.store.Discard(id)
		s.Drop(t, host)
	}
}

// Drop lets go of a partition, and deletes its log.
func (s *Table) Drop(t *task.Task, host *Hosted) {
	host.awaitCut(t)
	host.Retired = true
	s.removeHost(host.Partition)
	if host.Leads() {
		host.Retire()
		s.endLeadership(host)
	}
	if err := host.Log.Remove(t); err != nil {
		s.DiskFailed(err)
	}
}

// isDeletion reports whether a change deletes a topic, or replaces it with one of the same name.
func isDeletion(c image.TopicChange) bool {
	return c.Old != nil && (c.New == nil || c.New.ID != c.Old.ID)
}

// DropDeleted removes the partitions of deleted topics, before the shard switches to the new image.
func (s *Table) DropDeleted(t *task.Task, changes []image.TopicChange) {
	for _, change := range changes {
		if isDeletion(change) {
			s.leaving = append(s.leaving, change.Old.ID)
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
	s.leaving = nil
	var deleted []string
	for _, change := range changes {
		if isDeletion(change) {
			s.dropRoute(change.Old)
			deleted = append(deleted, change.Old.Name)
		}
	}
	return deleted
}
