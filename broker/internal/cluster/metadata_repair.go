package cluster

import (
	"errors"
	"fmt"
	"time"

	"odradek/broker/internal/snapshot"
	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// A running node has the applied metadata in memory, so it needs no peer to repair its metadata log
// or snapshot: it writes a new snapshot, and deletes what that replaces.

// ScrubMetadata verifies the metadata log and the newest snapshot.
func (s *Manager) ScrubMetadata(t *task.Task) {
	s.scrubHistory(t)
	m, l := metadataMachine{s}, s.MetadataLog()
	// The zero ID sorts before all partitions.
	s.scrubber.ScrubLog(t, kafka.TopicPartition{}, l, func(_, _ kafka.Offset, err error) {
		if errors.Is(err, env.ErrIO) {
			s.replaceSnapshot(err)
		}
		s.repairMetadataLog()
	})
	if all, _ := snapshot.List(s.World.Disk, l.Dir()); len(all) > 0 && s.scrubber.Enabled() {
		// ReadSnapshot replaces a snapshot that is corrupt.
		contents, _ := m.ReadSnapshot(t, raft.Position{Epoch: all[0].Epoch, End: all[0].End})
		s.scrubber.CountScrubbed(len(contents))
	}
}

// VerifyLog implements quorum.Verifier.
func (m metadataMachine) VerifyLog(t *task.Task, from kafka.Offset, bytesMax int) error {
	_, err := m.manager.MetadataLog().Verify(t, from, bytesMax)
	m.manager.repairMetadataLog()
	return err
}

// repairMetadataLog starts to replace the metadata log by a snapshot, if it is known to be corrupt.
// Records that the node has not applied are not in memory: then it stops, so that it cannot lead.
func (s *Manager) repairMetadataLog() {
	l := s.MetadataLog()
	all := l.Corruptions()
	if len(all) == 0 {
		return
	}
	last := all[len(all)-1]
	if last.End > s.metadataLoader.next {
		s.DiskFailed(fmt.Errorf("%w: %w; restore the file from a backup or, if other nodes have "+
			"all partitions, restart this node with an empty log directory", snapshot.ErrMetadataLog, last))
		return
	}
	if s.repairingMetadata {
		return
	}
	s.repairingMetadata = true
	if err := l.RollPastCorruption(); err != nil {
		s.DiskFailed(err)
	}
	end := l.LogEndOffset()
	s.World.Loop.Spawn("repair the metadata log", func(t *task.Task) {
		for ; !s.Stopping && l.LogStartOffset() < min(end, l.LogEndOffset()); t.Sleep(time.Second) {
			if s.metadataLoader.image.Provenance().LastOffset >= l.LogStartOffset() {
				s.replaceSnapshot(last)
			}
		}
		s.repairingMetadata = false
	})
}

// replaceSnapshot writes a snapshot now, because the log or the last snapshot is corrupt.
func (s *Manager) replaceSnapshot(cause error) {
	m := s.metadataSnapshots
	if m.writing || s.metadataLoader.image.Provenance().LastOffset < 0 {
		return
	}
	s.snapshotsReplaced++
	s.World.Log.Warn("replacing corrupt metadata files with a new snapshot", "error", cause)
	m.bytes = max(m.bytes, s.Node.MetadataSnapshotBytes)
	m.addCommitted(0)
}

// checkSnapshot verifies the batches of a snapshot that was read, and replaces it if it is corrupt.
func (s *Manager) checkSnapshot(t *task.Task, id snapshot.ID, contents []byte) (err error) {
	s.World.Beside(t, func() {
		var b batch.Batch
		for rest := contents; err == nil && (b == nil || len(rest) > 0); {
			if b, rest, err = batch.Next(rest); err == nil {
				err = b.Check()
			}
		}
		if err == nil && !snapshot.EndsWithFooter(b) {
			err = snapshot.ErrTorn
		}
	})
	if err != nil {
		err = fmt.Errorf("metadata snapshot %s: %w", id.Name(), err)
		s.replaceSnapshot(err)
	}
	return err
}

// readMetadata is the metadata log's ReadCold after verification.
func (s *Manager) readMetadata(t *task.Task, offset, upTo kafka.Offset, bytesMax int,
	atLeastOne bool) (log.Range, error) {
	err := metadataMachine{s}.VerifyLog(t, offset, bytesMax)
	if errors.Is(err, log.ErrCorrupt) {
		s.DiskFailed(err)
	}
	if err != nil && !errors.Is(err, log.ErrInterrupted) {
		return log.Range{}, err
	}
	return s.MetadataLog().ReadCold(t, offset, upTo, bytesMax, atLeastOne)
}

// ReplacedSnapshots returns how often corrupt metadata files were replaced with a new snapshot.
func (s *Manager) ReplacedSnapshots() int64 { return s.snapshotsReplaced }
