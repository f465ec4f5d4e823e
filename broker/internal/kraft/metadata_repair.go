package kraft

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/controller/snapshot"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/nodefile"
	"odradek/core/task"
)

// A running node has the applied metadata in memory, so it needs no peer to repair its metadata log
// or snapshot. It writes a new snapshot and deletes the files that the snapshot covers.

// ScrubMetadata verifies the metadata log and the newest snapshot.
func (m *Manager) ScrubMetadata(t *task.Task) {
	m.scrubHistory(t)
	machine, l := metadataMachine{m}, m.MetadataLog()
	// The zero TopicPartition stands for the metadata log. It sorts before all real partitions.
	m.scrubber.ScrubLog(t, kafka.TopicPartition{}, l, func(_, _ kafka.Offset, err error) {
		m.repairMetadataLog()
		if nodefile.IsLost(err) {
			m.replaceLogBySnapshot(err, l.Roll)
		}
	})
	// A deleted active segment stays readable through its open file, so the scrub above misses the
	// deletion. A node without other voters must detect it now, because it could not recover the log
	// after a restart.
	entries, err := m.World.Disk.List(l.Dir())
	isSegment := func(e env.Entry) bool { return strings.HasSuffix(e.Name, ".log") }
	alone := m.quorum == nil || m.quorum.SoleVoter()
	if err == nil && alone && m.scrubber.Enabled() && !slices.ContainsFunc(entries, isSegment) {
		m.replaceLogBySnapshot(log.Missing("the segment of %s is missing", l.Dir()), l.Roll)
	}
	if at := machine.Snapshot(); at.End > 0 && m.scrubber.Enabled() {
		contents, _ := machine.ReadSnapshot(t, at) // which replaces a corrupt or lost snapshot
		m.scrubber.CountScrubbed(len(contents))
	}
}

// VerifyLog implements quorum.Verifier.
func (m metadataMachine) VerifyLog(t *task.Task, from kafka.Offset, bytesMax int) error {
	err := m.manager.verifyReadable(t, from, bytesMax)
	m.manager.repairMetadataLog()
	if err != nil {
		return err
	}
	for _, c := range m.manager.MetadataLog().Corruptions() {
		if from < c.Offset && c.SuspectFrom < c.Offset {
			return errSuspect
		}
	}
	return nil
}

var errSuspect = errors.New("the metadata records may be those of another log")

const (
	// readsMax is the number of I/O errors in a row after which records count as unreadable.
	readsMax = 5
	// readBackoff is the pause after a failed read of the metadata log.
	readBackoff = 20 * time.Millisecond
)

// verifyReadable verifies a range, and replaces it with a snapshot if it is unreadable. If the
// image lacks those records, the node stops instead of serving with metadata that cannot advance.
func (m *Manager) verifyReadable(t *task.Task, from kafka.Offset, bytesMax int) (err error) {
	l := m.MetadataLog()
	for range readsMax {
		_, err = l.Verify(t, from, bytesMax)
		if !errors.Is(err, env.ErrIO) || l.Failed() != nil {
			return err
		}
		t.Sleep(readBackoff)
	}
	switch {
	case m.Stopping:
	case from < m.metadataLoader.next:
		m.replaceLogBySnapshot(err, l.Roll)
	default:
		m.DiskFailed(fmt.Errorf("the metadata log is unreadable: %w; restart the node, and replace "+
			"its disk if the error recurs", err))
	}
	return err
}

// repairMetadataLog starts replacing a corrupt metadata log with a snapshot. That is impossible if
// the corrupt records have not been loaded yet, because the image lacks them. The node then stops,
// so that it cannot become the leader.
func (m *Manager) repairMetadataLog() {
	l := m.MetadataLog()
	all := l.Corruptions()
	if len(all) == 0 {
		// A startup may have to read even the batches that a snapshot covers, so their segment must go.
		if l.HasCorruptSegment() {
			cause := fmt.Errorf("%w: %s, below offset %d", log.ErrCorrupt, l.Dir(), l.LogStartOffset())
			m.replaceLogBySnapshot(cause, l.RollPastCorruption)
		}
		return
	}
	last := all[len(all)-1]
	if last.End > m.metadataLoader.next {
		m.DiskFailed(fmt.Errorf("%w: %w; restart the node, which then fetches the log from the "+
			"other voters", snapshot.ErrMetadataLog, last))
		return
	}
	m.replaceLogBySnapshot(last, l.RollPastCorruption)
}

// replaceLogBySnapshot rolls the log, writes snapshots until one covers the earlier segments, and
// deletes those.
func (m *Manager) replaceLogBySnapshot(cause error, roll func() error) {
	if m.repairingMetadata {
		return
	}
	m.repairingMetadata = true
	l := m.MetadataLog()
	if err := roll(); err != nil {
		m.DiskFailed(err)
	}
	end := l.LogEndOffset()
	m.World.Loop.Spawn("repair the metadata log", func(t *task.Task) {
		for ; !m.Stopping && l.LogStartOffset() < min(end, l.LogEndOffset()); t.Sleep(time.Second) {
			if m.metadataLoader.image.Provenance().LastOffset >= l.LogStartOffset() {
				m.replaceSnapshot(cause)
			}
		}
		if !m.Stopping {
			// If a snapshot covered the whole log already, none has deleted the segments.
			if _, err := l.RetentionStep(kafka.NoTimestamp, l.LogStartOffset()); err != nil {
				m.DiskFailed(err)
			}
		}
		t.Sleep(time.Second)
		m.repairingMetadata = false
		if !m.Stopping {
			m.repairMetadataLog() // the roll may have failed, or more corruption was found meanwhile
		}
	})
}

// replaceSnapshot writes a snapshot now, because the log or the last snapshot is corrupt.
func (m *Manager) replaceSnapshot(cause error) {
	snapshots := m.metadataSnapshots
	if snapshots.writing || m.metadataLoader.image.Provenance().LastOffset < 0 {
		return
	}
	m.snapshotsReplaced++
	m.World.Log.Warn("replacing corrupt metadata files with a new snapshot", "error", cause)
	snapshots.bytes = max(snapshots.bytes, m.Node.MetadataSnapshotBytes)
	snapshots.addCommitted(0)
}

// checkSnapshot verifies the batches of a snapshot that was read, and replaces it if it is corrupt.
func (m *Manager) checkSnapshot(t *task.Task, id snapshot.ID, contents []byte) (err error) {
	m.World.OnWorker(t, func() {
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
		m.replaceSnapshot(err)
	}
	return err
}

// readMetadata verifies a range of the metadata log and then reads it with ReadCold.
func (m *Manager) readMetadata(t *task.Task, offset, upTo kafka.Offset, bytesMax int,
	atLeastOne bool) (log.Range, error) {
	err := metadataMachine{m}.VerifyLog(t, offset, bytesMax)
	for errors.Is(err, log.ErrInterrupted) && m.MetadataLog().Failed() == nil {
		t.Sleep(time.Millisecond)
		err = metadataMachine{m}.VerifyLog(t, offset, bytesMax)
	}
	if errors.Is(err, log.ErrCorrupt) {
		m.DiskFailed(err)
	}
	if err != nil {
		return log.Range{}, cmp.Or(m.MetadataLog().Failed(), err)
	}
	return m.MetadataLog().ReadCold(t, offset, upTo, bytesMax, atLeastOne)
}

// ReplacedSnapshots returns how often corrupt metadata files were replaced with a new snapshot.
func (m *Manager) ReplacedSnapshots() int64 { return m.snapshotsReplaced }
