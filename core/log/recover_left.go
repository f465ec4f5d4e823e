package log

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/internal/base/textsum"
)

// ErrForeign: the journal was put back, or left, in a directory that something else, such as
// Apache Kafka, has written to since the node was stopped.
var ErrForeign = errors.New("log modified by another program")

// readCleanShutdown finds out how the directory was left, and forgets what a run of this
// node says of the logs if somebody else has had them since.
func (r *recovery) readCleanShutdown(past *journal.Past) error {
	text, err := readWhole(r.task, r.disk, shutdownName, textBytesMax)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	text, status := textsum.Verify(text)
	if status == textsum.Corrected {
		r.found.Corrected = append(r.found.Corrected, shutdownName)
	} else if status == textsum.Mismatch {
		text = nil
	}
	r.marker = string(text)
	r.found.Clean, r.found.BrokerEpoch = err == nil, cleanShutdownEpoch(string(text))
	if err := r.correctCheckpoints(string(text)); err != nil {
		return err
	}
	if mark := past.Mark(); mark != "" && !strings.Contains(string(text), `"`+mark+`"`) {
		if err := r.rememberProducers(past); err != nil {
			return err
		}
		past.Forget()
	}
	return nil
}

// rememberProducers keeps what producers have sent, of all that is to be forgotten: a log's files
// may have only the last batch of each, and others may be sent again, too. See recall.
func (r *recovery) rememberProducers(past *journal.Past) error {
	r.before = map[kafka.TopicPartition]*state{}
	_, err := past.Visit(r.task, func(e journal.Entry) error {
		if s, err := decodeState(e.Data); err == nil && e.Kind == journal.State {
			r.before[e.Log] = &s
		}
		return nil
	})
	return err
}

// checkLeft makes sure that a log ends where the journal says, if the last run ended in good
// order: then nothing can follow that end but what somebody else has written. To the journal
// it would be left over from a crash, and be cut off.
func (r *recovery) checkLeft(l *RecoveredLog, list files) error {
	end := l.live.end
	if !r.stopped || !list.beyond(point{place: end}) {
		return nil
	}
	for _, base := range list.segments() {
		position := int64(0)
		switch {
		case base < end.base:
			continue
		case base == end.base:
			position = end.position
		}
		found, err := r.batchAt(fileName(l.Dir, base, logSuffix), position)
		if err != nil {
			return err
		}
		if found != nil && found.BaseOffset() >= end.offset {
			return fmt.Errorf("%w: %s ended at offset %d when this node shut down, but now has records"+
				" from offset %d, so the saved log state is stale; remove %s to recover from the segment files",
				ErrForeign, l.Dir, end.offset, found.BaseOffset(), r.known)
		}
	}
	return nil
}

// batchAt returns the batch that begins at a position of a file, nil if no whole one does.
func (r *recovery) batchAt(name string, position int64) (batch.Batch, error) {
	file, err := r.disk.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
	reader := batchReader{file: file, end: file.Size(), task: r.task}
	if position >= reader.end {
		return nil, nil
	}
	b, err := reader.at(position)
	if err == nil {
		err = b.Check()
	}
	if errors.Is(err, batch.ErrCorrupt) || errors.Is(err, batch.ErrShort) {
		return nil, nil
	}
	return b, err
}
