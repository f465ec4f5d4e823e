package journal

import (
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
	// Unsynced selects an UnsyncedHeader entry: recovery can tell from Header if the batch is torn.
	Unsynced bool
}

// syncsAtATime is how many segments of a commit are synced at a time.
const syncsAtATime = 32

// AppendHeader is Append for a batch that bypasses the journal: the commit with its header also
// syncs the segment. Room for the whole batch must have been asked for with Journal.Ready:
// it counts towards Options.StagedBytesMax.
func (w *Writer) AppendHeader(b Bypassed, end kafka.Offset) Sequence {
	kind := Header
	if b.Unsynced {
		kind = UnsyncedHeader
	}
	sequence := w.Append(kind, b.Base, b.Position, b.Header, end)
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

// kindSet is the set of entry kinds in a frame.
type kindSet uint64

// add includes an entry's kind, unless it is a Nothing entry without data.
func (s *kindSet) add(e *Entry) {
	if e.Kind != Nothing || len(e.Data) > 0 {
		*s |= 1 << e.Kind
	}
}

// overlapsSyncs reports whether the frame is written while its segments are synced. Such a frame
// has only appends: replaying any other entry could remove the batches that a repeated recovery
// needs to reach the same decision.
func (s kindSet) overlapsSyncs() bool { return s&^(1<<Data) == 1<<UnsyncedHeader }

// kindsIn returns the kinds of the entries in a frame's payload.
func kindsIn(payload []byte) (kinds kindSet) {
	for e, rest, ok := nextEntry(payload); ok; e, rest, ok = nextEntry(rest) {
		kinds.add(&e)
	}
	return kinds
}

// syncSegments makes durable the batches of which a frame has only the headers, or fails the
// journal.
func (j *Journal) syncSegments(t *task.Task, f *frame) {
	if len(f.syncs) == 0 {
		return
	}
	task.Each(t, "sync a segment", len(f.syncs), syncsAtATime, func(t *task.Task, i int) {
		if err := f.syncs[i].Sync(t); err != nil {
			j.Fail(err)
		}
		j.stats.Syncs++
	})
}
