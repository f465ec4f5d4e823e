package storage

import (
	"errors"
	"fmt"
	"slices"

	"odradek/controller"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/shard"
	"odradek/core/task"
)

// FailUnopened marks the directories that the environment could not open as failed.
func (s *Store) FailUnopened() error {
	for i, entry := range s.World.LogDirs {
		if d := s.Dirs[i]; entry.Err != nil && d.isEssential() {
			return fmt.Errorf("%w: no entry of log.dirs is usable: %w", shard.ErrLogDirectory, entry.Err)
		} else if entry.Err != nil {
			// drop the error's type, or Fail would ignore a full-disk error
			d.Fail(errors.New(entry.Err.Error()))
		}
	}
	return nil
}

// Recover recovers all directories concurrently, on shard 0.
func (s *Store) Recover(t *task.Task) error {
	if err := s.restoreMetadataLogID(t); err != nil {
		return err
	}
	if err := s.eachOnline(t, "recover a log directory", s.recoverDir); err != nil {
		return err
	}
	for _, known := range s.Metadata.Recovered.Logs {
		if !s.Metadata.holdsPartitions() && known.Topic != kafka.MetadataTopic {
			return fmt.Errorf("the metadata directory %s has partitions, such as %s; add it to log.dirs",
				s.Metadata.Path, known.Dir)
		}
	}
	for from := range s.recovered() {
		for to := range s.recovered() {
			if l := from.Recovered.IncompleteMove(to.Recovered); l != nil {
				return fmt.Errorf("%s may lack records that it had in %s; move it back, and move partitions "+
					"only after a clean shutdown", to.PathOf(l.Dir), from.Path)
			}
		}
	}
	if err := s.loadInventory(t); err != nil {
		return err
	}
	return s.loadCatalog(t)
}

func (s *Store) recoverDir(t *task.Task, d *Dir) error {
	found, err := log.Recover(t, d.Disk, s.filesPerDir()*s.World.Shards.Count())
	if errors.Is(err, journal.ErrCorrupt) && s.Node.Cluster != nil {
		return fmt.Errorf("%w; check the disk and, if other nodes have its replicas, restart the node "+
			"with an empty log directory", err)
	} else if err != nil {
		return err
	}
	w := s.World
	w.Trace.Sometimes("recovery discards a commit with a torn batch", len(found.TornSegments) > 0)
	for _, name := range found.TornSegments {
		w.Log.Warn("discarded the last commit because a batch is incomplete", "file", d.PathOf(name),
			"remedy", "none after a power loss or kernel crash; otherwise check the disk")
	}
	for _, l := range found.Logs {
		if l.Shortened {
			d.WarnShortened(l.Dir, l.LogStartOffset())
		}
	}
	for _, name := range found.Corrected {
		s.files.repaired++
		w.Log.Warn("corrected a flipped bit", "file", d.PathOf(name), "remedy", "check the disk")
	}
	for _, name := range found.Ignored {
		w.Log.Warn("ignored a malformed checkpoint", "file", d.PathOf(name),
			"remedy", "check the disk; the next clean shutdown rewrites the file")
	}
	d.guardJournalNote()
	found.CatchUp(w.Clock.Wall(), s.Clock.StartupLifetimeMs(s.Node.ProducerIDExpirationMs))
	w.Trace.Sometimes("a directory is restored from the journal", found.Restored > 0)
	d.Recovered = found
	return nil
}

// WarnShortened logs that a partition's directory lacks the segments below an offset.
func (d *Dir) WarnShortened(name string, start kafka.Offset) {
	d.store.World.Log.Warn("the oldest segments of a log were deleted; it starts at the next one",
		"directory", d.PathOf(name), "offset", start,
		"remedy", "none; to free space on all replicas, lower the retention instead")
}

// MetadataDirRemedy is the advice for a node that starts without its metadata directory.
const MetadataDirRemedy = "set metadata.log.dir to the directory that has __cluster_metadata-0 " +
	"or, if that is lost and other nodes have the metadata, to an empty directory"

// CheckMetadataLog fails if the metadata log is missing and an empty log cannot replace it. In a
// cluster, a node whose whole metadata directory is new may start with an empty log, and fetches
// the metadata from the other nodes.
func (s *Store) CheckMetadataLog() error {
	found := s.Metadata.Recovered
	if _, ok := found.Find(kafka.TopicPartition{Topic: kafka.MetadataTopicID()}); ok {
		return nil
	}
	for d := range s.recovered() {
		if len(d.Recovered.Logs) > 0 && (d == s.Metadata || s.Node.Cluster == nil) {
			return fmt.Errorf("it is missing, but %s has partitions; %s", d.Path, MetadataDirRemedy)
		}
	}
	if end := found.RecoveryPoint(kafka.MetadataTopic, 0); end > 0 {
		return fmt.Errorf("it is missing, but had records up to offset %d; restore it, or empty %s",
			end, s.Metadata.Path)
	}
	return nil
}

// LastShutdown returns the broker epoch at the last shutdown, or -1 if that shutdown was not clean
// in every recovered directory. incomplete is set if flushed records may be gone, because journals
// were removed or a directory was removed, replaced or restored.
func (s *Store) LastShutdown() (epoch kafka.BrokerEpoch, incomplete bool) {
	incomplete = s.hasNewRemoval() || s.catalog.Node().RolledBack
	var epochs []kafka.BrokerEpoch
	for d := range s.recovered() {
		if found := d.Recovered; d.holdsPartitions() && (found.Clean || len(found.Logs) > 0) {
			epochs = append(epochs, d.foundEpoch())
		}
	}
	if len(epochs) == 0 {
		return -1, incomplete
	}
	return slices.Min(epochs), incomplete || slices.Contains(epochs, controller.UncleanEpoch)
}

// foundEpoch returns the broker epoch in the clean shutdown marker. Without a marker it returns -1,
// or UncleanEpoch if the directory has logs but no journals to recover them from.
func (d *Dir) foundEpoch() kafka.BrokerEpoch {
	found := d.Recovered
	if !found.Clean && found.Journal.Run.Number == 0 && len(found.Logs) > 0 {
		return controller.UncleanEpoch
	}
	return found.BrokerEpoch
}

// HasPartitions reports whether recovery has found more than the metadata log.
func (s *Store) HasPartitions() bool {
	logs := 0
	for d := range s.recovered() {
		logs += len(d.Recovered.Logs)
	}
	return logs > 1
}
