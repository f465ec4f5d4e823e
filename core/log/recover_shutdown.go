package log

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/base/textsum"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/textfile"
)

// ErrForeign means that the files contradict what the node has recorded about them. Another program
// has appended to a log, or the directory is a mix of two copies.
var ErrForeign = errors.New("log modified by another program")

// readCleanShutdown reads the clean shutdown marker. It discards the saved States if another broker
// may have used the directory since: the marker is missing or Kafka's, or it does not match them
// and the files have changed.
func (r *recovery) readCleanShutdown(past *journal.Past) error {
	text, err := textfile.Read(r.task, r.disk, filename.CleanShutdown)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	isKafkas := err == nil && textfile.IsKafkaCleanShutdown(string(text))
	if past.Interrupted() {
		if isKafkas {
			return fmt.Errorf("%w: the directory mixes two copies, one that Apache Kafka has shut down and"+
				" one of an Odradek node that was running or killed; %s", ErrForeign, copyRemedy)
		}
		text, err = nil, env.ErrNotExist // a marker can only be from another copy
	}
	text, status := textsum.Verify(text)
	if status == textsum.Corrected {
		r.found.Corrected = append(r.found.Corrected, filename.CleanShutdown)
	} else if status == textsum.Mismatch {
		text = nil
	}
	r.marker = string(text)
	r.found.Clean, r.found.BrokerEpoch = err == nil, textfile.CleanShutdownEpoch(string(text))
	if mark := past.Mark(); mark == "" || strings.Contains(r.marker, `"`+mark+`"`) {
		return r.correctCheckpoints(r.marker)
	}
	if r.found.Clean && !isKafkas {
		err := r.compareStates(past)
		// An intact marker is from another shutdown: `tar DIR/*` and `rm DIR/*` skip hidden files.
		if err == nil && status != textsum.Intact {
			r.found.Ignored = append(r.found.Ignored, filename.CleanShutdown)
		}
		if !errors.Is(err, ErrForeign) {
			return err
		}
	}
	if err := r.saveStaleStates(past); err != nil {
		return err
	}
	past.Discard()
	return nil
}

// compareStates returns ErrForeign if a log's segment sizes or start offset differ from its State.
func (r *recovery) compareStates(past *journal.Past) error {
	starts, err := textfile.ReadOffsets(r.task, r.disk, filename.LogStartOffsets)
	if err != nil && !errors.Is(err, ErrTextFile) {
		return err
	}
	_, err = past.Visit(r.task, func(e journal.Entry) error {
		s, err := logstate.DecodeWithoutProducers(e.Data)
		if err != nil {
			return ErrForeign
		}
		list, err := r.listFiles(DirName(s.Topic, e.Log.Partition))
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		if s.Deferred && len(list) == 0 {
			return nil
		}
		start := textfile.OffsetOf(starts, s.Topic, e.Log.Partition)
		if start > s.LocalStartOffset() || !list.haveSegmentsOf(&s) {
			return ErrForeign
		}
		return nil
	})
	return err
}

// haveSegmentsOf reports whether the segments have the sizes in a State, and none follows them.
func (f files) haveSegmentsOf(state *logstate.State) bool {
	return f.haveSizesOf(state) && !f.extendBeyond(logstate.DurablePoint{Location: state.End})
}

// haveSizesOf reports whether the segments that a State lists have its sizes.
func (f files) haveSizesOf(state *logstate.State) bool {
	for _, s := range state.Segments {
		if f.sizeOf(s.Base) != s.Size {
			return false
		}
	}
	return true
}

// sizeOf returns the length of a segment's log file, or -1 if it does not exist.
func (f files) sizeOf(base kafka.Offset) int64 {
	return f.size(filename.Of("", base, filename.LogSuffix))
}

// saveStaleStates copies the States that are about to be discarded to r.stale. Their producer state
// is still useful: a snapshot file has only each producer's last batch, but a client may retry
// earlier ones. See producer.Table.MergeOlderBatches.
func (r *recovery) saveStaleStates(past *journal.Past) error {
	r.stale = map[kafka.TopicPartition]*logstate.State{}
	_, err := past.Visit(r.task, func(e journal.Entry) error {
		if s, err := logstate.Decode(e.Data); err == nil && e.Kind == journal.State {
			r.stale[e.Log] = &s
			if e.Log.Topic == kafka.MetadataTopicID() {
				r.found.metadataEnd = s.End.Offset
			}
		}
		return nil
	})
	return err
}

// checkUnmodified fails if a log has batches after the end in its State, although the last run shut
// down cleanly. Another program wrote them, or they are left from another copy of the directory.
// The check precedes any change to the segments.
func (r *recovery) checkUnmodified() error {
	if !r.stopped {
		return nil
	}
	for _, l := range r.found.Logs {
		if l.Err != nil || !l.known || l.absent || l.hasSkippedEntries() {
			continue
		}
		list, err := r.currentFiles(l)
		if err != nil {
			return err
		}
		end := l.live.End
		found, err := r.batchAfter(l.Dir, list, end)
		if err != nil {
			return err
		}
		if found == nil {
			continue
		}
		if found.BaseOffset() > end.Offset && end.Position == list.sizeOf(end.Base) {
			return fmt.Errorf("%w: %s ended at offset %d when this node shut down, but also has a segment"+
				" from offset %d, which is left from another copy; %s",
				ErrForeign, l.Dir, end.Offset, found.BaseOffset(), copyRemedy)
		}
		return fmt.Errorf("%w: %s ended at offset %d when this node shut down, but now has records"+
			" from offset %d, so the saved log state is stale; if the directory was copied over"+
			" another copy, %s; otherwise, remove %s to recover from the segment files",
			ErrForeign, l.Dir, end.Offset, found.BaseOffset(), copyRemedy, r.statePath)
	}
	return nil
}

// batchAfter returns the first valid batch that follows the end of a log in its files, or nil.
func (r *recovery) batchAfter(dir string, list files, end logstate.Location) (batch.Batch, error) {
	if !list.extendBeyond(logstate.DurablePoint{Location: end}) {
		return nil, nil
	}
	for _, base := range list.segments() {
		position := int64(0)
		switch {
		case base < end.Base:
			continue
		case base == end.Base:
			position = end.Position
		}
		found, err := r.batchAt(filename.Of(dir, base, filename.LogSuffix), position)
		if err != nil {
			return nil, err
		}
		if found != nil && found.BaseOffset() >= end.Offset {
			return found, nil
		}
	}
	return nil, nil
}

// batchAt returns the batch at a position of a file, or nil if it is incomplete or corrupt.
func (r *recovery) batchAt(name string, position int64) (batch.Batch, error) {
	file, err := r.disk.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
	reader := batchfile.Reader{File: file, End: file.Size(), Task: r.task}
	return validBatchAt(&reader, position)
}

func validBatchAt(reader *batchfile.Reader, position int64) (batch.Batch, error) {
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

// correctCheckpoints corrects a flipped bit in Kafka's checkpoint files, using the checksums in the
// clean shutdown marker. A file that differs by more than one bit is used as it is, because
// operators edit these files.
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
