package kraft

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/controller/lineage"
	"odradek/controller/snapshot"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica/storage"
)

// historySaveInterval is the minimum time between two writes of lineage.FileName.
const historySaveInterval = 200 * time.Millisecond

const rebuildingHistory = "rebuilding a corrupt file from the metadata log"

// quorumHistory tracks this node's metadata lineage and the file that stores it. A lineage
// identifies the committed metadata history, so that nodes can detect that their histories differ.
// See package lineage.
type quorumHistory struct {
	// known is the lineage read at startup. It is needed while the loader, which starts from the
	// snapshot, has not yet replayed the log that far.
	known lineage.Lineage
	// saved is the last batch recorded in the file.
	saved image.Provenance
	// saving is set while the task of saveHistory runs, and writing during a write.
	saving, writing bool
	written         task.Signal
	// leaderCommitted is the latest high watermark received from a remote quorum leader.
	leaderCommitted kafka.Offset
	// conflicts counts the rejected peers. conflictAt is the time of the last rejection.
	conflicts  int64
	conflictAt kafka.Instant
}

// loadHistory reads the lineage from its file, or else infers it from the log.
func (m *Manager) loadHistory(t *task.Task, l *log.Log, newest *image.Image) error {
	h := &m.history
	var err error
	switch h.known, err = lineage.Load(t, m.World.Disk); {
	case err == nil:
		h.saved = h.known.Last
		return nil
	case errors.Is(err, lineage.ErrCorrupt):
		m.World.Log.Warn(rebuildingHistory, "file", lineage.FileName)
	case !errors.Is(err, env.ErrNotExist):
		return fmt.Errorf("read %s: %w", lineage.FileName, err)
	}
	evidence, loader := lineage.NewEvidence(newest.Provenance()), newMetadataLoader(m, newest)
	if err = storage.EachBatch(t, l, loader.next, evidence.Add); err == nil {
		err = storage.EachBatch(t, l, loader.next, func(b batch.Batch) (err error) {
			if b.BaseOffset() < evidence.End {
				_, err = loader.load(b)
			}
			return err
		})
	}
	if err != nil {
		return fmt.Errorf("%w: %w", snapshot.ErrMetadataLog, err)
	}
	h.known, h.saved = lineage.Of(loader.image), image.Empty().Provenance()
	return nil
}

// Lineage returns the longest prefix of the log that this node knows to be committed.
func (m metadataMachine) Lineage() lineage.Lineage {
	known, loaded := m.manager.history.known, m.manager.metadataLoader.image
	if lineage.Follows(known.Last, loaded.Provenance()) {
		return known
	}
	return lineage.Of(loaded)
}

// HasRegistered reports whether a node may have held a part of the log. It also reads the records
// after the lineage, which lags behind the commits, above all after a crash.
func (m metadataMachine) HasRegistered(t *task.Task, id kafka.BrokerID) bool {
	known := m.Lineage()
	if slices.Contains(known.Nodes, id) || m.manager.Stopping {
		return true
	}
	// Until some registration is committed, a voter of a new cluster can be registered and still
	// empty. Its vote may be needed.
	anyCommitted := len(known.Nodes) > 0
	registered := false
	scan := func(b batch.Batch) error {
		records := b.Records(batch.Limits{})
		for !b.IsControl() && records.Next() {
			entry, err := record.Parse(records.Record().Value)
			if err != nil {
				return err
			}
			switch r := entry.(type) {
			case *record.RegisterBrokerRecord:
				registered = registered || r.BrokerID == id
			case *record.RegisterControllerRecord:
				registered = registered || r.ControllerID == id
			case *record.BrokerRegistrationChangeRecord:
				anyCommitted = anyCommitted || r.Fenced == record.Clear // see lineage.Evidence
			}
		}
		return records.Err()
	}
	l := m.manager.MetadataLog()
	from := known.Last.LastOffset + 1
	if storage.EachBatchRead(t, l, m.manager.readMetadata, from, l.LogEndOffset(), scan) != nil {
		return true // the next election reads the log again
	}
	return registered && anyCommitted
}

// LeaderCommitted receives the high watermark in a Fetch response of the quorum leader.
func (m metadataMachine) LeaderCommitted(to kafka.Offset) { m.manager.history.leaderCommitted = to }

// Conflict counts a peer that was rejected for having a different history. If fatal is not nil, it
// stops the node.
func (m metadataMachine) Conflict(fatal error) {
	m.manager.history.conflictAt = m.manager.World.Loop.Now()
	if m.manager.history.conflicts++; fatal != nil && !m.manager.Stopping {
		m.manager.Abort(fatal)
	}
}

// conflictWindow is how long HasHistoryConflict reports a conflict. It exceeds the interval at
// which a rejected peer retries, so a lasting conflict is reported continuously.
const conflictWindow = 10 * time.Second

// HasHistoryConflict reports whether a peer with a different history was rejected recently.
func (m *Manager) HasHistoryConflict() bool {
	return m.history.conflicts > 0 && m.World.Loop.Now().Since(m.history.conflictAt) < conflictWindow
}

// saveHistory updates the file in the background after the loader's image has changed.
func (m *Manager) saveHistory() {
	if m.history.saving || !m.hasUnsavedHistory() {
		return
	}
	m.history.saving = true
	m.World.Loop.Spawn("save the metadata history", func(t *task.Task) {
		for !m.Stopping && m.hasUnsavedHistory() {
			now := lineage.Of(m.metadataLoader.image)
			for !m.Stopping && !m.isFlushed(now) {
				t.Sleep(retryBackoff / 5)
			}
			if !m.Stopping {
				m.writeHistory(t, now)
				t.Sleep(historySaveInterval)
			}
		}
		m.history.saving = false
	})
}

func (m *Manager) hasUnsavedHistory() bool {
	return m.quorum != nil && lineage.Follows(m.metadataLoader.image.Provenance(), m.history.saved)
}

// isFlushed reports whether the log is flushed through the end of a lineage, so that a crash cannot
// leave the log shorter than the lineage.
func (m *Manager) isFlushed(l lineage.Lineage) bool {
	return l.Last.LastOffset < m.MetadataLog().FlushedEndOffset()
}

func (m *Manager) writeHistory(t *task.Task, now lineage.Lineage) {
	h := &m.history
	h.writing = true
	if err := now.Save(t, m.World.Disk); err != nil {
		m.DiskFailed(err) // after a full disk, saveHistory retries the write
	} else {
		h.saved = now.Last
	}
	h.writing = false
	h.written.Broadcast()
}

// finishHistory brings the file up to date during a shutdown.
func (m *Manager) finishHistory(t *task.Task) {
	for m.history.writing {
		// Wait cannot fail without a deadline.
		_ = m.history.written.Wait(t, kafka.Never, "the metadata history to be saved")
	}
	if now := lineage.Of(m.metadataLoader.image); m.hasUnsavedHistory() && m.isFlushed(now) {
		m.writeHistory(t, now)
	}
}

// scrubHistory rewrites the file if it is corrupt.
func (m *Manager) scrubHistory(t *task.Task) {
	if m.quorum == nil || !m.scrubber.Enabled() {
		return
	}
	if _, err := lineage.Load(t, m.World.Disk); errors.Is(err, lineage.ErrCorrupt) {
		m.World.Log.Warn(rebuildingHistory, "file", lineage.FileName)
		m.history.saved = image.Empty().Provenance()
		m.saveHistory()
	}
}

// hasLoadedCommitted reports whether the loader has reached the quorum leader's high watermark.
func (m *Manager) hasLoadedCommitted() bool {
	committed := max(m.history.leaderCommitted, m.quorum.HighWatermark())
	return m.quorum.HasLeader() && committed > 0 && m.metadataLoader.next >= committed
}

// checkDataHistory protects a node that has lost its metadata directory but kept its data
// directories. It returns an error if the quorum's metadata knows none of those directories or
// their topics. Registering with that quorum would move all the node's partitions aside. Even a
// node without partitions must not register, because its directory IDs would then appear in two
// different metadata histories.
//
// The check passes if the metadata directory is in log.dirs and has registered with that quorum.
// The partitions of a data disk that is mounted later then become strays.
func (m *Manager) checkDataHistory(t *task.Task) error {
	used := slices.IndexFunc(m.store.Dirs, func(d *storage.Dir) bool {
		return d != m.store.Metadata && d.Recovered != nil &&
			(len(d.Recovered.Logs) > 0 || m.store.IsInventoryLost())
	})
	for used >= 0 && !m.Stopping && !slices.ContainsFunc(m.store.Dirs, m.isInMetadata) {
		if m.hasLoadedCommitted() {
			return fmt.Errorf("%w: it knows neither this node's log directories nor the topics in %s. "+
				"If the voters' metadata directories (%s) are not mounted, stop them and mount the "+
				"disks. To join without this node's data, empty its log directories",
				lineage.ErrMetadataHistory, m.store.Dirs[used].Path, config.MetadataLogDir)
		}
		_ = m.metadataLoader.advanced.Wait(t, t.Now().Plus(retryBackoff), "the node's last registration")
	}
	return nil
}

// isInMetadata reports whether the loaded metadata mentions d's directory ID, or a topic that has a
// log in d.
func (m *Manager) isInMetadata(d *storage.Dir) bool {
	loader := m.metadataLoader
	if b := loader.image.Broker(m.Node.NodeID); b != nil && slices.Contains(b.LogDirs, d.ID) {
		return true
	}
	return d.Recovered != nil && slices.ContainsFunc(d.Recovered.Logs, func(l *log.RecoveredLog) bool {
		return loader.image.TopicByID(l.Partition.Topic) != nil ||
			slices.Contains(loader.removed, l.Partition.Topic)
	})
}
