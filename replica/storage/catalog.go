package storage

import (
	"slices"
	"time"

	"odradek/controller"
	"odradek/core/journal"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/core/task"
)

// Apache Kafka and earlier releases do not update the catalogue, and a backup can bring back an old
// one. Startup detects both by comparing it with what every process changes: the journal run of
// each directory, and the broker's registration. This file runs on shard 0.
//
// Some histories leave the same evidence as harmless ones, and go undetected:
//   - A snapshot of the last process is restored, and the controller has no later count of first
//     writes: there was none, it was not delivered, or the controller runs Apache Kafka.
//     That looks like a crash at the time of the snapshot.
//   - A snapshot of a data disk is restored after the same process has crashed.
//   - All disks of a standalone node, or of a whole cluster, are restored.
//   - Under the Background policy, a deferred directory is removed before its first checkpoint.
//     That looks like a power loss.
//   - Adoption finds no trace of a lost log, so the replica starts empty.

// catalogRetryInterval is the time between two attempts to write the catalogue to a full disk.
const catalogRetryInterval = 20 * time.Millisecond

// loadCatalog reads the catalogue of a broker.
func (s *Store) loadCatalog(t *task.Task) error {
	if !s.IsBroker() {
		return nil
	}
	w := s.World
	file, status, err := loadCatalogFile(t, s.Metadata.Disk, w.Random.Fork("replica catalogue"),
		w.Limit("spare slots of the replica catalogue", 1, catalogSlackSlots))
	if err != nil {
		return s.Metadata.Describe(err)
	}
	s.catalog = file
	s.Metadata.Guard(CatalogFileName, file.Scrub)
	path := s.Metadata.PathOf(CatalogFileName)
	switch status {
	case catalogCorrected:
		s.files.repaired++
		w.Log.Warn("corrected a flipped bit", "file", path, "remedy", "check the disk")
	case catalogCorrupt:
		s.files.repaired++
		w.Log.Warn("repairing a corrupt or missing file", "file", path, "remedy", "check the disk")
	}
	return nil
}

// stampRuns durably records the runs that are about to begin, which are indexed like Store.All. It
// also records the evidence that beginning them destroys.
func (s *Store) stampRuns(t *task.Task, next []journal.Run) error {
	if s.catalog == nil {
		return nil
	}
	last := runIDOf(s.Metadata.Recovered.Journal.Run)
	knowsLastRun := last.Number > 0 && s.catalog.Stamp(s.Metadata.ID).Has(last) &&
		!s.catalog.Node().Outdated
	for d := range s.recovered() {
		d.stamp(next[d.Index], knowsLastRun)
		for _, known := range d.Recovered.Logs {
			entry := s.catalog.Entry(known.Partition)
			mayHaveRecords := entry.History != noRecords || entry.Offline
			if mayHaveRecords && d.isPlacedByHand(known, entry) {
				entry.Target = d.ID
				s.catalog.Set(known.Partition, entry)
			}
		}
	}
	return s.Metadata.Describe(s.catalog.Commit(t))
}

// stamp compares the directory with its stamp, and adds the next run to that. knowsLastRun is set
// if the metadata directory shows that no earlier release has run since the catalogue was written.
func (d *Dir) stamp(next journal.Run, knowsLastRun bool) {
	s := d.store
	node := s.catalog.Node()
	old := s.catalog.Stamp(d.ID)
	found := runIDOf(d.Recovered.Journal.Run)
	stamp := catalogStamp{Dir: d.ID, Found: found, Next: runIDOf(next)}
	hasJournals := !d.Recovered.Clean && len(d.Recovered.Journal.Shards) > 0
	switch {
	case old.Closed && found == old.Served && hasJournals:
		node.RolledBack = true // to a snapshot of the running node
		d.noteRollback()
	case old.Has(found):
		stamp.Served = old.Served
	case old == catalogStamp{} && found.Number == 0 && len(d.Recovered.Logs) == 0:
		// a new directory
	case d != s.Metadata && found.Number > 0 && found.Number < old.Served.Number:
		node.RolledBack = true
		d.noteRollback()
	case knowsLastRun && old.Served.Number > 0:
		// Run numbers do not order the copies of a directory that have both been in use.
		node.Outdated = true
		node.RolledBack = true
		if s.Node.Cluster == nil {
			node.Restored = true // no registration will show which of them was restored
		}
		s.World.Log.Warn("a log directory and the metadata directory are from different runs, "+
			"and either may be outdated", "directory", d.Path, "remedy", restoredRemedy)
	default:
		node.Outdated = true
	}
	// After a crash, FromKafka is also set for a directory whose logs have all been deleted.
	if d.holdsPartitions() && d.Recovered.FromKafka && len(d.Recovered.Logs) > 0 {
		node.Outdated = true
	}
	s.catalog.SetNode(node)
	s.catalog.SetStamp(stamp)
}

// noteRollback handles a directory that was restored from a backup. Its files show neither the
// result of a move nor a decision of the operator.
func (d *Dir) noteRollback() {
	s := d.store
	s.World.Log.Warn("a log directory is older than the node's last run, and may lack records",
		"directory", d.Path, "remedy", restoredRemedy)
	for _, r := range s.catalog.Replicas() {
		if r.Target == d.ID {
			r.Target = record.UUID{}
		}
		if r.Dir == d.ID {
			r.Listed = false
		}
		s.catalog.Set(r.ID, r.catalogEntry)
	}
}

const restoredRemedy = "unless you restored a backup, stop the node and mount the current disk"

// HasRegistered reports whether the directories know of an earlier registration in a cluster.
func (s *Store) HasRegistered() bool {
	node := s.catalog.Node()
	epoch, _ := s.LastShutdown()
	return node.HasRegistered() || epoch > 0
}

// CompareFirstWrites reports whether the count in the registration shows that the catalogue
// was restored. PrepareRegistration makes the result durable.
func (s *Store) CompareFirstWrites(registered uint64) (restored bool) {
	node := s.catalog.Node()
	restored = registered > s.catalog.FirstWrites() && node.HasRegistered() && !node.Outdated
	if restored {
		node.Outdated = true
		node.Restored = true
		node.RolledBack = true
		s.catalog.SetNode(node)
	}
	s.catalog.RaiseFirstWrites(registered)
	return restored
}

// namedReplicasMax bounds the names in a warning.
const namedReplicasMax = 100

// WarnOfEmptyReplicas names the sole replicas that a node creates after an unclean shutdown.
// They are new, unless a snapshot was restored and no controller had recorded their first writes.
func (s *Store) WarnOfEmptyReplicas() {
	names := s.startedEmpty
	s.startedEmpty = nil
	cleanEpoch, _ := s.LastShutdown()
	isRestart := s.catalog.Node().Epoch > 0
	if len(names) == 0 || cleanEpoch > 0 || !isRestart {
		return
	}
	s.World.Log.Warn("partitions without another replica start empty after an unclean shutdown",
		"count", len(names), "partitions", names[:min(len(names), namedReplicasMax)],
		"remedy", "none after a crash; if you restored a backup, reset their consumers' offsets")
}

// PrepareRegistration compares the broker's current registration with the catalogue, and durably
// records the incarnation IDs that are about to replace it. If HasRegistered is true, img must be
// up to date.
func (s *Store) PrepareRegistration(t *task.Task, img *image.Image, ids ...record.UUID) error {
	return s.Setup(func() error {
		s.compareRegistration(img, ids)
		return s.commitAtStartup(t)
	})
}

func (s *Store) compareRegistration(img *image.Image, ids []record.UUID) {
	node := s.catalog.Node()
	isComplete := node.HasRegistered() && !node.Outdated && !controller.RunsKafka(img, s.Node.NodeID)
	for _, id := range ids {
		node.AddIncarnation(id)
	}
	if b := img.Broker(s.Node.NodeID); b != nil {
		if !node.Knows(b.Epoch, b.IncarnationID) {
			node.Outdated = true
			node.Restored = node.Restored || isComplete || s.stoppedBefore(b)
		}
		node.Epoch = b.Epoch
	}
	if node.Restored {
		s.World.Log.Warn("the log directories are older than the node's last run; partitions without "+
			"another replica lack the records written since", "remedy", restoredRemedy)
	}
	s.catalog.SetNode(node)
}

// stoppedBefore reports whether the last clean shutdown in the directories precedes a registration.
func (s *Store) stoppedBefore(b *image.Broker) bool {
	epoch, _ := s.LastShutdown()
	hasLater := slices.ContainsFunc(s.Dirs,
		func(d *Dir) bool { return d.Recovered == nil || d.Returned || d.foundEpoch() >= b.Epoch })
	return epoch > 0 && !hasLater
}

// completeCatalog durably records that the catalogue describes all replicas as of the current runs.
func (s *Store) completeCatalog(t *task.Task) error {
	for d := range s.recovered() {
		if d.failed == nil {
			s.catalog.SetStamp(catalogStamp{Dir: d.ID, Served: runIDOf(d.run)})
		}
	}
	old := s.catalog.Node()
	if old.Outdated && s.HasPartitions() {
		s.World.Log.Info("rebuilt the replica catalogue, which was missing or outdated")
	}
	var node catalogNode
	if s.Node.Cluster != nil {
		node = catalogNode{Epoch: old.Epoch, Incarnations: old.Incarnations}
	}
	s.catalog.SetNode(node)
	return s.commitAtStartup(t)
}

// commitAtStartup commits the catalogue. It waits while the disk is full, until the node stops.
func (s *Store) commitAtStartup(t *task.Task) error {
	return s.Metadata.Describe(s.commitCatalog(t, &s.Stopping))
}

// commitCatalog commits the catalogue. It waits while the disk is full, until cancel is set.
func (s *Store) commitCatalog(t *task.Task, cancel *bool) error {
	for warned := false; ; warned = true {
		err := s.catalog.Commit(t)
		if !shard.IsFullDisk(err) {
			return err
		}
		if !warned {
			s.World.Log.Warn("cannot write the replica catalogue; new and moved partitions wait",
				"error", s.Metadata.Describe(err), "remedy", "remove the cause; the node retries")
		}
		t.Sleep(catalogRetryInterval)
		if *cancel {
			return err
		}
	}
}

// stampClosed records that a shutdown has removed the journals of some directories. If those
// return, the directory was restored.
func (s *Store) stampClosed(t *task.Task, dirs []*Dir) error {
	if s.catalog == nil {
		return nil
	}
	for _, d := range dirs {
		stamp := s.catalog.Stamp(d.ID)
		if d != s.Metadata && stamp.Served == runIDOf(d.run) {
			stamp.Closed = true
			s.catalog.SetStamp(stamp)
		}
	}
	return s.closeCatalog(t)
}

// closeCatalog syncs the catalogue, and ends the changes of its replicas.
func (s *Store) closeCatalog(t *task.Task) error {
	s.catalogClosed = true
	if s.catalog == nil {
		return nil
	}
	err := s.catalog.Sync(t)
	if shard.IsFullDisk(err) {
		return nil // all that recovery needs is already durable
	}
	return err
}
