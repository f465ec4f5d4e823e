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

// Reconcile compares the recovered logs with the metadata of a standalone node. It returns the new
// names of directories that were moved aside.
func (s *Store) Reconcile(t *task.Task, removed []kafka.TopicID) (aside []string, err error) {
	aside, err = s.reconcile(t, s.Image, removed, func(p *image.Partition) bool { return p != nil })
	if err != nil {
		return nil, err
	}
	reusedNames := make([]bool, len(s.All))
	for r := range s.replicas(s.Image) {
		if _, known := s.find(r.id); known != nil {
			continue
		}
		// A restored partition starts at a higher epoch, and has no records until it has recovered.
		restoring := r.RecoveryState == record.Recovering &&
			(r.topic.Ancestry != "" || s.View(s.Image).IsTiered(r.topic.Name))
		for d := range s.recovered() {
			// At leader epoch 0, a recovery point written by Odradek is no evidence of loss. It belongs to
			// a deleted topic of the same name, and a crash interrupted the creation of the new topic.
			checkMissingLog(d.Recovered, r, d.Recovered.FromKafka || r.LeaderEpoch > 0 && !restoring)
			if s.RecoveryError(r.id) == nil && d.Recovered.ForgetNamesake(r.topic.Name, r.id.Partition) {
				reusedNames[d.Index] = true
			}
		}
	}
	return aside, s.eachOnline(t, "rewrite recovery points", func(t *task.Task, d *Dir) error {
		if !reusedNames[d.Index] {
			return nil
		}
		return d.Recovered.RewriteRecoveryPoints(t, d.Disk)
	})
}

// ReconcileInCluster is like Reconcile for a cluster node, which re-replicates missing logs from
// other brokers.
func (s *Store) ReconcileInCluster(t *task.Task, img *image.Image, removed []kafka.TopicID) (
	aside []string, err error) {
	for d := range s.recovered() {
		for _, known := range d.Recovered.Logs {
			if img.TopicByID(known.Partition.Topic) == nil { // its recovery point is not its successor's
				d.Recovered.ForgetNamesake(known.Topic, known.Partition.Partition)
			}
		}
	}
	aside, err = s.reconcile(t, img, removed, func(p *image.Partition) bool {
		return p != nil && slices.Contains(p.Replicas, s.Node.NodeID)
	})
	if err != nil {
		return nil, err
	}
	for r := range s.replicas(img) {
		for d := range s.recovered() {
			// Only a candidate could lead with an empty log. Leader epochs do not show whether a recovery
			// point is outdated, so only those of a clean shutdown count.
			if s.isCandidate(r.Partition) && !s.HasLog(r.id) && s.RecoveryError(r.id) == nil {
				checkMissingLog(d.Recovered, r, d.Recovered.Clean)
			}
		}
	}
	return aside, nil
}

// reconcile leaves at most one recovered log for each partition that the node has.
func (s *Store) reconcile(t *task.Task, img *image.Image, removed []kafka.TopicID,
	has func(*image.Partition) bool) (aside []string, err error) {
	err = s.Setup(func() error {
		if err := s.correctTopicIDs(t, img); err != nil {
			return err
		}
		current := map[kafka.TopicPartition]*Dir{{Topic: kafka.MetadataTopicID()}: s.Metadata}
		for d := range s.recovered() {
			for _, known := range d.Recovered.Logs {
				if p := img.Partition(known.Partition); has(p) && hasOwnTopicID(img, known) {
					current[known.Partition] = s.currentCopy(img, known.Partition, p)
				}
			}
		}
		for d := range s.recovered() {
			d.Recovered.ForgetMissing(func(id kafka.TopicPartition) bool {
				return has(img.Partition(id)) && current[id] == nil
			})
			more, err := d.dropOthers(t, current, removed)
			if err != nil {
				return err
			}
			aside = append(aside, more...)
		}
		return s.findLost(t, img)
	})
	return aside, err
}

// hasOwnTopicID reports whether a log's topic ID, which must be in the metadata, belongs to the
// topic that its directory names. If not, partition.metadata is corrupt, and opening the log would
// serve its records as those of another topic.
func hasOwnTopicID(img *image.Image, known *log.RecoveredLog) bool {
	return img.TopicByID(known.Partition.Topic).Name == known.Topic
}

// dropOthers discards the recovered logs that are unassigned or outdated. It returns the new names
// of directories that were moved aside.
func (d *Dir) dropOthers(t *task.Task, current map[kafka.TopicPartition]*Dir,
	removed []kafka.TopicID) (aside []string, err error) {
	found := d.Recovered
	isRemoved := map[kafka.TopicID]bool{}
	for _, id := range removed {
		isRemoved[id] = true
	}
	stays := func(id kafka.TopicPartition) bool { return current[id] == d }
	for _, known := range found.Logs {
		if stays(known.Partition) || d.failed != nil {
			continue
		}
		// Delete an empty log that currentCopy has ignored. After a crash, a log that was being moved
		// aside counts as missing, which would keep the replica offline.
		best, assigned := current[known.Partition]
		ignored := assigned && best == nil && known.Err == nil && known.LogEndOffset() == 0
		dir, err := d.dropUnknown(t, known, ignored || isRemoved[known.Partition.Topic])
		if err = d.Tolerate(err); err != nil {
			return nil, err
		}
		if assigned && dir != "" {
			d.store.World.Log.Warn("moved an outdated copy of a partition aside", "directory", d.PathOf(dir),
				"remedy", StrayRemedy)
		} else if dir != "" {
			aside = append(aside, d.PathOf(dir))
		}
	}
	found.ForgetLogs(stays)
	return aside, nil
}

// PathOf prefixes a name with the directory's path if the node has several directories.
func (d *Dir) PathOf(name string) string {
	if len(d.store.All) == 1 {
		return name
	}
	return d.Path + "/" + name
}

// dropUnknown disposes of a log that the metadata does not list. If removed is set, the topic was
// deleted just before the node stopped, and the log is deleted, because a new topic may need the
// directory name. Otherwise the log is moved aside, because the metadata may be older than the log.
func (d *Dir) dropUnknown(t *task.Task, known *log.RecoveredLog, removed bool) (
	aside string, err error) {
	trace := d.store.World.Trace
	l, err := log.Open(t, d.Logs, known, log.DefaultConfig())
	if err == nil && removed {
		trace.Event("orphan removed", known.Dir, int64(known.LogEndOffset()), 0)
		err = l.Remove(t)
	} else if err == nil {
		trace.Event("unknown log set aside", known.Dir, int64(known.LogEndOffset()), 0)
		aside, err = d.SetAside(t, l)
	}
	if err != nil {
		return "", fmt.Errorf("remove or move aside a log that is not in the metadata: %w", err)
	}
	known.Release()
	return aside, nil
}

const emptyLogRemedy = " or, to start with an empty log, remove its line from " +
	"recovery-point-offset-checkpoint"

// checkMissingLog keeps a partition offline if its log is missing and there is evidence that it had
// records. An empty log would hide that loss. Without such evidence, the node is assumed to have
// stopped just before it created the log. isCurrent is set if a recovery point with the partition's
// name cannot be that of a deleted topic.
func checkMissingLog(found *log.Recovered, r assignedReplica, isCurrent bool) {
	topic, id := r.topic, r.id
	switch dir := log.DirName(topic.Name, id.Partition); {
	case found.WhyMissing(id) != nil:
	case slices.Contains(found.Strays, dir):
		found.Miss(topic.Name, id, "cannot read partition.metadata in %s; if the directory is a "+
			"symbolic link, restore its target; otherwise write the lines \"version: 0\" and \"topic_id: "+
			"%s\" to that file to recover the records", dir, topic.ID)
	case found.RecoveryPoint(topic.Name, id.Partition) > 0 && isCurrent:
		found.Miss(topic.Name, id, "the directory %s is missing but had records up to offset %d; "+
			"restore it"+emptyLogRemedy, dir, found.RecoveryPoint(topic.Name, id.Partition))
	}
}

// EndsFirstEpochOfLost reports whether r, one of the records that register a standalone node, would
// do nothing but raise the leader epoch of a lost replica from 0. The caller must drop such a
// record, so that the epoch stays 0: once all directories are back, checkMissingLog relies on epoch
// 0 to recognize a log that was never created.
func (s *Store) EndsFirstEpochOfLost(r record.Record) bool {
	change, ok := r.(*record.PartitionChangeRecord)
	if !ok {
		return false
	}
	id := kafka.TopicPartition{Topic: change.TopicID, Partition: change.PartitionID}
	p := s.Image.Partition(id)
	return s.IsLost(id) && p != nil && p.LeaderEpoch == 0 && p.Leader == change.Leader &&
		change.ISR == nil && change.Directories == nil && !p.Directory(s.Node.NodeID).IsAssigned()
}

// RemoveLeftovers finishes interrupted deletions in the background.
func (s *Store) RemoveLeftovers() {
	for d := range s.recovered() {
		s.World.Loop.Spawn("remove what deletions left", func(t *task.Task) {
			for _, dir := range d.Recovered.Leftovers {
				if d.failed != nil {
					return
				}
				if err := d.removeLeftover(t, dir); err != nil {
					d.Fail(err)
					return
				}
			}
		})
	}
}

// removeLeftover deletes a directory, unless it is a move's partial copy that may hold the only
// remaining records.
func (d *Dir) removeLeftover(t *task.Task, name string) error {
	s := d.store
	topic, partition, _, moved := log.ParseMoveDir(name)
	if known := s.Image.Topic(topic); moved && known != nil {
		id := kafka.TopicPartition{Topic: known.ID, Partition: partition}
		if (s.IsLost(id) || s.RecoveryError(id) != nil) && s.IsOnlyISRMember(known.Partition(partition)) {
			if kept, err := d.KeepIncompleteCopy(t, name, id); kept || err != nil {
				return err
			}
		}
	}
	return log.RemoveLeftover(t, d.Disk, name)
}
