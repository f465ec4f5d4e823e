package storage

import (
	"fmt"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// Reconcile compares the recovered logs with the metadata and the catalogue, and leaves at most one
// log for each replica. It returns the new names of directories that were moved aside. It may be
// repeated with a newer image until a partition is opened.
func (s *Store) Reconcile(t *task.Task, img *image.Image, removed []kafka.TopicID) (
	aside []string, err error) {
	s.removed = removed
	err = s.Setup(func() error {
		if err := s.correctTopicIDs(t, img); err != nil {
			return err
		}
		if s.Node.Cluster != nil && len(s.unassigned) == 0 { // or an earlier call has found them
			for _, d := range s.Dirs {
				s.unassigned = append(s.unassigned, d.markedStrays(t)...)
			}
		}
		current := s.resolveAll(img)
		// Commit the decisions first, because dropping logs destroys some of their evidence.
		if err := s.completeCatalog(t); err != nil {
			return err
		}
		for d := range s.recovered() {
			d.Recovered.DropMissing(func(id kafka.TopicPartition) bool {
				best, assigned := current[id]
				return assigned && best == nil
			})
			more, err := d.dropOthers(t, img, current, removed)
			if err != nil {
				return err
			}
			aside = append(aside, more...)
		}
		if len(s.lost) > 0 && !s.knowsEveryDir() {
			s.inventory.entries = append(s.inventory.entries, inventoryEntry{state: dirRetired})
		}
		s.World.Trace.Sometimes("a replica's log directory is unavailable at startup", len(s.lost) > 0)
		// Retire absent directories only if no replica is lost: it may have been moved to any of them.
		return s.updateInventory(t, s.unreadDir() == nil && len(s.lost) == 0)
	})
	return aside, err
}

// resolveAll decides on every replica, and updates the catalogue in memory. It maps each replica to
// the directory whose log stays, or to nil.
func (s *Store) resolveAll(img *image.Image) map[kafka.TopicPartition]*Dir {
	outdated := s.catalog.Node().Outdated || controller.RunsKafka(img, s.Node.NodeID)
	current := map[kafka.TopicPartition]*Dir{{Topic: kafka.MetadataTopicID()}: s.Metadata}
	if s.Node.Cluster != nil {
		s.dropNamesakes(img)
	} else {
		s.keepUnassigned(img, current)
	}
	clear(s.lost)
	s.startedEmpty = nil
	uploads := controller.UploadsOf(s.Context, img)
	for r := range s.replicas(img) {
		entry := s.catalog.Entry(r.id)
		if outdated || entry.Inferred {
			entry = s.adopt(img, r, entry)
		}
		f := s.examine(r, entry, uploads.Includes(r.topic.Name))
		current[r.id] = s.resolve(&f)
	}
	for _, r := range s.catalog.Replicas() {
		if _, assigned := current[r.ID]; !assigned {
			s.catalog.Set(r.ID, catalogEntry{})
		}
	}
	return current
}

// keepUnassigned adds the logs of all existing partitions to current. A standalone node that was a
// broker of a Kafka cluster may have the last copy of another broker's partition.
func (s *Store) keepUnassigned(img *image.Image, current map[kafka.TopicPartition]*Dir) {
	for d := range s.recovered() {
		for _, known := range d.Recovered.Logs {
			id := known.Partition
			if p := img.Partition(id); p != nil {
				r := assignedReplica{Partition: p, topic: img.TopicByID(id.Topic), id: id}
				current[id], _ = s.bestCopy(r, d.ID)
			}
		}
	}
}

// resolve carries out the decision on a replica. It returns the directory whose log stays, or nil.
func (s *Store) resolve(f *finding) *Dir {
	action := decideStartup(f.evidence)
	written := f.evidence.Copy == writtenCopy
	var entry catalogEntry
	switch action {
	case actionOpen:
		entry.Dir = f.best.ID
		if written {
			entry.History = hadRecords
		}
	case actionCreate:
		if f.evidence.Records {
			s.World.Log.Warn("a missing partition starts empty, because its recovery point was removed",
				"topic", f.topic.Name, "partition", f.id.Partition, "remedy", "reset its consumers' offsets")
		} else if len(f.Replicas) == 1 && s.Node.Cluster != nil {
			s.startedEmpty = append(s.startedEmpty, f.dirName())
		}
	default:
		entry = f.entry
		entry.Offline = f.evidence.MayHaveRecords()
		entry.Listed = s.keepOffline(f, action)
	}
	s.catalog.Set(f.id, entry)
	if action == actionOpen || written {
		return f.best
	}
	return nil
}

// dropOthers discards the recovered logs that are unassigned or outdated. It returns the new names
// of directories that were moved aside because the metadata lacks their partitions.
func (d *Dir) dropOthers(t *task.Task, img *image.Image, current map[kafka.TopicPartition]*Dir,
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
		// Delete an unused empty log. After a crash, a log that was being moved aside counts as missing,
		// which would keep the replica offline.
		_, assigned := current[known.Partition]
		ignored := assigned && isEmpty(known)
		deleted := isRemoved[known.Partition.Topic] && !d.mayBeMisidentified(img, known)
		dir, err := d.dropUnknown(t, known, ignored || deleted)
		if err = d.Tolerate(err); err != nil {
			return nil, err
		}
		if dir == "" {
			continue
		}
		if assigned {
			d.store.World.Log.Warn("moved an outdated copy of a partition aside", "directory", d.PathOf(dir),
				"remedy", StrayRemedy)
			continue
		}
		if img.Partition(known.Partition) == nil {
			aside = append(aside, d.PathOf(dir))
			continue
		}
		d.store.unassigned = append(d.store.unassigned, d.MarkUnassigned(dir, known.Partition))
		d.store.World.Log.Info("moved a replica aside that was reassigned while this node was down",
			"directory", d.PathOf(dir))
	}
	found.DropLogs(stays)
	return aside, nil
}

// mayBeMisidentified reports whether a log has the directory name of a replica whose directory is
// missing. It may be that replica, with a wrong ID in its partition.metadata.
func (d *Dir) mayBeMisidentified(img *image.Image, known *log.RecoveredLog) bool {
	topic := img.Topic(known.Topic)
	if topic == nil {
		return false
	}
	namesake := kafka.TopicPartition{Topic: topic.ID, Partition: known.Partition.Partition}
	return d.Recovered.WhyMissing(namesake) != nil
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
