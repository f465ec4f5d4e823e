package coordinators

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica"
)

// world simulates a partition that gains and loses leadership, with a counter as its state machine.
// It records a transcript of events.
type world struct {
	t    rapid.TB
	loop *task.Loop
	env  *env.World
	log  *partitionLog
	// coordinator is nil while another broker leads. term increases with each leader change.
	coordinator *Coordinator
	term        int
	batches     Batches
	submitted   int
	waiting     map[int]*caller
	transcript  strings.Builder
}

func newWorld(t rapid.TB) *world {
	w := &world{t: t, loop: task.NewLoop(1), waiting: map[int]*caller{}}
	w.log = &partitionLog{world: w, bytesMax: 1000, latest: map[string]int{}}
	w.env = &env.World{Loop: w.loop, Clock: w, Trace: w, Verifies: true}
	w.env.OnWorker = func(_ *task.Task, work func()) { work() }
	return w
}

func (w *world) printf(format string, args ...any) {
	fmt.Fprintf(&w.transcript, format+"\n", args...)
}

// world implements its own clock and trace.

func (w *world) Now() kafka.Instant     { return w.loop.Now() }
func (w *world) Wall() kafka.Timestamp  { return kafka.Timestamp(w.loop.Now()) / 1_000_000 }
func (w *world) Sometimes(string, bool) {}
func (w *world) Event(kind, _ string, _, records int64) {
	if kind == Loaded {
		w.printf("loaded: %d records", records)
		return
	}
	w.printf("%s", kind)
}

// settle runs the event loop until no task is ready.
func (w *world) settle() {
	for w.loop.Turn(w.loop.Now()) {
	}
}

// pass advances the clock and fires the timers that become due.
func (w *world) pass(d time.Duration) {
	end := w.loop.Now().Plus(d)
	for w.settle(); w.loop.NextDeadline() <= end; w.settle() {
		w.loop.Turn(w.loop.NextDeadline())
	}
	w.loop.Turn(end)
	w.settle()
}

func (w *world) begin() {
	w.term++
	w.coordinator = Begin(w.env, &w.batches, Options{Topic: "counts", Log: leaderLog{w.log, w.term},
		WriteTimeout: 5 * time.Second,
		NewMachine:   func(c *Coordinator) coordinator.Machine { return newCounter(c.Fits) }})
}

// end gives up leadership. If lost is set, the next leader lacks the unflushed records.
func (w *world) end(lost bool) {
	w.coordinator.End()
	w.coordinator = nil
	w.term++
	waiters := w.log.waiters
	w.log.waiters = nil
	for _, entry := range waiters {
		entry.waiter.Abandoned(entry.tag)
	}
	if lost {
		w.log.truncate()
	}
}

// submit sends a request to the coordinator, or fails it if there is none.
func (w *world) submit(q *counterRequest) {
	w.submitted++
	c := &caller{world: w, number: w.submitted, request: q}
	w.waiting[c.number] = c
	if w.coordinator == nil {
		c.Reject(kafka.ErrNotCoordinator)
		return
	}
	w.coordinator.Submit(coordinator.Client{}, q, c)
}

// caller is a client with one request.
type caller struct {
	world   *world
	number  int
	request *counterRequest
}

// Respond implements Caller. It checks that the returned count is durable in the log.
func (c *caller) Respond(response kmsg.Response) {
	c.end()
	result := response.(*counterResponse)
	c.world.printf("answer: #%d %s=%d", c.number, result.name, result.count)
	if c.request.verb != "drop" && !c.world.log.durable(result.name, result.count) {
		c.world.t.Fatalf("%s=%d was returned before it was committed", result.name, result.count)
	}
}

// Reject implements Caller.
func (c *caller) Reject(code kafka.ErrorCode) {
	c.end()
	c.world.printf("answer: #%d %v", c.number, code)
}

func (c *caller) end() {
	if c.world.waiting[c.number] != c {
		c.world.t.Fatalf("request %d got two responses", c.number)
	}
	delete(c.world.waiting, c.number)
}

// partitionLog is a fake partition log with a flushed offset.
type partitionLog struct {
	world    *world
	batches  []batch.Batch
	flushed  kafka.Offset
	bytesMax int
	waiters  []ackWaiter
	// latest holds the last total written for each name.
	latest map[string]int
	// full makes appends fail, congested makes them block, and unreadable makes reads fail.
	full, congested, unreadable bool
	capacity                    task.Signal
}

type ackWaiter struct {
	offset kafka.Offset
	waiter replica.AckWaiter
	tag    int
}

func (l *partitionLog) BatchBytesMax() int          { return l.bytesMax }
func (l *partitionLog) HighWatermark() kafka.Offset { return l.flushed }

func (l *partitionLog) LogEndOffset() kafka.Offset {
	if len(l.batches) == 0 {
		return 0
	}
	return l.batches[len(l.batches)-1].NextOffset()
}

func (l *partitionLog) AwaitHighWatermark(offset kafka.Offset, waiter replica.AckWaiter, tag int) {
	if offset <= l.flushed {
		l.world.t.Fatalf("offset %d is flushed already", offset)
	}
	l.waiters = append(l.waiters, ackWaiter{offset, waiter, tag})
}

func (l *partitionLog) AwaitSpace(t *task.Task, _ int) {
	for l.congested {
		_ = l.capacity.Wait(t, kafka.Never, "room") // cannot fail without a deadline
	}
}

// leaderLog is the view of the partition for the leader of one term.
type leaderLog struct {
	*partitionLog
	term int
}

// Append implements Log. It fails the test if a record's total is not the previous total plus its
// increment, which means that the decision was based on stale state.
func (l leaderLog) Append(b batch.Batch) (code kafka.ErrorCode, congested bool) {
	if l.term != l.world.term {
		l.world.t.Fatal("a stopped coordinator wrote to the log")
	}
	if l.congested {
		return kafka.None, true
	}
	if l.full {
		return kafka.ErrKafkaStorageError, false
	}
	b.SetBaseOffset(l.LogEndOffset())
	var words []string
	for _, entry := range l.countsOf(b) {
		if entry.deleted {
			words = append(words, entry.name+" gone")
		} else {
			words = append(words, fmt.Sprintf("%s=%d", entry.name, entry.total))
		}
		if !entry.deleted && entry.total != l.latest[entry.name]+entry.by {
			l.world.t.Fatalf("%+v is written after a count of %d", entry, l.latest[entry.name])
		}
		l.latest[entry.name] = entry.total
	}
	l.batches = append(l.batches, b)
	l.world.printf("log:    %s", strings.Join(words, ", "))
	return kafka.None, false
}

func (l *partitionLog) countsOf(b batch.Batch) (counts []count) {
	records := b.Records(batch.Limits{})
	for records.Next() {
		entry, err := parseCount(records.Record().Key, records.Record().Value)
		if err != nil {
			l.world.t.Fatal(err)
		}
		counts = append(counts, entry)
	}
	return counts
}

func (l *partitionLog) EachBatch(t *task.Task, fn func(batch.Batch) error) error {
	for _, b := range l.batches {
		if t.Yield(); l.unreadable {
			return errors.New("a bad sector")
		}
		if err := fn(b); err != nil {
			return err
		}
	}
	return nil
}

// flush makes the records below end durable.
func (l *partitionLog) flush(end kafka.Offset) {
	l.flushed = end
	for len(l.waiters) > 0 && l.waiters[0].offset <= end {
		entry := l.waiters[0]
		l.waiters = l.waiters[1:]
		entry.waiter.Acknowledged(entry.tag)
	}
}

// flushOne flushes the first unflushed batch.
func (l *partitionLog) flushOne() {
	for _, b := range l.batches {
		if b.NextOffset() > l.flushed {
			l.flush(b.NextOffset())
			return
		}
	}
}

// truncate discards the unflushed batches.
func (l *partitionLog) truncate() {
	for l.LogEndOffset() > l.flushed {
		l.batches = l.batches[:len(l.batches)-1]
	}
	clear(l.latest)
	for _, b := range l.batches {
		for _, entry := range l.countsOf(b) {
			l.latest[entry.name] = entry.total
		}
	}
}

// durable reports whether a flushed record has the given total for name. Zero is always durable.
func (l *partitionLog) durable(name string, total int) bool {
	found := total == 0
	for _, b := range l.batches {
		for _, entry := range l.countsOf(b) {
			found = found || b.NextOffset() <= l.flushed && entry.name == name && entry.total == total
		}
	}
	return found
}
