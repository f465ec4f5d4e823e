package log

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/textfile"
	"odradek/internal/base/textsum"
)

// ErrForeign: the journal was put back, or left, in a directory that something else, such as
// Apache Kafka, has written to since the node was stopped.
var ErrForeign = errors.New("log modified by another program")

// readCleanShutdown finds out how the directory was left, and forgets what a run of this
// node says of the logs if somebody else has had them since.
func (r *recovery) readCleanShutdown(past *journal.Past) error {
	text, err := textfile.Read(r.task, r.disk, filename.CleanShutdown)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	text, status := textsum.Verify(text)
	if status == textsum.Corrected {
		r.found.Corrected = append(r.found.Corrected, filename.CleanShutdown)
	} else if status == textsum.Mismatch {
		text = nil
	}
	r.marker = string(text)
	r.found.Clean, r.found.BrokerEpoch = err == nil, textfile.CleanShutdownEpoch(string(text))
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
	r.before = map[kafka.TopicPartition]*logstate.State{}
	_, err := past.Visit(r.task, func(e journal.Entry) error {
		if s, err := logstate.Decode(e.Data); err == nil && e.Kind == journal.State {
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
	end := l.live.End
	if !r.stopped || !list.beyond(logstate.DurablePoint{Location: end}) {
		return nil
	}
	for _, base := range list.segments() {
		position := int64(0)
		switch {
		case base < end.Base:
			continue
		case base == end.Base:
			position = end.Position
		}
		found, err := r.batchAt(filename.Of(l.Dir, base, filename.LogSuffix), position)
		if err != nil {
			return err
		}
		if found != nil && found.BaseOffset() >= end.Offset {
			return fmt.Errorf("%w: %s ended at offset %d when this node shut down, but now has records"+
				" from offset %d, so the saved log state is stale; remove %s to recover from the segment files",
				ErrForeign, l.Dir, end.Offset, found.BaseOffset(), r.known)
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
	reader := batchfile.Reader{File: file, End: file.Size(), Task: r.task}
	if position >= reader.End {
		return nil, nil
	}
	b, err := reader.At(position)
	if err == nil {
		err = b.Check()
	}
	if errors.Is(err, batch.ErrCorrupt) || errors.Is(err, batch.ErrShort) {
		return nil, nil
	}
	return b, err
}

// correctCheckpoints corrects a flipped bit in the checkpoints of a clean shutdown marker. It
// leaves larger changes alone, because operators edit these files.
func (r *recovery) correctCheckpoints(marker string) error {
	sums, ok := textfile.ParseCheckpointSums(marker)
	if !ok {
		return nil
	}
	for i, name := range textfile.CheckpointNames() {
		text, err := textfile.Read(r.task, r.disk, name)
		if err == nil && textsum.Correct(text, sums[i]) {
			r.found.Corrected = append(r.found.Corrected, name)
			if err = fileio.Replace(r.task, r.disk, name, text); err == nil {
				err = r.disk.SyncDir(r.task, "")
			}
		}
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return nil
}
