package storage

import (
	"iter"
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

const recoveryPointsName = "recovery-point-offset-checkpoint"

// assignedReplica is a replica that the metadata assigns to this node.
type assignedReplica struct {
	*image.Partition
	topic *image.Topic
	id    kafka.TopicPartition
	// dir is its directory in the metadata.
	dir record.UUID
}

func (r assignedReplica) dirName() string { return log.DirName(r.topic.Name, r.id.Partition) }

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

// finding is what startup has found of a replica.
type finding struct {
	assignedReplica
	entry catalogEntry
	// home is the directory in which the replica should be.
	home record.UUID
	// known is the most complete copy, and best its directory. Both are nil if there is none.
	best  *Dir
	known *log.RecoveredLog
	// trace is a directory for which hasTraceOf holds, or nil.
	trace    *Dir
	evidence startupEvidence
}

// examine collects the evidence for decideStartup.
func (s *Store) examine(r assignedReplica, entry catalogEntry, uploaded bool) finding {
	f := finding{assignedReplica: r, entry: entry}
	f.best, f.known = s.bestCopy(r, entry.Dir)
	e := &f.evidence
	e.Records = entry.History != noRecords
	e.Candidate = s.isCandidate(r.Partition)
	e.Uploaded = uploaded
	for d := range s.recovered() {
		if d.hasTraceOf(r) {
			f.trace = d
			e.Trace = true
		}
	}
	f.home, e.Home = s.homeOf(&f)
	if f.known == nil {
		e.LossAccepted = entry.Listed && s.isRecovered(f.home) && s.DirByID(f.home).hasUnlisted(r)
		return f
	}
	e.Copy = writtenCopy
	if isEmpty(f.known) {
		e.Copy = emptyCopy
	}
	switch {
	case f.best.ID == entry.Target, f.best.isPlacedByHand(f.known, entry):
		e.Place = placeMoved
	case s.isRecovered(entry.Dir) && s.DirByID(entry.Dir).copyOf(r) != nil:
		e.Place = placeRecorded
	case !e.Records && f.best.ID == r.dir:
		e.Place = placeRecorded // a creation may reach the metadata before the catalogue
	default:
		e.Place = placeElsewhere
		e.LossAccepted = e.MayHaveRecords() && f.best.sizeOf(f.confirmationName()) >= 0
	}
	return f
}

// homeOf returns the directory in which a replica should be, and its condition.
func (s *Store) homeOf(f *finding) (record.UUID, homeState) {
	hasRecords := f.evidence.Records
	home := f.entry.Dir
	switch {
	case !hasRecords && !home.IsAssigned():
		home = f.dir
	case s.isRecovered(home) && s.isUnrecovered(f.entry.Target):
		home = f.entry.Target
	}
	isOnline := s.isRecovered(home) || (!hasRecords && !home.IsAssigned())
	switch {
	case !isOnline && s.unreadDir() != nil:
		return home, homeFailed
	case !isOnline:
		return home, homeAbsent
	case hasRecords, f.known != nil, f.trace != nil:
		return home, homeOnline
	}
	// The replica looks new, but an old catalogue would lack its creation in, or move to, any other
	// directory.
	if s.isUnrecovered(f.dir) {
		return f.dir, homeAbsent
	}
	if absent, found := s.absentDir(); found || s.unreadDir() != nil {
		return absent, homeAbsent
	}
	return home, homeOnline
}

// bestCopy returns the most complete log of a replica, or nil. There can be several after an
// interrupted move, or after a disk was unavailable for a while. Among equal ones it prefers an
// intact log, and then the given directory. Kafka fails to start if there are two, but a returning
// disk must not stop the node.
func (s *Store) bestCopy(r assignedReplica, preferred record.UUID) (best *Dir,
	newest *log.RecoveredLog) {
	for d := range s.recovered() {
		known := d.copyOf(r)
		if known == nil {
			continue
		}
		if best != nil {
			s.World.Trace.Sometimes("a partition is in two log directories", true)
		}
		if best == nil || supersedes(known, newest, d.ID == preferred) {
			best, newest = d, known
		}
	}
	return best, newest
}

func supersedes(a, b *log.RecoveredLog, winsTie bool) bool {
	if c := a.CompareProgress(b); c != 0 {
		return c > 0
	}
	if intact := a.Err == nil; intact != (b.Err == nil) {
		return intact
	}
	return winsTie
}

// copyOf returns the directory's log of a replica, or nil. It ignores a log with another topic's
// name, whose partition.metadata must be corrupt.
func (d *Dir) copyOf(r assignedReplica) *log.RecoveredLog {
	known, found := d.Recovered.Find(r.id)
	if !found || known.Topic != r.topic.Name {
		return nil
	}
	return known
}

func isEmpty(known *log.RecoveredLog) bool { return known.Err == nil && known.LogEndOffset() == 0 }

// hasTraceOf is the directory's part of startupEvidence.Trace.
func (d *Dir) hasTraceOf(r assignedReplica) bool {
	found := d.Recovered
	if found.WhyMissing(r.id) != nil && !d.store.missed[r.id] {
		return true
	}
	return len(found.Strays) > 0 && d.store.isCandidate(r.Partition) &&
		slices.Contains(found.Strays, r.dirName())
}

// isPlacedByHand reports whether an operator has put a log here: it has no State, and nothing else
// explains that.
func (d *Dir) isPlacedByHand(known *log.RecoveredLog, entry catalogEntry) bool {
	found := d.Recovered
	switch {
	case !known.Adopted():
		return false
	case found.FromKafka && d.hasReturned():
		return false // an outdated directory has lost all its States
	case !isEmpty(known), found.Clean, found.Journal.Run.Number == 0:
		return true
	}
	// A crash or a disk failure may have interrupted its creation, unless the replica was offline.
	return entry.Offline && !d.hasReturned()
}

// confirmationName returns the file with which an operator confirms a copy. The name has the ID of
// the directory that was given up, so the file has no effect if another one is lost later.
func (f *finding) confirmationName() string {
	return f.known.Dir + "/odradek.lost-" + kafka.TopicID(f.home).String()
}

// hasUnlisted reports whether the directory has a valid checkpoint without a replica's line.
func (d *Dir) hasUnlisted(r assignedReplica) bool {
	return d.recoveryPoint(r) < 0 && d.sizeOf(recoveryPointsName) > 0 &&
		!slices.Contains(d.Recovered.Ignored, recoveryPointsName)
}

func (d *Dir) recoveryPoint(r assignedReplica) kafka.Offset {
	return d.Recovered.RecoveryPoint(r.topic.Name, r.id.Partition)
}

// sizeOf returns the size of a file, or -1 if it cannot be opened.
func (d *Dir) sizeOf(name string) int64 {
	file, err := d.Disk.Open(name)
	if err != nil {
		return -1
	}
	defer file.Close()
	return file.Size()
}

// isUnrecovered reports whether id names a directory that is absent or unreadable.
func (s *Store) isUnrecovered(id record.UUID) bool { return id.IsAssigned() && !s.isRecovered(id) }

// isCandidate reports whether the metadata expects this node to have all committed records.
func (s *Store) isCandidate(p *image.Partition) bool {
	return s.Node.Cluster == nil ||
		slices.Contains(slices.Concat(p.ISR, p.ELR, p.LastKnownELR), s.Node.NodeID)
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

// Missing returns the replicas of a standalone node whose logs are missing or unusable.
func (s *Store) Missing() (ids []kafka.TopicPartition) {
	for r := range s.replicas(s.Image) {
		if s.RecoveryError(r.id) != nil {
			ids = append(ids, r.id)
		}
	}
	return ids
}
