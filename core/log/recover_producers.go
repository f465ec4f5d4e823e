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

// producersBefore restores a log's producers and leader epochs as of the start of its first
// segment, when its last State is older. The segments in between are deleted, but their files stay
// until there is another State: see afterNextState.
func (r *recovery) producersBefore(l *RecoveredLog, first kafka.Offset) error {
	list, err := r.listFiles(l.Dir)
	if err != nil {
		return err
	}
	at, whole := l.state.Durable.Location, true
	for _, base := range list.segments() {
		if base < at.Base || base >= first {
			continue
		}
		if base > at.Base {
			whole = whole && base == at.Offset
			at = logstate.Location{Base: base, Offset: at.Offset}
		}
		l.passed = append(l.passed, base)
		if at, err = r.followProducers(l, at); err != nil {
			return err
		}
	}
	if whole && at.Offset == first {
		return nil
	}
	// Batches are missing, as after a power loss, and may have had newer epochs. An outdated last
	// epoch would look like divergence to other replicas; an unknown one does not.
	l.live.Epochs = nil
	return r.producersAt(l, first)
}

// followProducers applies the producers and epochs of a segment's batches from a place on, and
// returns the place behind the last one that is whole.
func (r *recovery) followProducers(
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

// producersAt makes a log's producers what they were when the segment with that
// base was begun: the batches before it have gone, and were not journaled.
// Without a snapshot nothing is known of them, which is better than something
// old: a producer that is not known may begin anywhere.
func (r *recovery) producersAt(l *RecoveredLog, base kafka.Offset) (err error) {
	l.live.Producers, err = producer.LoadSnapshot(r.task, r.disk, l.Dir, base)
	return err
}
