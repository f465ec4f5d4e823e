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

// world is a partition whose leader role comes and goes, with a coordinator of counts on it. It
// writes down what happens.
type world struct {
	t    rapid.TB
	loop *task.Loop
	env  *env.World
	log  *partitionLog
	// coordinator is nil while the partition is led elsewhere. term rises with each change.
	coordinator *Coordinator
	term        int
	batches     Batches
	asked       int
	waiting     map[int]*caller
	story       strings.Builder
}

func newWorld(t rapid.TB) *world {
	w := &world{t: t, loop: task.NewLoop(1), waiting: map[int]*caller{}}
	w.log = &partitionLog{world: w, latest: map[string]int{}}
	w.env = &env.World{Loop: w.loop, Clock: w, Trace: w}
	return w
}

func (w *world) say(format string, args ...any) { fmt.Fprintf(&w.story, format+"\n", args...) }

// Now, Wall, Event and Sometimes make the world its own clock and trace.

func (w *world) Now() kafka.Instant     { return w.loop.Now() }
func (w *world) Wall() kafka.Timestamp  { return kafka.Timestamp(w.loop.Now()) / 1_000_000 }
func (w *world) Sometimes(string, bool) {}
func (w *world) Event(kind, _ string, _, records int64) {
	if kind == Loaded {
		w.say("loaded: %d records", records)
		return
	}
	w.say("%s", kind)
}

// settle has everybody do what can be done at once.
func (w *world) settle() {
	for w.loop.Turn(w.loop.Now()) {
	}
}

// pass lets time pass, with everything that comes due.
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

// end ends the leader role. What is not flushed is lost if another replica leads that lacks it.
func (w *world) end(lost bool) {
	w.coordinator.End()
	w.coordinator = nil
	w.term++
	waiters := w.log.waiters
	w.log.waiters = nil
	for _, one := range waiters {
		one.who.Abandoned(one.tag)
	}
	if lost {
		w.log.truncate()
	}
}

// submit asks the coordinator, which may not be there.
func (w *world) submit(q *ask) {
	w.asked++
	one := &caller{world: w, number: w.asked, ask: q}
	w.waiting[one.number] = one
	if w.coordinator == nil {
		one.Refused(kafka.ErrNotCoordinator)
		return
	}
	w.coordinator.Submit(coordinator.Client{}, q, one)
}

// caller is a client with one request.
type caller struct {
	world  *world
	number int
	ask    *ask
}

// Answered implements Caller. What is told must be in the log, and durable.
func (c *caller) Answered(response kmsg.Response) {
	c.end()
	answer := response.(*told)
	c.world.say("answer: #%d %s=%d", c.number, answer.name, answer.count)
	if c.ask.verb != "drop" && !c.world.log.durable(answer.name, answer.count) {
		c.world.t.Fatalf("%s=%d was returned before it was committed", answer.name, answer.count)
	}
}

// Refused implements Caller.
func (c *caller) Refused(code kafka.ErrorCode) {
	c.end()
	c.world.say("answer: #%d %v", c.number, code)
}

func (c *caller) end() {
	if c.world.waiting[c.number] != c {
		c.world.t.Fatalf("request %d got two responses", c.number)
	}
	delete(c.world.waiting, c.number)
}

// partitionLog is the partition: what was written to it, and how far that is flushed.
type partitionLog struct {
	world   *world
	batches []batch.Batch
	flushed kafka.Offset
	waiters []ackWaiter
	// latest are the counts of the last records by name.
	latest map[string]int
	// full refuses appends, congested has them wait, and unreadable fails reads.
	full, congested, unreadable bool
	room                        task.Signal
}

type ackWaiter struct {
	offset kafka.Offset
	who    replica.AckWaiter
	tag    int
}

func (l *partitionLog) BatchBytesMax() int          { return 1000 }
func (l *partitionLog) HighWatermark() kafka.Offset { return l.flushed }

func (l *partitionLog) LogEndOffset() kafka.Offset {
	if len(l.batches) == 0 {
		return 0
	}
	return l.batches[len(l.batches)-1].NextOffset()
}

func (l *partitionLog) AwaitHighWatermark(offset kafka.Offset, who replica.AckWaiter, tag int) {
	if offset <= l.flushed {
		l.world.t.Fatalf("offset %d is flushed already", offset)
	}
	l.waiters = append(l.waiters, ackWaiter{offset, who, tag})
}

func (l *partitionLog) AwaitRoom(t *task.Task, _ int) {
	for l.congested {
		_ = l.room.Wait(t, kafka.Never, "room") // it has no deadline
	}
}

// leaderLog is the partition as the leader of one term has it.
type leaderLog struct {
	*partitionLog
	term int
}

// Append implements Log. A decision that was made on anything but the state of the log is found
// here: its count does not follow from the last.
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
	for _, one := range l.countsOf(b) {
		if one.gone {
			words = append(words, one.name+" gone")
		} else {
			words = append(words, fmt.Sprintf("%s=%d", one.name, one.total))
		}
		if !one.gone && one.total != l.latest[one.name]+one.by {
			l.world.t.Fatalf("%+v is written after a count of %d", one, l.latest[one.name])
		}
		l.latest[one.name] = one.total
	}
	l.batches = append(l.batches, b)
	l.world.say("log:    %s", strings.Join(words, ", "))
	return kafka.None, false
}

func (l *partitionLog) countsOf(b batch.Batch) (counts []count) {
	records := b.Records(batch.Limits{})
	for records.Next() {
		one, err := parseCount(records.Record().Key, records.Record().Value)
		if err != nil {
			l.world.t.Fatal(err)
		}
		counts = append(counts, one)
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

// flush makes what was written durable up to an offset.
func (l *partitionLog) flush(end kafka.Offset) {
	l.flushed = end
	for len(l.waiters) > 0 && l.waiters[0].offset <= end {
		one := l.waiters[0]
		l.waiters = l.waiters[1:]
		one.who.Acknowledged(one.tag)
	}
}

// flushOne makes the first batch durable that is not.
func (l *partitionLog) flushOne() {
	for _, b := range l.batches {
		if b.NextOffset() > l.flushed {
			l.flush(b.NextOffset())
			return
		}
	}
}

// truncate takes back what is not flushed.
func (l *partitionLog) truncate() {
	for l.LogEndOffset() > l.flushed {
		l.batches = l.batches[:len(l.batches)-1]
	}
	clear(l.latest)
	for _, b := range l.batches {
		for _, one := range l.countsOf(b) {
			l.latest[one.name] = one.total
		}
	}
}

// durable reports whether a count was so at some offset that can't be taken back.
func (l *partitionLog) durable(name string, total int) bool {
	found := total == 0
	for _, b := range l.batches {
		for _, one := range l.countsOf(b) {
			found = found || b.NextOffset() <= l.flushed && one.name == name && one.total == total
		}
	}
	return found
}
