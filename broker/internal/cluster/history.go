package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/broker/internal/lineage"
	"odradek/broker/internal/snapshot"
	"odradek/broker/internal/storage"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// historySaveInterval is the minimum time between two writes of lineage.FileName.
const historySaveInterval = 200 * time.Millisecond

const rebuildingHistory = "rebuilding a corrupt file from the metadata log"

// quorumHistory is what this node knows of its metadata history beyond the loader's image.
type quorumHistory struct {
	// known is the lineage at startup, when the loader has only the snapshot.
	known lineage.Lineage
	// saved is the last batch that the file has.
	saved image.Provenance
	// saving is set while the task of saveHistory runs, and writing during a write.
	saving, writing bool
	written         task.Signal
	// leaderCommitted is the latest high watermark of a quorum leader on another node.
	leaderCommitted kafka.Offset
	// conflicts counts the rejected peers, and conflictAt is when the last one was.
	conflicts  int64
	conflictAt kafka.Instant
}

// loadHistory reads the lineage from its file, or else infers it from the log.
func (s *Manager) loadHistory(t *task.Task, l *log.Log, newest *image.Image) error {
	h := &s.history
	var err error
	switch h.known, err = lineage.Load(t, s.World.Disk); {
	case err == nil:
		h.saved = h.known.Last
		return nil
	case errors.Is(err, lineage.ErrCorrupt):
		s.World.Log.Warn(rebuildingHistory, "file", lineage.FileName)
	case !errors.Is(err, env.ErrNotExist):
		return fmt.Errorf("read %s: %w", lineage.FileName, err)
	}
	evidence, loader := lineage.NewEvidence(newest.Provenance()), newMetadataLoader(s, newest)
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

// LeaderCommitted receives the high watermark in a Fetch response of the quorum leader.
func (m metadataMachine) LeaderCommitted(to kafka.Offset) { m.manager.history.leaderCommitted = to }

// Conflict counts a rejected peer of another history, and stops the node unless fatal is nil.
func (m metadataMachine) Conflict(fatal error) {
	m.manager.history.conflictAt = m.manager.World.Loop.Now()
	if m.manager.history.conflicts++; fatal != nil && !m.manager.Stopping {
		m.manager.Refuse(fatal)
	}
}

// conflictMemory exceeds the interval at which a peer of another history makes contact.
const conflictMemory = 10 * time.Second

// HasHistoryConflict reports whether a peer of another history was rejected recently.
func (s *Manager) HasHistoryConflict() bool {
	return s.history.conflicts > 0 && s.World.Loop.Now().Since(s.history.conflictAt) < conflictMemory
}

// saveHistory updates the file in the background after the loader's image has changed.
func (s *Manager) saveHistory() {
	if s.history.saving || !s.hasUnsavedHistory() {
		return
	}
	s.history.saving = true
	s.World.Loop.Spawn("save the metadata history", func(t *task.Task) {
		for !s.Stopping && s.hasUnsavedHistory() {
			now := lineage.Of(s.metadataLoader.image)
			for !s.Stopping && !s.isFlushed(now) {
				t.Sleep(retryBackoff / 5)
			}
			if !s.Stopping {
				s.writeHistory(t, now)
				t.Sleep(historySaveInterval)
			}
		}
		s.history.saving = false
	})
}

func (s *Manager) hasUnsavedHistory() bool {
	return s.quorum != nil && lineage.Follows(s.metadataLoader.image.Provenance(), s.history.saved)
}

// isFlushed reports whether a crash cannot leave the log shorter than a lineage.
func (s *Manager) isFlushed(l lineage.Lineage) bool {
	return l.Last.LastOffset < s.MetadataLog().FlushedEndOffset()
}

func (s *Manager) writeHistory(t *task.Task, now lineage.Lineage) {
	h := &s.history
	h.writing = true
	if err := now.Save(t, s.World.Disk); err != nil {
		s.DiskFailed(err) // a full disk is retried
	} else {
		h.saved = now.Last
	}
	h.writing = false
	h.written.Broadcast()
}

// finishHistory brings the file up to date during a shutdown.
func (s *Manager) finishHistory(t *task.Task) {
	for s.history.writing {
		// Wait cannot fail without a deadline.
		_ = s.history.written.Wait(t, kafka.Never, "the metadata history to be saved")
	}
	if now := lineage.Of(s.metadataLoader.image); s.hasUnsavedHistory() && s.isFlushed(now) {
		s.writeHistory(t, now)
	}
}

// scrubHistory rewrites the file if it is corrupt.
func (s *Manager) scrubHistory(t *task.Task) {
	if s.quorum == nil || !s.scrubber.Enabled() {
		return
	}
	if _, err := lineage.Load(t, s.World.Disk); errors.Is(err, lineage.ErrCorrupt) {
		s.World.Log.Warn(rebuildingHistory, "file", lineage.FileName)
		s.history.saved = image.Empty().Provenance()
		s.saveHistory()
	}
}

// checkDataHistory keeps a node that has only lost its metadata directory from registering with a
// quorum that has never known it. That would set all its partitions aside, and even a directory
// without any would give both histories an ID in common.
func (s *Manager) checkDataHistory(t *task.Task) error {
	used := slices.IndexFunc(s.store.Dirs, func(d *storage.Dir) bool {
		return d != s.store.Metadata && d.Recovered != nil &&
			(len(d.Recovered.Logs) > 0 || s.store.IsInventoryLost())
	})
	for used >= 0 && !s.Stopping && !slices.ContainsFunc(s.store.Dirs, s.isInMetadata) {
		committed := max(s.history.leaderCommitted, s.quorum.HighWatermark())
		if s.quorum.HasLeader() && committed > 0 && s.metadataLoader.next >= committed {
			return fmt.Errorf("%w: it knows neither this node's log directories nor the topics in %s. "+
				"If the voters' metadata directories (%s) are not mounted, stop them and mount the "+
				"disks. To join without this node's data, empty its log directories",
				lineage.ErrMetadataHistory, s.store.Dirs[used].Path, config.MetadataLogDir)
		}
		_ = s.metadataLoader.advanced.Wait(t, t.Now().Plus(retryBackoff), "the node's last registration")
	}
	return nil
}

// isInMetadata reports whether the loaded metadata has a directory or one of its topics.
func (s *Manager) isInMetadata(d *storage.Dir) bool {
	loader := s.metadataLoader
	if b := loader.image.Broker(s.Node.NodeID); b != nil && slices.Contains(b.LogDirs, d.ID) {
		return true
	}
	return d.Recovered != nil && slices.ContainsFunc(d.Recovered.Logs, func(l *log.RecoveredLog) bool {
		return loader.image.TopicByID(l.Partition.Topic) != nil ||
			slices.Contains(loader.removed, l.Partition.Topic)
	})
}
