package journal

import (
	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Bury detaches the owner of a deleted log. The caller must first append a Delete entry, and pass
// that entry's Base as base. Until Release, the journal appends the entry again whenever its file
// is to be released. Otherwise replay could restore the log from its directory or the base file.
func (w *Writer) Bury(base kafka.Offset) {
	j := w.journal
	j.returnedBytes += w.stateReserve
	w.Detach()
	w.resize(0)
	w.owner = &tombstones{w, []tombstone{{w.log, base}}}
	j.writers.add(w, j.current.generation)
}

// Release returns the journal space of a buried log, once the removal of its directory is durable.
// Files are released in order, so no earlier entry of the log outlives its Delete entry. The base
// file does: if it may list the partition, set inBase to keep that entry for the rest of the run.
func (w *Writer) Release(inBase bool) {
	own, buried := w.owner.(*tombstones)
	assert.That(buried, "a log is buried before it is released")
	j := w.journal
	if inBase {
		j.keepTombstone(own.list[0], w.generation)
	}
	w.Detach()
	if j.mustShrink() {
		j.janitor.Broadcast()
	}
}

// keepTombstone takes over a Delete entry that is in a file of the given generation or a later one.
func (j *Journal) keepTombstone(one tombstone, generation uint64) {
	all := &j.tombstones
	if all.writer == nil {
		all.writer = j.NewWriter(kafka.TopicPartition{}, all)
	}
	all.list = append(all.list, one)
	all.writer.resize(len(all.list) * entryHeaderSize)
	if all.writer.generation == 0 || all.writer.generation > generation {
		j.writers.remove(all.writer)
		j.writers.add(all.writer, generation)
	}
}

// tombstone is the content of a Delete entry.
type tombstone struct {
	log  kafka.TopicPartition
	base kafka.Offset
}

// tombstones is the Owner of deleted logs.
type tombstones struct {
	writer *Writer
	list   []tombstone
}

// Flushed implements Owner.
func (o *tombstones) Flushed(kafka.Offset) {}

// Checkpoint implements Owner by rewriting the Delete entries.
func (o *tombstones) Checkpoint(*task.Task) error {
	mark := o.writer.Mark()
	for _, one := range o.list {
		o.writer.journal.Append(Entry{Kind: Delete, Log: one.log, Base: one.base})
	}
	o.writer.Retire(mark)
	return nil
}

// mustShrink reports whether deletions may have made a file unnecessary.
func (j *Journal) mustShrink() bool { return j.returnedBytes >= j.options.FileBytes/2 }

// shrink removes one free file that the remaining logs do not need, or ends the shrinking. It keeps
// the first ready file, which a commit may have chosen.
func (j *Journal) shrink(t *task.Task) error {
	var f *journalFile
	switch last := len(j.ready) - 1; {
	case len(j.large) > 0 && j.largeWanted() == 0:
		f = j.takeFreeLarge(0)
	case last > j.filesFor(j.stagedBytes+j.freeBytesWanted()):
		f = j.ready[last]
		j.ready = j.ready[:last]
	default:
		j.returnedBytes = 0
		return nil
	}
	err := j.remove(f)
	t.Yield()
	return err
}
