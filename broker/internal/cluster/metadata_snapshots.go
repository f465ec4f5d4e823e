package cluster

import (
	"fmt"
	"slices"

	"odradek/broker/internal/snapshot"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// metadataSnapshots writes a snapshot in the background whenever the committed log has grown by the
// configured size. A missing snapshot only slows the next startup, so on a full disk it is retried
// after the same growth. Any other disk error halts the node.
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

// newMetadataSnapshots takes the snapshot that startup has loaded, or the empty image.
func newMetadataSnapshots(s *Manager, l *log.Log, loaded *image.Image) *metadataSnapshots {
	m := &metadataSnapshots{manager: s, bytes: l.SizeBytes()}
	if at := loaded.Provenance(); at.LastOffset >= 0 {
		m.newest = snapshot.ID{End: at.LastOffset + 1, Epoch: at.LeaderEpoch}
	}
	return m
}

// addCommitted counts committed bytes and starts a snapshot if one is due.
func (m *metadataSnapshots) addCommitted(bytes int) {
	m.bytes += int64(bytes)
	if m.writing || !m.due() {
		return
	}
	m.writing = true
	m.manager.World.Loop.Spawn("write a metadata snapshot", func(t *task.Task) {
		for m.due() {
			m.bytes = 0
			if err := m.write(t); err != nil {
				m.manager.World.Trace.Event("no snapshot", err.Error(), 0, 0)
				m.manager.DiskFailed(err)
			}
		}
		m.writing = false
		m.written.Broadcast()
	})
}

// due reports whether to write a snapshot. None is written before the broker has registered.
func (m *metadataSnapshots) due() bool {
	return m.bytes >= m.manager.Node.MetadataSnapshotBytes && m.manager.metadataLoader.publishing &&
		!m.manager.Stopping
}

// finish waits for a snapshot in progress. The node is stopping, so no new one starts.
func (m *metadataSnapshots) finish(t *task.Task) {
	m.manager.metadataLoader.advanced.Broadcast()
	for m.writing {
		// Wait cannot fail without a deadline.
		_ = m.written.Wait(t, kafka.Never, "a metadata snapshot to be written")
	}
}

// write saves the committed image, then deletes the log before it and older snapshots. It first
// waits until every shard has applied the image, because startup needs the deletion records to
// remove the logs of deleted topics.
func (m *metadataSnapshots) write(t *task.Task) error {
	now, history := m.manager.metadataLoader.image, m.manager.MetadataLog()
	id := snapshot.ID{End: now.Provenance().LastOffset + 1, Epoch: now.Provenance().LeaderEpoch}
	for !m.manager.metadataLoader.isApplied(now.Provenance().LastOffset) {
		if m.manager.Stopping {
			return nil
		}
		// Wait cannot fail without a deadline.
		_ = m.manager.metadataLoader.advanced.Wait(t, kafka.Never, "all shards to apply the metadata")
	}
	dir := history.Dir()
	var contents []byte
	recordsMax := m.manager.World.Limit("records per batch of a snapshot", 1, snapshot.RecordsPerBatch)
	m.manager.World.Beside(t, func() {
		contents = slices.Concat(snapshot.Batches(now, recordsMax)...)
	})
	disk, name := m.manager.World.Disk, dir+"/"+id.Name()
	err := env.ReplaceFile(t, disk, name, name+".tmp", contents)
	if err == nil {
		err = disk.SyncDir(t, dir)
	}
	if err != nil {
		return fmt.Errorf("write the metadata snapshot %s: %w", id.Name(), err)
	}
	m.manager.World.Trace.Event("snapshot", kafka.MetadataTopic, int64(id.End), int64(len(contents)))
	if id.End < m.newest.End || id.End > history.LogEndOffset() {
		return nil // a leader's snapshot has arrived meanwhile, and its install replaces the log
	}
	m.newest = id
	if err := history.DeleteRecords(id.End); err != nil {
		return err
	}
	names, err := snapshot.List(disk, dir)
	if err != nil {
		return err
	}
	for _, old := range names {
		if old.End < id.End {
			// A leftover file is harmless, and the next snapshot retries.
			_ = m.manager.World.Disk.Remove(dir + "/" + old.Name())
		}
	}
	return nil
}
