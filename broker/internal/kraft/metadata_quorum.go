package kraft

import (
	"errors"
	"fmt"

	"odradek/controller/quorum"
	"odradek/controller/raft"
	"odradek/controller/snapshot"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/nodefile"
	"odradek/core/task"
	"odradek/replica/storage"
)

// metadataMachine is the state machine that the quorum replicates. It runs on shard 0.
//
//	Leads ------> append the epoch's first record; start an activeController once it commits
//	Committed --> the metadataLoader loads more records
//	Install ----> a snapshot replaces the metadata
type metadataMachine struct{ manager *Manager }

var _ quorum.Machine = metadataMachine{}

// appendAsVoter appends a batch if this node leads the epoch.
func (l *metadataLog) appendAsVoter(t *task.Task, epoch kafka.LeaderEpoch, b batch.Batch) error {
	for {
		if err := l.manager.store.Metadata.Journal.AwaitReady(t, len(b), kafka.Never); err != nil {
			l.manager.DiskFailed(err)
			return err
		}
		if !l.leads(epoch) {
			return errNotLeader
		}
		_, code, err := l.leader.Log.Append(b, epoch)
		if errors.Is(err, journal.ErrCongested) {
			continue
		}
		if err == nil && code != kafka.None {
			err = code
		}
		if err != nil {
			l.manager.DiskFailed(err)
			return fmt.Errorf("append to %s: %w", kafka.MetadataTopic, err)
		}
		l.manager.quorum.Appended(epoch)
		return nil
	}
}

// Leads implements quorum.Machine.
func (m metadataMachine) Leads(t *task.Task, epoch kafka.LeaderEpoch) error {
	manager := m.manager
	manager.World.Trace.Event("leads the quorum", "", int64(epoch), 0)
	if err := manager.metadataLog.proposeLeader(t, epoch); err != nil {
		return err
	}
	begun := manager.metadataLog.end()
	manager.World.Loop.Spawn("become the active controller", func(t *task.Task) {
		manager.activateController(t, epoch, begun)
	})
	return nil
}

// Ceded implements quorum.Machine.
func (m metadataMachine) Ceded(epoch kafka.LeaderEpoch) {
	m.manager.World.Trace.Event("leads the quorum no more", "", int64(epoch), 0)
	m.manager.World.Log.Info("this node no longer leads the quorum", "epoch", epoch)
	assert.That(!m.manager.metadataLog.leads(epoch), "the tasks woken here see the resignation")
	m.manager.controller = nil
	m.manager.metadataLoader.advanced.Broadcast()
	m.manager.metadataLog.advanced.Broadcast()
}

// Committed implements quorum.Machine.
func (m metadataMachine) Committed(to kafka.Offset) {
	m.manager.metadataLog.committedTo = to
	m.manager.metadataLog.advanced.Broadcast()
}

// followMetadata loads batches as they are committed.
func (m *Manager) followMetadata(t *task.Task) {
	loader, log := m.metadataLoader, m.metadataLog
	for !m.Stopping && !loader.failed {
		if loader.next >= log.committedTo {
			// Wait cannot fail without a deadline.
			_ = log.advanced.Wait(t, kafka.Never, "metadata to be committed")
			continue
		}
		upTo := log.committedTo
		l := log.leader.Log
		err := storage.EachBatchRead(t, l, m.readMetadata, loader.next, upTo, func(b batch.Batch) error {
			if b.BaseOffset() >= loader.next { // skip batches that an installed snapshot covers
				return m.loadCommitted(t, b)
			}
			return nil
		})
		if err != nil && (l.Failed() != nil || m.DiskError != nil) {
			m.DiskFailed(err)
			return
		}
		if err != nil {
			m.World.Trace.Event("metadata can't be read now", err.Error(), int64(upTo), 0)
			t.Sleep(readBackoff)
		}
	}
}

// Snapshot implements quorum.Machine.
func (m metadataMachine) Snapshot() raft.Position {
	newest := m.manager.metadataSnapshots.newest
	return raft.Position{Epoch: newest.Epoch, End: newest.End}
}

// ReadSnapshot implements quorum.Machine.
func (m metadataMachine) ReadSnapshot(t *task.Task, at raft.Position) ([]byte, error) {
	contents, err := m.readSnapshotFile(t, at)
	if nodefile.IsLost(err) && at == m.Snapshot() {
		m.manager.replaceSnapshot(err)
	}
	return contents, err
}

func (m metadataMachine) readSnapshotFile(t *task.Task, at raft.Position) ([]byte, error) {
	id := snapshot.ID{End: at.End, Epoch: at.Epoch}
	file, err := m.manager.World.Disk.Open(m.manager.MetadataLog().Dir() + "/" + id.Name())
	if err != nil {
		return nil, err
	}
	defer file.Close()
	contents := make([]byte, file.Size())
	n, err := file.ReadAt(t, contents, 0)
	if err == nil {
		err = m.manager.checkSnapshot(t, id, contents[:n])
	}
	return contents[:n], err
}

// Install implements quorum.Machine.
func (m metadataMachine) Install(t *task.Task, at raft.Position, contents []byte) (
	[]record.VoterNode, error) {
	manager := m.manager
	id := snapshot.ID{End: at.End, Epoch: at.Epoch}
	var loaded *image.Image
	var err error
	manager.World.OnWorker(t, func() { loaded, err = snapshot.Parse(contents, id) })
	if err != nil {
		return nil, fmt.Errorf("%w %s: %w", quorum.ErrSnapshot, id.Name(), err)
	}
	dir := manager.MetadataLog().Dir()
	name := dir + "/" + id.Name()
	if err := env.ReplaceFile(t, manager.World.Disk, name, name+".tmp", contents); err != nil {
		return nil, err
	}
	if err := manager.World.Disk.SyncDir(t, dir); err != nil {
		return nil, err
	}
	manager.World.Trace.Event(SnapshotInstalledEvent, kafka.MetadataTopic, int64(id.End),
		int64(len(contents)))
	manager.metadataSnapshots.newest = id
	manager.World.Log.Info("metadata snapshot installed", "offset", id.End, "bytes", len(contents))
	manager.metadataLoader.replace(loaded)
	manager.metadataLoader.advanced.Broadcast()
	return loaded.Quorum().Voters, nil
}

// replace resets the loader to a snapshot and publishes the difference. It ignores a snapshot that
// is no newer than the loaded metadata, unless the history has forked.
func (l *metadataLoader) replace(loaded *image.Image) {
	forked := IsFork(l.image, loaded) // after a fork, offsets are not comparable
	if loaded.Provenance().LastOffset < l.next && !forked {
		return
	}
	before := l.image.Provenance().LastOffset
	changes := image.Difference(l.image, loaded)
	if !forked {
		l.noteRemoved(changes)
	}
	l.setImage(loaded)
	l.next = loaded.Provenance().LastOffset + 1
	if l.publishing {
		changes = l.publishDeletions(changes, before)
		l.publish(changes)
	}
}

// SnapshotInstalledEvent is the trace event for installing a snapshot from the quorum leader.
const SnapshotInstalledEvent = "snapshot installed"
