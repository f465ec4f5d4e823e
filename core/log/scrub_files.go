package log

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// scrubTextFiles compares partition.metadata and leader-epoch-checkpoint with the log's State, and
// rewrites them if they differ.
func (l *Log) scrubTextFiles(t *task.Task) error {
	if err := l.acquireQuiet(t, l.cursorAt(l.chain.active())); err != nil {
		return err
	}
	defer l.maintenance.release()
	if l.chain.status != dirDurable {
		return nil
	}
	stored, err := l.epochsAreStored(t)
	if err == nil && !stored {
		if l.hasEpochs && !l.epochs.changed { // otherwise the file may only be outdated
			l.home.noteRebuilt(l.chain.dir + "/" + epochsName)
		}
		l.epochs.changed = true
		l.writer.RequestCheckpoint()
	}
	return cmp.Or(err, l.scrubMetadata(t))
}

func (l *Log) scrubMetadata(t *task.Task) error {
	disk, name := l.home.Disk, l.chain.dir+"/"+metadataName
	text, err := readWhole(t, disk, name, textBytesMax)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	want := encodeMetadata(l.partition.Topic)
	if bytes.Equal(text, want) || bytes.Equal(text, want[:len(want)-1]) { // Kafka writes no newline
		return nil
	}
	if err := replaceFile(t, disk, name, want); err != nil {
		return l.rebuildFailed(name, err)
	}
	l.chain.dirChanged = true
	l.writer.RequestCheckpoint()
	l.home.noteRebuilt(name)
	return nil
}

// scrubSnapshot rebuilds the producer snapshot at an offset if it is corrupt. A missing one is not
// an error: recovery writes none for the segments that it restores.
func (l *Log) scrubSnapshot(t *task.Task, offset kafka.Offset) error {
	s, name := l.chain.segments[l.chain.find(offset)], fileName(l.chain.dir, offset, snapshotSuffix)
	at := l.cursorAt(s)
	stored, err := readWhole(t, l.home.Disk, name, snapshotBytesMax)
	l.integrity.scanned += int64(len(stored))
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	var known producers
	if err != nil || known.decodeSnapshot(stored) == nil {
		return err
	}
	if offset == s.base {
		if known, err = l.producersAtStart(t, s, l.canReplayFrom); err != nil {
			return err
		}
	}
	if err := l.acquireQuiet(t, at); err != nil {
		return err
	}
	defer l.maintenance.release()
	if offset == l.logEndOffset {
		known = l.producers
	}
	if offset == s.base || offset == l.logEndOffset {
		err = replaceFile(t, l.home.Disk, name, known.encodeSnapshot())
	} else {
		err = removeIfThere(l.home.Disk, name) // it is from an earlier shutdown
	}
	if err != nil {
		return l.rebuildFailed(name, err)
	}
	l.chain.dirChanged = true
	l.writer.RequestCheckpoint()
	l.home.noteRebuilt(name)
	return nil
}

// snapshotsFrom lists the offsets of the snapshot files from an offset on.
func snapshotsFrom(entries []env.Entry, from kafka.Offset) (offsets []kafka.Offset) {
	for _, entry := range entries {
		if offset, ok := parseName(entry.Name, snapshotSuffix); ok && offset >= from {
			offsets = append(offsets, offset)
		}
	}
	return offsets
}

// scrubFiles checks the files other than segments and their offset and time indexes, as far as the
// scrub has come, and that open segments still have their names. Errors are only logged, because
// they say nothing about the batches.
func (c *Scrub) scrubFiles(t *task.Task, end kafka.Offset) {
	l := c.log
	if c.snapshots == nil {
		c.filesFrom = l.chain.segments[l.chain.find(c.filesFrom)].base
		entries, err := l.home.Disk.List(l.chain.dir)
		snapshots := snapshotsFrom(entries, c.filesFrom)
		c.snapshots = &snapshots
		if err == nil || errors.Is(err, env.ErrNotExist) {
			err = l.scrubDetached(t, entries)
		}
		l.warnNotRebuilt(cmp.Or(err, l.scrubTextFiles(t)))
	}
	for left := *c.snapshots; len(left) > 0 && left[0] < end && l.Failed() == nil; left = left[1:] {
		l.warnNotRebuilt(l.scrubSnapshot(t, left[0]))
		*c.snapshots = left[1:]
	}
	if c.filesFrom >= end {
		return
	}
	first, last := l.chain.find(c.filesFrom), l.chain.find(end-1)
	for _, s := range slices.Clone(l.chain.segments[first : last+1]) {
		if s.base >= c.filesFrom && s.aborted.count() > 0 {
			l.integrity.scanned += int64(s.aborted.stored) * transactionEntrySize
			l.warnNotRebuilt(l.verifyTransactionIndex(t, s))
		}
	}
	c.filesFrom = end
}
