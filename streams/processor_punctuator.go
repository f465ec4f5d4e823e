package streams

import (
	"time"

	"odradek/streams/internal/task"
)

// Punctuator is a periodic timer of a [Processor]. Each task runs it, and needs no record to start
// it. It is due at the multiples of Interval since the Unix epoch, so an hourly one is due on the
// hour. If several have passed, it fires once. The due time is committed with the task's offsets,
// so a restart neither repeats nor postpones a call.
//
// By default its clock is stream time. As in Kafka Streams, it then fires after the record that has
// advanced stream time to a multiple, and after the task's very first record. Stream time does not
// advance without input, except with [Topology.AdvanceWhenIdle].
type Punctuator[K, L, W any] struct {
	// Interval is a whole number of milliseconds, at least 1.
	Interval time.Duration
	// WallClock and DuringBacklog select the clock as in [Timer]. Set both for the behavior of
	// WALL_CLOCK_TIME in Kafka Streams.
	WallClock     bool
	DuringBacklog bool
	// Punctuate may do all that OnRecord may. It receives the time of its clock. With WallClock but
	// without DuringBacklog, that is the time up to which the task has read its input.
	//
	// The current time of the [Context] is stream time. The output of one call is held in memory until
	// the call returns. If the error policy skips a call, the next one is at the next multiple.
	Punctuate func(c *Context[K, L, W], now time.Time) error
}

func (p Punctuator[K, L, W]) validate(t *Topology) {
	t.requireFunc("Process: Punctuate", p.Punctuate != nil)
	t.windowMillis("Process", "a punctuator's Interval", p.Interval, time.Millisecond)
}

func (p Punctuator[K, L, W]) schedule(c *Context[K, L, W], processor string) {
	clock := timerClock(p.WallClock, p.DuringBacklog)
	c.op.Every(processor, clock, p.Interval.Milliseconds(), func(now int64) {
		c.useStreamTime()
		if err := p.Punctuate(c, timeOf(now)); err != nil {
			c.op.Fail(err)
		}
	})
}

func timerClock(wallClock, duringBacklog bool) task.TimerClock {
	switch {
	case !wallClock:
		return task.StreamClock
	case duringBacklog:
		return task.PromptClock
	}
	return task.WallClock
}
