package task

import "fmt"

// timing is the task's state for event time and wall-clock timers.
type timing struct {
	lead    lead
	backlog backlog
}

func (t *Task) execute(in *Input) {
	lead := &t.timing.lead
	lead.standIn, lead.found = max(t.streamTime, 0), false
	if t.order.tracks {
		t.step.Labelled = true
		if in == nil {
			t.step.OrderTime = t.order.last
		}
	}
	switch t.step.Kind {
	case RecordStep:
		if !in.decoded {
			in.decode(&t.step.Record)
		}
		in.decoded = false
		t.checkTime(in.headTime)
		if t.order.tracks && in.merger == nil {
			t.step.OrderTime = in.orderTime()
		}
		t.observe(in.headTime)
		in.source.Emit()
		t.runHooks(t.hooks.record)
	case TickStep:
		if !t.synchronous() {
			t.step.Lag = max(t.step.Now-t.timersUntil(), 0)
		}
		t.runHooks(t.hooks.tick)
		t.runHooks(t.hooks.record)
	case IdleStep:
		t.setStreamTime(max(t.streamTime, t.step.StreamTime))
		t.runHooks(t.hooks.advance)
	case InitStep:
		t.runHooks(t.hooks.init)
		t.runHooks(t.hooks.record)
	case ClosingStep:
		t.executeClosing()
	case FlushStep:
		t.runHooks(t.hooks.flush)
	}
	if lead.found {
		t.reportAhead()
	}
}

func (t *Task) runHooks(hooks []func()) {
	for _, hook := range hooks {
		hook()
	}
}

func (t *Task) checkTime(timestamp int64) {
	if timestamp < 0 || timestamp > TimeMax {
		t.fail(fmt.Errorf("invalid timestamp %d ms; set a time between 1970 and 2262, "+
			"for input with EventTime", timestamp))
	}
}

func (t *Task) setStreamTime(streamTime int64) {
	if streamTime != t.streamTime {
		t.streamTime = streamTime
		for _, s := range t.stores {
			s.SetTime(streamTime)
		}
	}
}
