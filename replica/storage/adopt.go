package storage

import (
	"slices"

	"odradek/controller"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// The directories of Apache Kafka and of releases up to 0.4 have no catalogue, or an outdated one.
// This file infers their entries from the metadata, the inventory and Kafka's recovery points. No
// other code guesses whether a replica had records.

// adopt returns the entry of a replica, given the old one, which is zero, outdated or inferred. An
// entry stays inferred while its replica is offline, because a returning directory can correct it.
func (s *Store) adopt(img *image.Image, r assignedReplica, old catalogEntry) catalogEntry {
	best, known := s.bestCopy(r, r.dir)
	if known != nil && !known.Adopted() && best.ID != old.Target && best.hasNewID() {
		return catalogEntry{Dir: best.ID}
	}
	metadataAgrees := r.dir == old.Dir || !r.dir.IsAssigned()
	hasMoved := known != nil && !isEmpty(known) && s.hasLeftDir(r, old)
	// The metadata may lack a move to a directory that is now absent.
	mayHaveNewer := known != nil && s.isUnrecovered(old.Dir) &&
		!slices.Contains(s.inventory.entries, inventoryEntry{old.Dir, dirRetired})
	isPlausible := (metadataAgrees && !hasMoved) || mayHaveNewer
	if old.History == hadRecords && !old.Inferred && isPlausible {
		return old
	}
	entry := old
	entry.Inferred = true
	if entry.History == unknownHistory {
		entry.History = noRecords
	}
	switch {
	case known != nil && known.Adopted() && best.Recovered.FromKafka:
		return catalogEntry{Dir: best.ID}
	case known != nil && s.isUnrecovered(r.dir):
		entry.Dir = r.dir
		entry.History = max(entry.History, unknownHistory)
	case known != nil && !isEmpty(known):
		return catalogEntry{Dir: best.ID}
	case known != nil && best.ID == old.Dir:
		// an empty log is where the catalogue expects it
	default:
		entry = s.inferWithoutRecords(img, r, entry, known != nil)
	}
	entry.Listed = old.Listed && entry.Dir == old.Dir
	return entry
}

// hasLeftDir reports whether a replica that was online is gone from its recorded directory without
// a trace, as after a move. The metadata may not show that move, because it can be outdated too.
func (s *Store) hasLeftDir(r assignedReplica, old catalogEntry) bool {
	if old.Offline || !s.isRecovered(old.Dir) {
		return false
	}
	d := s.DirByID(old.Dir)
	return d.copyOf(r) == nil && !d.hasTraceOf(r)
}

// inferWithoutRecords completes the entry of a replica that has no log, or an empty one.
func (s *Store) inferWithoutRecords(img *image.Image, r assignedReplica, entry catalogEntry,
	hasLog bool) catalogEntry {
	// The node itself marks a replica as lost if it is missing from an online directory.
	wasMissing := r.dir == record.LostDirectory() && entry.Offline && s.isRecovered(entry.Dir)
	if s.isRecovered(r.dir) || entry.History == noRecords {
		entry.Dir = r.dir
	}
	_, anyAbsent := s.absentDir()
	mayBeElsewhere := r.dir == record.LostDirectory() && anyAbsent
	if hasLog && !mayBeElsewhere {
		return entry
	}
	if s.catalog.Node().Restored && len(r.Replicas) == 1 {
		entry.History = max(entry.History, afterBackup)
	}
	for d := range s.recovered() {
		if !hasLog && (d.hasTraceOf(r) || d.hasRecoveryPointOf(img, r)) {
			entry.Dir = d.ID
			entry.History = hadRecords
		}
	}
	if dir, found := s.possibleDir(r); found && !wasMissing {
		entry.Dir = dir
		entry.History = max(entry.History, unknownHistory)
	}
	return entry
}

// possibleDir returns an unavailable directory that may have a replica. The controller learns of a
// replica's directory with a delay, so that can be any of them. The ID is zero if it is unknown.
func (s *Store) possibleDir(r assignedReplica) (_ record.UUID, found bool) {
	switch {
	case s.isUnrecovered(r.dir):
		return r.dir, true
	case r.dir == record.LostDirectory():
		return r.dir, s.unreadDir() != nil || !s.hasEveryDir()
	case s.unreadDir() != nil:
		return record.UUID{}, true
	}
	return s.absentDir()
}

// hasRecoveryPointOf reports whether the directory's checkpoint shows that an electable replica
// had records. A checkpoint has no topic IDs, so its line may be that of a deleted topic.
func (d *Dir) hasRecoveryPointOf(img *image.Image, r assignedReplica) bool {
	if d.recoveryPoint(r) <= 0 || !d.store.isCandidate(r.Partition) {
		return false
	}
	// Odradek writes the checkpoint only at shutdown. A partition is newer than that if it is in its
	// first leader epoch, or if it is still being restored, which starts at a higher one.
	view := controller.ViewOf(d.store.Context).At(img)
	isRestorable := r.topic.Ancestry != "" || view.IsTiered(r.topic.Name)
	isNew := r.LeaderEpoch == 0 || (isRestorable && r.RecoveryState == record.Recovering)
	return d.Recovered.FromKafka || !isNew
}

// dropNamesakes drops the recovery points of logs whose topics the cluster has deleted.
func (s *Store) dropNamesakes(img *image.Image) {
	for d := range s.recovered() {
		for _, known := range d.Recovered.Logs {
			if img.TopicByID(known.Partition.Topic) == nil {
				d.Recovered.DropNamesake(known.Topic, known.Partition.Partition)
			}
		}
	}
}

// hasNewID reports whether an operator has given the directory its ID since the last run.
func (d *Dir) hasNewID() bool {
	s := d.store
	lacksInventory := s.IsInventoryLost() || (s.inventory.text == "" && len(s.All) > 1)
	isListed := slices.ContainsFunc(s.inventory.entries,
		func(e inventoryEntry) bool { return e.id == d.ID })
	return !lacksInventory && !isListed && s.unreadDir() == nil
}
