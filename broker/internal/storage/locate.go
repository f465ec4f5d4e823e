package storage

import (
	"iter"
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// assignedReplica is a replica that the metadata assigns to this node.
type assignedReplica struct {
	*image.Partition
	topic *image.Topic
	id    kafka.TopicPartition
	// dir is its directory in the metadata.
	dir record.UUID
}

func (s *Store) replicas(img *image.Image) iter.Seq[assignedReplica] {
	return func(yield func(assignedReplica) bool) {
		for topic := range img.Topics() {
			for i, p := range topic.Partitions() {
				id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
				if slices.Contains(p.Replicas, s.Node.NodeID) &&
					!yield(assignedReplica{p, topic, id, p.Directory(s.Node.NodeID)}) {
					return
				}
			}
		}
	}
}

// currentCopy returns the directory with the log to use for a replica, or nil if there is none. A
// replica can have logs in two directories after an interrupted move, or after a disk was
// unavailable for a while.
func (s *Store) currentCopy(img *image.Image, id kafka.TopicPartition, p *image.Partition) (
	best *Dir) {
	var newest *log.RecoveredLog
	assigned := p.Directory(s.Node.NodeID)
	for d := range s.recovered() {
		known, ok := d.Recovered.Find(id)
		if !ok || d.isStandIn(img, known) {
			continue
		}
		if best != nil {
			s.World.Trace.Sometimes("a partition is in two log directories", true)
			c := known.CompareProgress(newest)
			if intact := known.Err == nil; c == 0 && intact != (newest.Err == nil) {
				if !intact {
					continue
				}
			} else if c < 0 || c == 0 && d.ID != assigned {
				continue
			}
		}
		best, newest = d, known
	}
	if best != nil && newest.Err == nil && newest.LogEndOffset() == 0 &&
		best.isUnconfirmed(newest, p) {
		// Ignore an empty log that is unconfirmed (see unconfirmed.go). An unconfirmed log stays offline
		// until an operator creates a file in its directory, but an empty log may not have a directory
		// yet.
		return nil
	}
	return best
}

// isCandidate reports whether the metadata expects this node to have all committed records.
func (s *Store) isCandidate(p *image.Partition) bool {
	return s.Node.Cluster == nil ||
		slices.Contains(slices.Concat(p.ISR, p.ELR, p.LastKnownELR), s.Node.NodeID)
}

// findLost keeps a replica offline if its records may be in a failed, removed or replaced
// directory. It then updates the inventory.
func (s *Store) findLost(t *task.Task, img *image.Image) error {
	unread := s.unreadDir()
	absent, anyAbsent := s.absentDir()
	clear(s.lost)
	for r := range s.replicas(img) {
		d, known := s.find(r.id)
		if known != nil {
			if err := d.checkConfirmed(known, r); err != nil {
				s.lost[r.id], known.Err = err, err
				continue
			}
		}
		elsewhere := r.dir.IsAssigned() && !s.isRecovered(r.dir) ||
			r.dir == record.LostDirectory() && known == nil
		switch {
		case known != nil && known.Adopted():
		case elsewhere && unread != nil:
			if s.lost[r.id] = unread.failed; known != nil {
				known.Err = unread.failed // the failed directory may have a newer copy
			}
		case known != nil:
		case elsewhere && r.dir.IsAssigned():
			s.lost[r.id] = log.Missing("it is in another log directory, the one with directory.id=%s; "+
				"mount that disk and add it to log.dirs", kafka.TopicID(r.dir))
		case elsewhere && s.hasEveryDir():
			// The replica was reported as lost while a directory was offline, but had never been created.
		case elsewhere:
			s.lost[r.id] = log.Missing("its log directory is gone; restore it and add it to log.dirs")
		case unread != nil:
			s.lost[r.id] = log.Missing("it may be in the failed log directory %s", unread.Path)
		case anyAbsent:
			s.lost[r.id] = log.Missing("it may be in the absent log directory with directory.id=%s; "+
				"restore that and add it to log.dirs", kafka.TopicID(absent))
		}
	}
	if len(s.lost) > 0 && !s.knowsEveryDir() {
		s.inventory.entries = append(s.inventory.entries, inventoryEntry{state: dirRetired})
	}
	s.World.Trace.Sometimes("a replica's log directory is unavailable at startup", len(s.lost) > 0)
	// Retire absent directories only if no replica is lost: a lost replica may have been moved to any
	// of them.
	return s.updateInventory(t, unread == nil && len(s.lost) == 0)
}

// unreadDir returns a directory that failed before it was recovered, or nil.
func (s *Store) unreadDir() *Dir {
	for _, d := range s.Dirs {
		if d.Recovered == nil {
			return d
		}
	}
	return nil
}

// Missing returns the replicas of a standalone node whose logs Reconcile has not found.
func (s *Store) Missing() (ids []kafka.TopicPartition) {
	for r := range s.replicas(s.Image) {
		if (!s.HasLog(r.id) || s.IsLost(r.id)) && s.RecoveryError(r.id) != nil {
			ids = append(ids, r.id)
		}
	}
	return ids
}
