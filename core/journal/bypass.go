package journal

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
	"odradek/core/task"
)

// Syncer is a file with bytes that are not copied into the journal.
type Syncer interface {
	// Sync makes durable what was written to the file. An error fails the journal.
	Sync(t *task.Task) error
}

// Bypassed is a batch that is in its segment only.
type Bypassed struct {
	Segment  Syncer
	Base     kafka.Offset
	Position kafka.Position
	// Header is what the journal keeps of the batch, and Bytes the length of all of it.
	Header []byte
	Bytes  int
}

// syncsAtATime is how many segments of a commit are synced at a time.
const syncsAtATime = 32

// AppendHeader is Append for a batch that bypasses the journal: the commit with its Header begins
// with a sync of the segment. Room for the whole batch must have been asked for with Journal.Ready:
// it counts towards Options.StagedBytesMax.
func (w *Writer) AppendHeader(b Bypassed, end kafka.Offset) Sequence {
	sequence := w.Append(Header, b.Base, b.Position, b.Header, end)
	if sequence == never {
		return never
	}
	j, f := w.journal, w.journal.filling
	if !slices.Contains(f.syncs, b.Segment) {
		f.syncs = append(f.syncs, b.Segment)
	}
	f.bypassedBytes += int64(b.Bytes)
	j.bypassedBytes += int64(b.Bytes)
	return sequence
}

// syncSegments makes durable the batches of which a frame has only the headers.
func (j *Journal) syncSegments(t *task.Task, f *frame) error {
	if len(f.syncs) == 0 {
		return nil
	}
	var failed error
	task.Each(t, "sync before a commit", len(f.syncs), syncsAtATime, func(t *task.Task, i int) {
		err := f.syncs[i].Sync(t)
		failed = cmp.Or(failed, err)
	})
	return failed
}
