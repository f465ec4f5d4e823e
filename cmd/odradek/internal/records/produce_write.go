package records

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
	"odradek/netio/wait"
)

// slabRecords is how many records are allocated at once.
const slabRecords = 1024

// writer sends lines to a topic. Input is read on a separate goroutine, because a terminal or pipe
// can block indefinitely; that goroutine may run until process exit.
type writer struct {
	client    *kgo.Client
	parser    *lineParser
	topic     string
	partition int32
	progress  *cli.Progress
	console   *cli.Console
	outage    *connection.Monitor
	now       func() time.Time
	started   time.Time
	size      int64 // input size, or 0 if unknown
	// transaction is nil without --transactional.
	transaction *transaction
	// pending counts the records whose promise has not returned.
	pending atomic.Int64
	// finishing stops further records, whose results the summary would miss.
	finishing atomic.Bool

	mutex    sync.Mutex
	records  int64 // acknowledged
	bytes    int64 // acknowledged key and value bytes
	written  map[int32]*span
	failed   error
	stopping bool
	creation string // the note that announceCreation has yet to print
}

// span is the range of offsets written to a partition, both inclusive.
type span struct{ first, last int64 }

// slab is a block of records from one input.
type slab struct {
	records [slabRecords]kgo.Record
	lines   [slabRecords]int64 // the line number of each record
	used    int
	input   input
	promise func(*kgo.Record, error)
}

// run sends every line and waits until each is acknowledged or has failed.
func (w *writer) run(ctx context.Context, inputs []input) error {
	w.written = map[int32]*span{}
	done := make(chan error, 1)
	go func() { done <- w.sendAll(inputs) }()
	ticker := time.NewTicker(cli.ProgressInterval)
	defer ticker.Stop()
	defer w.progress.Clear()
	for {
		select {
		case err := <-done:
			return w.finish(ctx, err)
		case <-ctx.Done():
			return w.finish(ctx, cli.ErrInterrupted)
		case <-ticker.C:
			w.showProgress()
			if w.stopped() {
				return w.finish(ctx, nil) // a record failed: do not wait for more input
			}
		}
	}
}

func (w *writer) sendAll(inputs []input) error {
	for _, in := range inputs {
		if err := w.send(in); err != nil || w.stopped() {
			return err
		}
	}
	return nil
}

// send produces lines until the input ends or a record fails.
func (w *writer) send(in input) error {
	lines := w.parser.scan(in)
	var s *slab
	for {
		line, err := lines.next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return &cli.Error{Cause: err,
				Message: fmt.Sprintf("read %s: %v", in.location(lines.lines+1), err)}
		}
		if s == nil || s.used == slabRecords {
			if w.stopped() {
				return nil
			}
			s = newSlab(w, in)
		}
		record := &s.records[s.used]
		s.lines[s.used] = lines.lines
		s.used++
		if err := w.parser.parse(line, record); err != nil {
			return in.locate(lines.lines, err)
		}
		if w.partition >= 0 {
			record.Partition = w.partition
		}
		w.pending.Add(1)
		if w.finishing.Load() || !w.produce(record, s.promise) {
			w.pending.Add(-1)
			return nil
		}
	}
}

// produce passes a record to the client and reports whether to continue. A transaction stops at the
// first failure, because later records would be aborted anyway.
func (w *writer) produce(record *kgo.Record, promise func(*kgo.Record, error)) bool {
	if w.transaction != nil {
		return !w.stopped() && w.transaction.produce(record, promise)
	}
	w.client.Produce(context.Background(), record, promise)
	return true
}

func newSlab(w *writer, in input) *slab {
	s := &slab{input: in}
	s.promise = func(record *kgo.Record, err error) { w.acknowledged(s, record, err) }
	return s
}

// acknowledged is called by the client when a record was acknowledged or failed.
func (w *writer) acknowledged(s *slab, record *kgo.Record, err error) {
	defer w.pending.Add(-1)
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if err != nil {
		if w.failed == nil {
			w.failed, w.stopping = s.lineError(record, err), true
		}
		return
	}
	w.records++
	w.bytes += int64(len(record.Key) + len(record.Value))
	at := w.written[record.Partition]
	if at == nil {
		at = &span{first: record.Offset}
		w.written[record.Partition] = at
	}
	at.last = record.Offset
}

// lineError wraps err with the line number of the failed record.
func (s *slab) lineError(record *kgo.Record, err error) error {
	for i := range s.records {
		if &s.records[i] == record {
			return clierr.Wrap(fmt.Sprintf("%s (%s)", s.input.location(s.lines[i]),
				units.ByteSize(len(record.Value))), err)
		}
	}
	return clierr.Wrap("a line", err)
}

func (w *writer) stopped() bool {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.stopping
}

// finish waits for in-flight records, unless their transaction will be aborted. A record error
// takes precedence over err.
func (w *writer) finish(ctx context.Context, err error) error {
	w.finishing.Store(true)
	if w.transaction == nil || err == nil && !w.stopped() {
		err = w.drain(ctx, err)
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.stopping = true
	if w.failed != nil {
		return w.failed
	}
	return err
}

// drain waits for in-flight records, for at most interruptFlushTimeout after an interrupt.
func (w *writer) drain(ctx context.Context, err error) error {
	flush := context.Background()
	if errors.Is(err, cli.ErrInterrupted) {
		limited, cancel := context.WithTimeout(flush, interruptFlushTimeout)
		defer cancel()
		flush = limited
	} else {
		limited, cancel := context.WithCancel(flush)
		defer cancel()
		defer context.AfterFunc(ctx, cancel)() // stop flushing on an interrupt
		flush = limited
	}
	if flushErr := w.flush(flush); flushErr != nil && err == nil {
		err = cli.ErrInterrupted
	}
	return err
}

// flush waits for all records while updating the progress line.
func (w *writer) flush(ctx context.Context) error {
	done := make(chan error, 1)
	go func() { done <- w.awaitPromises(ctx) }()
	ticker := time.NewTicker(cli.ProgressInterval)
	defer ticker.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-ticker.C:
			w.showProgress()
		}
	}
}

// awaitPromises waits for the result of every record. Flush alone does not wait for a record that
// the client rejects without buffering it, such as one larger than the buffer.
func (w *writer) awaitPromises(ctx context.Context) error {
	err := w.client.Flush(ctx)
	for ; err == nil && w.pending.Load() > 0; err = ctx.Err() {
		wait.Sleep(ctx, time.Millisecond)
	}
	return err
}

// showProgress reports outages and updates the progress line.
func (w *writer) showProgress() {
	w.outage.Report(w.console, w.progress)
	w.announceCreation()
	w.progress.Show(w.line)
}

// announceCreation reports a new topic once a record is in it, since the input may never end.
func (w *writer) announceCreation() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.creation != "" && w.records > 0 {
		w.progress.Clear()
		fmt.Fprintf(w.console.Err, "odradek: note: %s\n", w.creation)
		w.creation = ""
	}
}

// line returns the progress line.
func (w *writer) line() string {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	text := fmt.Sprintf("%s, %s, %s", units.Plural(w.records, "record"), units.ByteSize(w.bytes),
		units.Rate(w.bytes, w.now().Sub(w.started)))
	if w.size > 0 {
		// Add one byte per record for the newline, which is in the file but not in the record.
		text += fmt.Sprintf(", %d%%", min(100, (w.bytes+w.records)*100/w.size))
	}
	return text
}

// summary returns the line printed at exit.
func (w *writer) summary(err error) string {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	took := w.now().Sub(w.started)
	text := fmt.Sprintf("%s (%s) written to %s", units.Plural(w.records, "record"),
		units.ByteSize(w.bytes),
		w.topic)
	if len(w.written) > 1 {
		text += fmt.Sprintf(", to %d partitions,", len(w.written))
	}
	for partition, at := range w.written {
		if len(w.written) == 1 && at.first >= 0 {
			text += fmt.Sprintf(", partition %d offsets %d to %d,", partition, at.first, at.last)
		}
	}
	text += fmt.Sprintf(" in %s (%s)", units.Elapsed(took), units.Rate(w.bytes, took))
	if w.transaction != nil {
		text += "; the transaction is " + w.transaction.outcome
	}
	switch {
	case errors.Is(err, cli.ErrInterrupted):
		return "interrupted: " + text
	case err != nil:
		return "failed: " + text
	}
	return text
}
