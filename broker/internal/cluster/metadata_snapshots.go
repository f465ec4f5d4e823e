package cluster

import (
	"fmt"
	"slices"

	"odradek/broker/internal/snapshot"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// metadataSnapshots writes down what is committed whenever the metadata log has grown by so
// much, beside whatever else happens. Without a snapshot only the next start takes longer, so
// nothing else fails with it: if there is no room, it is tried again when the log has grown by
// as much once more. Any other failure of the disk ends the node.
type metadataSnapshots struct {
	manager *Manager
	// bytes is how much a start would have to replay.
	bytes int64
	// newest is the newest snapshot, the zero value if there is none.
	newest snapshot.ID
	// writing is set while a task writes a snapshot.
	writing bool
	written task.Signal
}

// addCommitted takes note of what was committed.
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

// due reports whether a snapshot is to be written. The first has the broker's registration.
func (m *metadataSnapshots) due() bool {
	return m.bytes >= m.manager.Node.MetadataSnapshotBytes && m.manager.metadataLoader.publishing &&
		!m.manager.Stopping
}

// finish waits until no snapshot is being written, and keeps a new one from being begun: the
// node stops.
func (m *metadataSnapshots) finish(t *task.Task) {
	m.manager.metadataLoader.advanced.Broadcast()
	for m.writing {
		// Without a deadline the wait only ends by a notification.
		_ = m.written.Wait(t, kafka.Never, "a metadata snapshot to be written")
	}
}

// write writes the committed image down, then lets go of the history before it and of older
// snapshots. Every shard has applied it before: the history is what tells the next start to
// delete the logs of a topic that was removed.
func (m *metadataSnapshots) write(t *task.Task) error {
	now, history := m.manager.metadataLoader.image, m.manager.MetadataLog()
	id := snapshot.ID{End: now.Provenance().LastOffset + 1, Epoch: now.Provenance().LeaderEpoch}
	for !m.manager.metadataLoader.isApplied(now.Provenance().LastOffset) {
		if m.manager.Stopping {
			return nil
		}
		// Without a deadline the wait only ends by a notification.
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
			// One that stays behind is only old: the next snapshot tries again.
			_ = m.manager.World.Disk.Remove(dir + "/" + old.Name())
		}
	}
	return nil
}
