package journal

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/task"
)

// Syncer is a segment file that holds batches that are not copied into the journal.
type Syncer interface {
	// Sync makes the file's writes durable. An error fails the journal.
	Sync(t *task.Task) error
}

// Bypassed describes a batch that is written only to its segment.
type Bypassed struct {
	Segment  Syncer
	Base     kafka.Offset
	Position kafka.Position
	// Header is the part of the batch that is journaled. Bytes is the size of the whole batch.
	Header []byte
	Bytes  int
	// Unsynced selects an UnsyncedHeader entry, whose frame may be written before the segment's sync
	// finishes. Set it only if recovery can use Header to detect a torn batch.
	Unsynced bool
}

// concurrentSyncsMax limits the concurrent segment syncs of one commit.
const concurrentSyncsMax = 32

// AppendHeader is like Append for a batch that bypasses the journal. The commit that writes the
// header also syncs the segment. The caller must have passed the size of the whole batch to
// Journal.Ready, because the whole batch counts towards Options.StagedBytesMax.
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

// overlapsSyncs reports whether a frame with these kinds may be written while its segments are
// being synced. The frame must have an UnsyncedHeader entry, and otherwise only Data entries.
//
// Other kinds are excluded because recovery reads the bypassed batches to decide whether such a
// commit was torn. Replaying another kind of entry could remove those batches. If recovery were
// then interrupted, the next recovery could not check them.
func (s kindSet) overlapsSyncs() bool { return s&^(1<<Data) == 1<<UnsyncedHeader }

// kindsIn returns the kinds of the entries in a frame's payload.
func kindsIn(payload []byte) (kinds kindSet) {
	for e, rest, ok := nextEntry(payload); ok; e, rest, ok = nextEntry(rest) {
		kinds.add(&e)
	}
	return kinds
}

// syncSegments syncs the segments that hold the frame's bypassed batches. An error fails the
// journal.
func (j *Journal) syncSegments(t *task.Task, f *frame) {
	if len(f.syncs) == 0 {
		return
	}
	task.Each(t, "sync a segment", len(f.syncs), concurrentSyncsMax, func(t *task.Task, i int) {
		if err := f.syncs[i].Sync(t); err != nil {
			j.Fail(err)
		}
		j.stats.Syncs++
	})
}
