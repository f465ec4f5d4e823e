package kraft

import (
	"fmt"
	"slices"

	"odradek/controller/snapshot"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// metadataSnapshots writes a snapshot in the background whenever the committed log has grown by the
// configured size. A missing snapshot only slows the next startup, so a write that fails on a full
// disk is not retried until the next snapshot is due. Any other disk error halts the node.
type metadataSnapshots struct {
	manager *Manager
	// bytes is the amount of log that a startup would replay.
	bytes int64
	// newest is the newest snapshot, the zero value if there is none.
	newest snapshot.ID
	// writing is set while a task writes a snapshot.
	writing bool
	written task.Signal
}

// newMetadataSnapshots returns the snapshot writer. loaded is the snapshot read at startup, or the
// empty image.
func newMetadataSnapshots(m *Manager, l *log.Log, loaded *image.Image) *metadataSnapshots {
	snapshots := &metadataSnapshots{manager: m, bytes: l.SizeBytes()}
	if at := loaded.Provenance(); at.LastOffset >= 0 {
		snapshots.newest = snapshot.ID{End: at.LastOffset + 1, Epoch: at.LeaderEpoch}
	}
	return snapshots
}

// addCommitted counts committed bytes and starts a snapshot if one is due.
func (s *metadataSnapshots) addCommitted(bytes int) {
	s.trimRolled()
	s.bytes += int64(bytes)
	if s.writing || !s.due() {
		return
	}
	s.writing = true
	s.manager.World.Loop.Spawn("write a metadata snapshot", func(t *task.Task) {
		for s.due() {
			s.bytes = 0
			if err := s.write(t); err != nil {
				s.manager.World.Trace.Event("no snapshot", err.Error(), 0, 0)
				s.manager.DiskFailed(err)
			}
		}
		s.writing = false
		s.written.Broadcast()
	})
}

// trimRolled deletes a segment that was still active when a snapshot replaced all its records.
func (s *metadataSnapshots) trimRolled() {
	l := s.manager.MetadataLog()
	_, _ = l.RetentionStep(kafka.NoTimestamp, l.LogStartOffset()) // fails only if the log has
}

// due reports whether to write a snapshot. None is written before the broker has registered.
func (s *metadataSnapshots) due() bool {
	return s.bytes >= s.manager.Node.MetadataSnapshotBytes && s.manager.metadataLoader.publishing &&
		!s.manager.Stopping
}

// finish waits for a snapshot in progress. The node is stopping, so no new one starts.
func (s *metadataSnapshots) finish(t *task.Task) {
	s.manager.metadataLoader.advanced.Broadcast()
	for s.writing {
		// Wait cannot fail without a deadline.
		_ = s.written.Wait(t, kafka.Never, "a metadata snapshot to be written")
	}
}

// write saves the committed image as a snapshot, then deletes the older snapshots and the log
// records that the new one covers. It first waits until every shard has applied the image, because
// until then a shard may still have the logs of deleted topics. After a crash, startup would need
// the deletion records to remove those logs.
func (s *metadataSnapshots) write(t *task.Task) error {
	img, metadataLog := s.manager.metadataLoader.image, s.manager.MetadataLog()
	id := snapshot.ID{End: img.Provenance().LastOffset + 1, Epoch: img.Provenance().LeaderEpoch}
	for !s.manager.metadataLoader.isApplied(img.Provenance().LastOffset) {
		if s.manager.Stopping {
			return nil
		}
		// Wait cannot fail without a deadline.
		_ = s.manager.metadataLoader.advanced.Wait(t, kafka.Never, "all shards to apply the metadata")
	}
	dir := metadataLog.Dir()
	var contents []byte
	recordsMax := s.manager.World.Limit("records per batch of a snapshot", 1, snapshot.RecordsPerBatch)
	s.manager.World.OnWorker(t, func() {
		contents = slices.Concat(snapshot.Batches(img, recordsMax)...)
	})
	disk, name := s.manager.World.Disk, dir+"/"+id.Name()
	err := env.ReplaceFile(t, disk, name, name+".tmp", contents)
	if err == nil {
		err = disk.SyncDir(t, dir)
	}
	if err != nil {
		return fmt.Errorf("write the metadata snapshot %s: %w", id.Name(), err)
	}
	s.manager.World.Trace.Event("snapshot", kafka.MetadataTopic, int64(id.End), int64(len(contents)))
	if id.End < s.newest.End || id.End > metadataLog.LogEndOffset() {
		return nil // a snapshot from the leader has arrived and replaces the log
	}
	s.newest = id
	if err := metadataLog.DeleteRecords(id.End); err != nil {
		return err
	}
	names, err := snapshot.List(disk, dir)
	if err != nil {
		return err
	}
	for _, old := range names {
		if old.End < id.End {
			// Ignore the error: a leftover file is harmless, and the next snapshot removes it.
			_ = s.manager.World.Disk.Remove(dir + "/" + old.Name())
		}
	}
	return nil
}
