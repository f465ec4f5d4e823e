package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/broker/internal/nodefile"
	"odradek/broker/internal/snapshot"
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
		if nodefile.IsLost(err) {
			s.replaceSnapshot(err)
		}
		s.repairMetadataLog()
	})
	// The active segment stays readable through its open file after it has been removed. Only a
	// node with other voters can wait for a restart to notice that.
	entries, err := s.World.Disk.List(l.Dir())
	isSegment := func(e env.Entry) bool { return strings.HasSuffix(e.Name, ".log") }
	alone := s.quorum == nil || s.quorum.SoleVoter()
	if err == nil && alone && s.scrubber.Enabled() && !slices.ContainsFunc(entries, isSegment) {
		s.replaceLogBySnapshot(log.Missing("the segment of %s is missing", l.Dir()), l.Roll)
	}
	if at := m.Snapshot(); at.End > 0 && s.scrubber.Enabled() {
		contents, err := m.ReadSnapshot(t, at) // it replaces a snapshot that is corrupt
		if nodefile.IsLost(err) && at == m.Snapshot() {
			s.replaceSnapshot(err)
		}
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
		s.DiskFailed(fmt.Errorf("%w: %w; restart the node, which then fetches the log from the "+
			"other voters", snapshot.ErrMetadataLog, last))
		return
	}
	s.replaceLogBySnapshot(last, l.RollPastCorruption)
}

// replaceLogBySnapshot rolls the log, and writes snapshots until one covers the earlier segments.
func (s *Manager) replaceLogBySnapshot(cause error, roll func() error) {
	if s.repairingMetadata {
		return
	}
	s.repairingMetadata = true
	l := s.MetadataLog()
	if err := roll(); err != nil {
		s.DiskFailed(err)
	}
	end := l.LogEndOffset()
	s.World.Loop.Spawn("repair the metadata log", func(t *task.Task) {
		for ; !s.Stopping && l.LogStartOffset() < min(end, l.LogEndOffset()); t.Sleep(time.Second) {
			if s.metadataLoader.image.Provenance().LastOffset >= l.LogStartOffset() {
				s.replaceSnapshot(cause)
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
