package broker

import (
	"errors"
	"fmt"
	"time"

	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// A running node has the applied metadata in memory, so it needs no peer to repair its metadata log
// or snapshot: it writes a new snapshot, and deletes what that replaces.

// scrubMetadata verifies the metadata log and the newest snapshot.
func (s *Shard) scrubMetadata(t *task.Task) {
	m, l := metadataMachine{s}, s.metadataLog.leader.Log
	// The zero ID sorts before all partitions.
	s.scrubLog(t, kafka.TopicPartition{}, l, func(_, _ kafka.Offset, err error) {
		if errors.Is(err, env.ErrIO) {
			s.replaceSnapshot(err)
		}
		s.repairMetadataLog()
	})
	if all, _ := snapshots(s.world.Disk, l.Dir()); len(all) > 0 && s.scrubs() {
		// ReadSnapshot replaces a snapshot that is corrupt.
		contents, _ := m.ReadSnapshot(t, raft.Position{Epoch: all[0].epoch, End: all[0].end})
		s.scrub.bytes += int64(len(contents))
	}
}

// VerifyLog implements quorum.Verifier.
func (m metadataMachine) VerifyLog(t *task.Task, from kafka.Offset, bytesMax int) error {
	_, err := m.shard.metadataLog.leader.Log.Verify(t, from, bytesMax)
	m.shard.repairMetadataLog()
	return err
}

// repairMetadataLog starts to replace the metadata log by a snapshot, if it is known to be corrupt.
// Records that the node has not applied are not in memory: then it stops, so that it cannot lead.
func (s *Shard) repairMetadataLog() {
	l := s.metadataLog.leader.Log
	all := l.Corruptions()
	if len(all) == 0 {
		return
	}
	last := all[len(all)-1]
	if last.End > s.metadataLoader.next {
		s.diskFailed(fmt.Errorf("%w: %w; restore the file from a backup or, if other nodes have "+
			"all partitions, restart this node with an empty log directory", ErrMetadataLog, last))
		return
	}
	if s.repairs.metadata {
		return
	}
	s.repairs.metadata = true
	if err := l.RollPastCorruption(); err != nil {
		s.diskFailed(err)
	}
	end := l.LogEndOffset()
	s.world.Loop.Spawn("repair the metadata log", func(t *task.Task) {
		for ; !s.stopping && l.LogStartOffset() < min(end, l.LogEndOffset()); t.Sleep(time.Second) {
			if s.metadataLoader.image.Provenance().LastOffset >= l.LogStartOffset() {
				s.replaceSnapshot(last)
			}
		}
		s.repairs.metadata = false
	})
}

// replaceSnapshot writes a snapshot now, because the log or the last snapshot is corrupt.
func (s *Shard) replaceSnapshot(cause error) {
	m := s.metadataSnapshots
	if m.writing || s.metadataLoader.image.Provenance().LastOffset < 0 {
		return
	}
	s.repairs.found++
	s.repairs.snapshots++
	s.world.Log.Warn("replacing corrupt metadata files with a new snapshot", "error", cause)
	m.bytes = max(m.bytes, s.node.MetadataSnapshotBytes)
	m.grown(0)
}

// checkSnapshot verifies the batches of a snapshot that was read, and replaces it if it is corrupt.
func (s *Shard) checkSnapshot(t *task.Task, id snapshotID, contents []byte) (err error) {
	s.world.Beside(t, func() {
		var b batch.Batch
		for rest := contents; err == nil && (b == nil || len(rest) > 0); {
			if b, rest, err = batch.Next(rest); err == nil {
				err = b.Check()
			}
		}
		if err == nil && !endsWithFooter(b) {
			err = errTornSnapshot
		}
	})
	if err != nil {
		err = fmt.Errorf("metadata snapshot %s: %w", id.name(), err)
		s.replaceSnapshot(err)
	}
	return err
}

// readMetadata is the metadata log's ReadCold after verification.
func (s *Shard) readMetadata(t *task.Task, offset, upTo kafka.Offset, bytesMax int,
	atLeastOne bool) (log.Range, error) {
	err := metadataMachine{s}.VerifyLog(t, offset, bytesMax)
	if errors.Is(err, log.ErrCorrupt) {
		s.diskFailed(err)
	}
	if err != nil && !errors.Is(err, log.ErrInterrupted) {
		return log.Range{}, err
	}
	return s.metadataLog.leader.Log.ReadCold(t, offset, upTo, bytesMax, atLeastOne)
}
