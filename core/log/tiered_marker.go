package log

import (
	"errors"
	"fmt"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/task"
)

// A log without a State, such as one that an operator has moved, would start at its first segment,
// and as the leader it would then delete the remote records. A marker file prevents that. It has
// the log start offset and a checksum in a line of fixed length, which is overwritten in place.

const markerBytesMax = 1 << 10

func (l *Log) encodeMarker() []byte {
	return textsum.Seal(fmt.Appendf(nil, "%19d %s\n", l.logStartOffset, textsum.Placeholder))
}

// readMarker returns the offset in a marker. If that is unreadable, or empty as in Odradek 0.4, it
// returns 0, which loses no record: the manifest later advances the log start offset.
func readMarker(t *task.Task, disk env.Disk, dir string) (start kafka.Offset) {
	data, err := fileio.ReadAll(t, disk, dir+"/"+filename.Offloaded, markerBytesMax)
	text, status := textsum.Verify(data)
	if err != nil || (status != textsum.Intact && status != textsum.Corrected) {
		return 0
	}
	if _, err := fmt.Sscanf(string(text), "%d", &start); err != nil {
		return 0
	}
	return start
}

// markOffloaded creates or updates the marker, unless the disk is full. The next sync makes its
// name durable.
func (l *Log) markOffloaded(t *task.Task) error {
	start := l.logStartOffset
	outdated := l.hasMarker && l.markedStart != start
	absent := !l.hasMarker && l.HasOffloaded()
	if !outdated && !absent {
		return nil
	}
	err := l.writeMarker(t)
	if errors.Is(err, env.ErrNoSpace) {
		return nil
	}
	if err == nil {
		l.hasMarker = true
		l.markedStart = start
	}
	return err
}

func (l *Log) writeMarker(t *task.Task) error {
	file, err := fileio.OpenOrCreate(l.home.files, l.chain.Dir+"/"+filename.Offloaded)
	if err != nil {
		return err
	}
	l.chain.DirDirty = l.chain.DirDirty || !l.hasMarker
	err = file.WriteAt(l.encodeMarker(), 0)
	if err == nil {
		err = file.Sync(t)
	}
	return errors.Join(err, file.Close())
}

// assumeOffloaded treats the offsets before the first segment of a marked log without a State as
// offloaded, as far back as leader-epoch-checkpoint, or else the marker, does not show them to be
// deleted.
func (l *RecoveredLog) assumeOffloaded(t *task.Task, disk env.Disk, list files) {
	s := l.live
	if list.size(filename.Offloaded) < 0 || s.LogStartOffset != l.chain.Segments[0].Base {
		return
	}
	start := kafka.Offset(0)
	if n := len(l.offloadedEpochs); n > 0 && l.offloadedEpochs[n-1].Start < s.LogStartOffset {
		s.Epochs, start = l.offloadedEpochs, l.offloadedEpochs[0].Start
	} else if l.hasEpochs && len(s.Epochs) == 0 {
		return // no epoch has a record, so all were deleted
	} else if l.hasEpochs {
		start = s.Epochs[0].Start
	} else {
		start = readMarker(t, disk, l.Dir)
	}
	if start < s.LogStartOffset {
		s.LogStartOffset, s.OffloadedEnd = start, s.LogStartOffset
	}
}
