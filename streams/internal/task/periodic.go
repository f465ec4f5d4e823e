package task

import "fmt"

// periodicName identifies the periodic timers whose variables would have the same name.
type periodicName string

// Every calls callback, with the time of a clock, when that time has reached the next multiple of
// intervalMillis. It skips the multiples that it has missed. The due time is a durable variable, so
// a restart neither repeats nor postpones a call. The name must stay the same across restarts.
func (o *Operator) Every(
	name string, clock TimerClock, intervalMillis int64, callback func(now int64),
) {
	kind := "wall-clock"
	if clock == StreamClock {
		kind = "stream-time"
	}
	name = fmt.Sprintf("%s: %s punctuator of %d ms", name, kind, intervalMillis)
	namesakes := Shared(o, periodicName(name), func() *int { return new(0) })
	*namesakes++
	name += fmt.Sprint(" #", *namesakes)

	var due *int64
	after := func(now int64) int64 { return now - now%intervalMillis + intervalMillis }
	fire := func(now int64) {
		if now < *due {
			return
		}
		scheduled := *due // unlike now, it identifies the work when the step is repeated
		*due = after(now)
		o.Isolate("punctuator", nil, []byte(name), scheduled, func() { callback(now) })
	}
	if clock == StreamClock {
		due = o.Durable(name, 0)
		o.OnStreamTime(fire)
		o.awaitStreamTime(due)
		return
	}
	due = o.Durable(name, Never)
	// The minimum also corrects the due time of a former owner whose clock was ahead.
	o.OnInit(func() { *due = min(*due, after(o.Step().Now)) })
	o.Holds(o.outputTime)
	o.OnTick(clock, func() int64 { return *due }, fire)
}
