package storage

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// Reconcile compares the recovered logs with the metadata. It returns the new names of directories
// that were moved aside.
func (s *Store) Reconcile(t *task.Task, found *log.Recovered, removed []kafka.TopicID) (
	aside []string, err error) {
	exists := func(id kafka.TopicPartition) bool { return s.Image.Partition(id) != nil }
	if aside, err = s.dropUnassigned(t, found, exists, removed); err != nil {
		return nil, err
	}
	namesakes := false
	for topic := range s.Image.Topics() {
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if _, ok := found.Find(id); !ok && slices.Contains(p.Replicas, s.Node.NodeID) {
				s.checkMissingLog(found, topic, id, p)
				if found.WhyMissing(id) == nil {
					namesakes = found.ForgetNamesake(topic.Name, id.Partition) || namesakes
				}
			}
		}
	}
	if namesakes {
		err = found.RewriteRecoveryPoints(t, s.World.Disk)
	}
	return aside, err
}

// dropUnassigned discards recovered and missing logs that are not assigned to this node. It returns
// the new names of directories that were moved aside.
func (s *Store) dropUnassigned(t *task.Task, found *log.Recovered,
	has func(id kafka.TopicPartition) bool, removed []kafka.TopicID) (aside []string, err error) {
	found.ForgetMissing(has)
	stays := func(id kafka.TopicPartition) bool {
		return id.Topic == kafka.MetadataTopicID() || has(id)
	}
	for _, known := range found.Logs {
		if stays(known.Partition) {
			continue
		}
		dir, err := s.dropUnknown(t, known, slices.Contains(removed, known.Partition.Topic))
		if err != nil {
			return nil, err
		}
		if dir != "" {
			aside = append(aside, dir)
		}
	}
	found.ForgetLogs(stays)
	return aside, nil
}

// dropUnknown deletes the log of a topic that was deleted just before the node stopped, because a
// new topic may need the directory name. Any other unknown log is moved aside, because the metadata
// may be older than the log.
func (s *Store) dropUnknown(t *task.Task, known *log.RecoveredLog, removed bool) (
	aside string, err error) {
	l, err := log.Open(t, s.Logs, known, log.DefaultConfig())
	if err == nil && removed {
		s.World.Trace.Event("orphan removed", known.Dir, int64(known.LogEndOffset()), 0)
		err = l.Remove(t)
	} else if err == nil {
		s.World.Trace.Event("unknown log set aside", known.Dir, int64(known.LogEndOffset()), 0)
		aside, err = l.SetAside(t)
	}
	if err != nil {
		return "", fmt.Errorf("remove or move aside a log that is not in the metadata: %w", err)
	}
	return aside, nil
}

// checkMissingLog keeps a partition without a log offline if there is evidence that it had records,
// which an empty log would hide. Without evidence, the partition was about to be created.
func (s *Store) checkMissingLog(found *log.Recovered, topic *image.Topic, id kafka.TopicPartition,
	p *image.Partition) {
	dir := log.DirName(topic.Name, id.Partition)
	switch at := p.Directory(s.Node.NodeID); {
	case found.WhyMissing(id) != nil:
	case slices.Contains(found.Strays, dir):
		found.Miss(topic.Name, id, "cannot read partition.metadata in %s; if the directory is a "+
			"symbolic link, restore its target; otherwise write the lines \"version: 0\" and \"topic_id: "+
			"%s\" to that file to recover the records", dir, topic.ID)
	case at.IsAssigned() && at != record.UUID(s.DirectoryID):
		found.Miss(topic.Name, id, "it is in another log directory, the one with directory.id=%s; "+
			"move its directory %s here, or link it", kafka.TopicID(at), dir)
	case found.RecoveryPoint(topic.Name, id.Partition) > 0 && (found.FromKafka || p.LeaderEpoch > 0):
		// In leader epoch 0, the recovery point belongs to a deleted topic of the same name, and a crash
		// interrupted the creation.
		found.Miss(topic.Name, id, "the directory %s is missing but had records up to offset %d; "+
			"restore it or, to start with an empty log, remove its line from "+
			"recovery-point-offset-checkpoint", dir,
			found.RecoveryPoint(topic.Name, id.Partition))
	}
}

// RemoveLeftovers finishes interrupted deletions in the background.
func (s *Store) RemoveLeftovers(found *log.Recovered) {
	s.World.Loop.Spawn("remove what deletions left", func(t *task.Task) {
		for _, dir := range found.Leftovers {
			if err := log.RemoveLeftover(t, s.World.Disk, dir); err != nil {
				s.DiskFailed(err)
				return
			}
		}
	})
}

// ReconcileInCluster is like Reconcile for a cluster node, which re-replicates missing logs from
// other brokers.
func (s *Store) ReconcileInCluster(t *task.Task, found *log.Recovered, now *image.Image,
	removed []kafka.TopicID) (aside []string, err error) {
	return s.dropUnassigned(t, found, func(id kafka.TopicPartition) bool {
		p := now.Partition(id)
		return p != nil && slices.Contains(p.Replicas, s.Node.NodeID)
	}, removed)
}
