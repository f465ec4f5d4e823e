package journal

import (
	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Owner is the interface through which the journal calls a log.
type Owner interface {
	// Flushed reports that everything appended up to end is durable. It is called on the loop, between
	// tasks or from the committer, and must not block.
	Flushed(end kafka.Offset)
	// Checkpoint makes all earlier appends durable outside the journal. It calls Writer.Mark, syncs
	// the log, appends a State and passes the mark to Writer.Retire. If it returns env.ErrNoSpace, it
	// must not have called Retire, and the journal retries the checkpoint. Any other error fails the
	// journal.
	Checkpoint(t *task.Task) error
}

// Writer appends one log's entries to the journal.
type Writer struct {
	journal *Journal
	log     kafka.TopicPartition
	owner   Owner
	// generation identifies the oldest file that the log may need for recovery, or is 0 if it needs
	// none. Files are released in generation order, once no writer needs them.
	generation uint64
	// stateReserve is the space reserved for the log's next State while the writer is in
	// Journal.writers.
	stateReserve        int64
	checkpointRequested bool
	previous            *Writer
	next                *Writer
	// frame is the number of the last frame that the writer appended to, and slot is the writer's
	// index in that frame's touched list.
	frame uint64
	slot  int
}

// NewWriter returns a Writer for a log.
func (j *Journal) NewWriter(log kafka.TopicPartition, owner Owner) *Writer {
	return &Writer{journal: j, log: log, owner: owner, stateReserve: j.stateReserve(0)}
}

// Expect reserves space for the log's first State of this run, given its approximate size. Later
// reservations follow the size of the last State.
func (w *Writer) Expect(stateBytes int) {
	w.resize(stateBytes)
}

func (w *Writer) resize(stateBytes int) {
	j := w.journal
	reserve := j.stateReserve(stateBytes)
	if reserve > j.writers.regularMax {
		j.longStates++
	}
	if w.stateReserve > j.writers.regularMax {
		j.longStates--
	}
	j.writers.resize(w, reserve)
	j.longestState = max(j.longestState, reserve)
	if j.longStates == 0 {
		j.longestState = 0
	}
}

// Append stages an entry, copying data. end is the log end offset after the entry, and is passed to
// Owner.Flushed once the entry is durable. Call Journal.Ready before appending a Data entry.
func (w *Writer) Append(
	kind Kind, base kafka.Offset, position kafka.Position, data []byte, end kafka.Offset,
) Sequence {
	return w.append(&Entry{Kind: kind, Log: w.log, Base: base, Position: position, Data: data}, end)
}

// AppendState is like Append for a State in pieces, which must never change.
func (w *Writer) AppendState(pieces [][]byte, end kafka.Offset) Sequence {
	return w.append(&Entry{Kind: State, Log: w.log, Pieces: pieces}, end)
}

func (w *Writer) append(e *Entry, end kafka.Offset) Sequence {
	j := w.journal
	if j.failed != nil {
		return never
	}
	sequence := j.stage(e)
	f := j.filling
	if w.frame == f.number {
		f.touched[w.slot].end = end
	} else {
		w.frame, w.slot = f.number, len(f.touched)
		f.touched = append(f.touched, touch{w, end})
	}
	if e.Kind == State {
		w.resize(e.DataBytes())
	}
	if w.generation == 0 {
		j.writers.add(w, j.current.generation)
	}
	return sequence
}

// Mark is a position in the journal, for use with Retire. Entries appended after it go to files of
// this generation or a later one.
type Mark struct{ generation uint64 }

// Mark returns the current position.
func (w *Writer) Mark() Mark { return Mark{w.journal.current.generation} }

// Retire declares that the log no longer needs its entries from before the mark. Their effects must
// be durable elsewhere and recorded in a newer State.
func (w *Writer) Retire(before Mark) {
	if w.generation == 0 || w.generation >= before.generation {
		return
	}
	w.journal.writers.remove(w)
	w.journal.writers.add(w, before.generation)
}

// Rest detaches the owner of a closed log, whose final State is state, in pieces. That State is the
// only record of the log's end, and its file may be recycled while other logs are still closing.
// For the rest of the run, the journal therefore appends the State again whenever its file is to be
// released.
func (w *Writer) Rest(state [][]byte) { w.owner = &closedOwner{w, state} }

// RewriteState rewrites the final State if Rest has been called. It serves a checkpoint that was
// requested while the log was closing.
func (w *Writer) RewriteState(t *task.Task) error {
	if r, closed := w.owner.(*closedOwner); closed {
		return r.Checkpoint(t)
	}
	return nil
}

// closedOwner is the Owner of a closed log.
type closedOwner struct {
	writer *Writer
	state  [][]byte
}

// Flushed implements Owner.
func (o *closedOwner) Flushed(kafka.Offset) {}

// Checkpoint implements Owner by rewriting the final State.
func (o *closedOwner) Checkpoint(*task.Task) error {
	mark := o.writer.Mark()
	o.writer.AppendState(o.state, 0)
	o.writer.Retire(mark)
	return nil
}

// Detach removes the log from the journal. Its owner is not called again, and no file is retained
// for it. Append a Delete entry first.
func (w *Writer) Detach() {
	w.owner = nil
	w.journal.writers.remove(w)
}

// RequestCheckpoint schedules a call to Owner.Checkpoint from the janitor task.
func (w *Writer) RequestCheckpoint() {
	if w.checkpointRequested || w.owner == nil || w.journal.failed != nil {
		return
	}
	w.checkpointRequested = true
	w.journal.checkpointQueue = append(w.journal.checkpointQueue, w)
	w.journal.janitor.Broadcast()
}

// writers lists the writers that need journal files, oldest generation first.
type writers struct {
	first  *Writer
	last   *Writer
	length int
	// stateReserve is the sum of the writers' reserves. long counts the writers whose reserve exceeds
	// regularMax, and whose next State may therefore need a large file.
	stateReserve int64
	long         int
	regularMax   int64
}

// count adds a writer's reserve to the totals if sign is 1, or subtracts it if sign is -1.
func (l *writers) count(reserve int64, sign int) {
	l.stateReserve += int64(sign) * reserve
	if reserve > l.regularMax {
		l.long += sign
	}
}

// resize changes the space reserved for a writer's next State.
func (l *writers) resize(w *Writer, reserve int64) {
	if w.generation > 0 {
		l.count(w.stateReserve, -1)
		l.count(reserve, 1)
	}
	w.stateReserve = reserve
}

// add inserts w in generation order, which is nearly always at the end.
func (l *writers) add(w *Writer, generation uint64) {
	assert.That(w.generation == 0 && generation > 0, "a writer is listed once")
	w.generation = generation
	l.length++
	l.count(w.stateReserve, 1)
	after := l.last
	for after != nil && after.generation > generation {
		after = after.previous
	}
	w.previous = after
	if after != nil {
		w.next = after.next
		after.next = w
	} else {
		w.next = l.first
		l.first = w
	}
	if w.next != nil {
		w.next.previous = w
	} else {
		l.last = w
	}
}

// remove unlinks w if it is in the list.
func (l *writers) remove(w *Writer) {
	if w.generation == 0 {
		return
	}
	l.length--
	l.count(w.stateReserve, -1)
	assert.That(l.stateReserve >= 0, "the space reserved for States is never negative")
	if w.previous != nil {
		w.previous.next = w.next
	} else {
		l.first = w.next
	}
	if w.next != nil {
		w.next.previous = w.previous
	} else {
		l.last = w.previous
	}
	w.previous, w.next, w.generation = nil, nil, 0
}
