package log

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// A swap replaces segments by their compacted versions. A State in the journal commits the swap,
// and the files are renamed afterwards:
//
//	files                            journal              after a crash
//	------------------------------   ------------------   ---------------------------
//	0.log  100.log  200.log          State: 0 100 200     the old segments
//	+ 0.log.7.cleaned, synced                             the old ones; it is removed
//	  directory synced                                    the same
//	                                 State: 0 200,        the new ones: recovery
//	                                 swap 7 adds 0        completes the renames
//	0.log.7.cleaned -> 0.log                              the same
//	100.log removed
//	  directory synced                                    the new ones
//	                                 State: 0 200         the new ones
//
// The old files are intact until the State that records the swap is committed, and unnecessary
// afterwards: replay writes only after the durable point, which is in a later segment. Until the
// renames are durable, every later State records the swap too. The swap's number in the temporary
// names keeps an old State from referring to the incomplete files of a later swap.
//
// Readers see the new segments as soon as the State is appended. That is safe because a crash
// restores the old ones, which have a superset of the records. Reads of an old file can finish, as
// with retention: its handle stays open for file.delete.delay.ms unless descriptors run out, and
// longer if it is pinned.
//
// Truncate, Close and Remove wait for a swap in progress, and prevent new ones. Advancing the log
// start offset does not wait. If the advance deletes some of the old segments before the swap, the
// swap is abandoned. If it deletes new segments, their files are not removed until the swap has
// finished.

// swap replaces a group of segments by the output of a pass, and waits until that is durable.
// firstDirty is the new first dirty offset. It returns ErrInterrupted if the group has changed.
func (l *Log) swap(t *task.Task, p *pass, group []*segment.Segment, firstDirty kafka.Offset) error {
	if err := l.acquireForSwap(t); err != nil {
		return err
	}
	sequence, err := l.beginSwap(t, p, group, firstDirty)
	l.maintenance.Release()
	if err != nil {
		return err
	}
	// Wait without the lock: the commit may need a journal file that is recycled only after a
	// checkpoint of this log.
	output := segmentsOf(l.chain.Segments, l.compaction.swapping)
	err = l.home.Journal.Await(t, sequence, kafka.Never)
	if err == nil {
		err = l.renameSwapped(t, group, output)
	}
	if err != nil {
		l.home.Journal.Fail(err) // no entry may follow a swap whose durability is unknown
	}
	for _, s := range group {
		s.Obsolete = true
	}
	l.compaction.swapping = nil
	l.compaction.swapped.Broadcast()
	l.sweepSoon()
	return err
}

// segmentsOf returns the segments with the given base offsets.
func segmentsOf(all []*segment.Segment, bases []kafka.Offset) []*segment.Segment {
	var found []*segment.Segment
	for _, s := range all {
		if slices.Contains(bases, s.Base) {
			found = append(found, s)
		}
	}
	return found
}

// acquireForSwap takes the maintenance lock once the journal can accept a State.
func (l *Log) acquireForSwap(t *task.Task) error {
	for {
		if err := l.home.Journal.AwaitReadyForSwap(t, l.stateSize); err != nil {
			return err
		}
		l.maintenance.Acquire(t, otherMaintenance)
		if !errors.Is(l.home.Journal.ReadyForSwap(l.stateSize), journal.ErrCongested) {
			return nil
		}
		l.maintenance.Release()
	}
}

// beginSwap puts the output segments into the chain and appends the State. The caller holds the
// maintenance lock.
func (l *Log) beginSwap(
	t *task.Task, p *pass, group []*segment.Segment, firstDirty kafka.Offset,
) (journal.Sequence, error) {
	background := l.config.FlushPolicy == Background
	before := l.state()
	if background {
		// As in a checkpoint, the State must describe the durable point.
		before.SyncedSequence, before.Durable = l.home.Journal.Appended(), l.endPoint()
		before.Producers = l.producers.Clone()
		if err := l.syncFiles(t); err != nil {
			return 0, err
		}
	}
	if err := p.check(); err != nil {
		return 0, err
	}
	if _, ok := l.chain.IndexOf(group); !ok {
		return 0, ErrInterrupted // retention has deleted part of the group
	}
	if group[len(group)-1].Base >= l.durable.Base {
		return 0, ErrInterrupted // the log was truncated and has grown again
	}
	if p.filter.ExpiredEnd > 0 && p.hold() {
		return 0, ErrInterrupted // the pass removed tombstones or markers that a replica now needs
	}
	// Open the old files now, for reads in progress: their names are about to refer to the new files.
	if err := segment.KeepAllOpen(group); err != nil {
		return 0, err
	}
	output := l.compaction.output
	l.compaction.output = nil
	for _, s := range output {
		s.Compacting = false
		l.compaction.swapping = append(l.compaction.swapping, s.Base)
	}
	l.compaction.firstDirty = firstDirty
	l.compaction.noteSwap(p)
	end := l.chain.EndOf(slices.Index(l.chain.Segments, group[len(group)-1]))
	l.recentlyAborted = producer.DropAborted(l.recentlyAborted, group[0].Base, end)
	before.Aborted = producer.DropAborted(before.Aborted, group[0].Base, end)
	l.chain.Replace(group, output)
	l.reads.Clear()
	l.cold = coldRange{}
	var sequence journal.Sequence
	if background {
		before.Swap(group, output)
		before.FirstDirty, before.Swapping = firstDirty, l.compaction.swapping
		sequence = l.journalState(before)
		if l.logStartOffset > before.LogStartOffset {
			sequence = l.journalStart() // the log start offset advanced during the sync
		}
	} else {
		sequence = l.journalState(l.state())
	}
	for _, s := range group {
		l.obsolete = append(l.obsolete, obsoleteSegment{segment: s, replaced: true, after: sequence})
	}
	l.notifyChange()
	return sequence, nil
}

// renameSwapped renames the new segments' files and removes the old ones, after the State is
// committed. Any error indicates a failing device.
func (l *Log) renameSwapped(t *task.Task, group, output []*segment.Segment) error {
	err := l.renameFiles(group, output)
	if err == nil {
		err = l.home.Disk.SyncDir(t, l.chain.Dir)
	}
	if err != nil {
		return fmt.Errorf("swap segments of %s: %w", l.chain.Dir, err)
	}
	return nil
}

func (l *Log) renameFiles(group, output []*segment.Segment) error {
	for _, s := range output {
		if err := s.RenameCleaned(l.chain.Dir); err != nil {
			return err
		}
	}
	for _, s := range group {
		at := slices.IndexFunc(output, func(m *segment.Segment) bool { return m.Base == s.Base })
		if at >= 0 {
			if err := s.RemoveTransactionIndex(output[at]); err != nil {
				return err
			}
			continue
		}
		if err := errors.Join(s.Remove(), l.removeSnapshot(s.Base)); err != nil {
			return err
		}
	}
	return nil
}
