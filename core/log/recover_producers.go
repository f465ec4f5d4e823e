package log

import (
	"errors"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/producer"
)

// producersBefore restores a log's producers and leader epochs as of the offset first, where the
// first remaining segment starts. Recovery calls it if the last State is older than that offset. It
// replays the deleted segments between the State and first. Their files still exist, because they
// are kept until the next State: see afterNextState.
func (r *recovery) producersBefore(l *RecoveredLog, first kafka.Offset) error {
	list, err := r.listFiles(l.Dir)
	if err != nil {
		return err
	}
	at, contiguous := l.state.Durable.Location, true
	for _, base := range list.segments() {
		if base < at.Base || base >= first {
			continue
		}
		if base > at.Base {
			contiguous = contiguous && base == at.Offset
			at = logstate.Location{Base: base, Offset: at.Offset}
		}
		l.replayedDeleted = append(l.replayedDeleted, base)
		if at, err = r.replayProducers(l, at); err != nil {
			return err
		}
	}
	if contiguous && at.Offset == first {
		return nil
	}
	// Some batches are missing, as after a power loss, and they may have had newer leader epochs.
	// Clear the epochs: other replicas would take an outdated last epoch as a sign of divergence,
	// whereas an unknown epoch is harmless.
	l.live.Epochs = nil
	return r.producersAt(l, first)
}

// replayProducers applies a segment's batches from a location on to the producer state and the
// leader epochs. It returns the end of the last intact batch.
func (r *recovery) replayProducers(
	l *RecoveredLog, at logstate.Location,
) (logstate.Location, error) {
	file, err := r.disk.Open(filename.Of(l.Dir, at.Base, filename.LogSuffix))
	if errors.Is(err, env.ErrNotExist) {
		return at, nil
	}
	if err != nil {
		return at, err
	}
	reader := batchfile.Reader{File: file, End: file.Size(), Task: r.task}
	for at.Position < reader.End {
		b, err := reader.At(at.Position)
		if err == nil {
			err = b.Check()
		}
		if errors.Is(err, batch.ErrCorrupt) || errors.Is(err, batch.ErrShort) {
			break
		}
		if err != nil {
			return at, errors.Join(err, file.Close())
		}
		l.live.Apply(b, at.Offset)
		at.Position, at.Offset = at.Position+int64(len(b)), b.NextOffset()
	}
	return at, file.Close()
}

// producersAt loads the producer state from the snapshot at a segment's base offset, when the
// earlier batches are deleted and were not journaled. Without a snapshot the state is empty. That
// is safer than an outdated state, because an unknown producer may start at any sequence.
func (r *recovery) producersAt(l *RecoveredLog, base kafka.Offset) (err error) {
	l.live.Producers, _, err = producer.LoadSnapshot(r.task, r.disk, l.Dir, base)
	return err
}

// recheckInherited is called when a scan reaches the segment at base. The snapshot at the scan's
// start may have had an open transaction whose marker compaction has since removed. While such a
// transaction seems open, a later snapshot that disagrees replaces the producer state.
func (r *recovery) recheckInherited(l *RecoveredLog, start, base kafka.Offset) error {
	oldest := l.live.Producers.FirstUnstableOffset(base)
	if base == start || oldest == kafka.NoOffset || oldest >= start {
		return nil
	}
	later, found, err := producer.LoadSnapshot(r.task, r.disk, l.Dir, base)
	if found && later.FirstUnstableOffset(base) != oldest {
		l.live.Producers = later
	}
	return err
}
