package engine

import (
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/graph"
)

const (
	// upstreamPollInterval is the shortest interval between the samples of a timerCheck.
	upstreamPollInterval = 50 * time.Millisecond
	// timerWaitMillisMax is how long a timer that is due waits for input without a warning.
	timerWaitMillisMax = 30_000
)

// timerCheck follows the input that existed at one time through the upstream subtopologies. In each
// round, the group's committed offsets must reach the end offsets from the start of that round,
// which moves that input at least one subtopology further.
type timerCheck struct {
	at     time.Time // when the first round started
	ends   []int64
	rounds int // the number that remain, including the current one
	pollAt time.Time
}

// releaseTimers tells the tasks whose wall-clock timers are due how far they must read before the
// timers fire. While the brokers do not answer, the timers wait.
// It runs between transactions, so a timer can be late by the commit interval.
func (e *Engine) releaseTimers() error {
	now := e.gateway.Now()
	var waiting []*assigned
	for _, t := range e.running {
		if t.runner.NeedsMark(now.UnixMilli()) {
			waiting = append(waiting, t)
		}
		if millis := t.runner.TimerWait(now.UnixMilli()); millis > timerWaitMillisMax {
			e.logger.warnLimited("wall-clock timers are waiting for earlier input; look for lag in this "+
				"task or upstream, or for an open transaction on an input (odradek transactions list)",
				"task", t.id.String(), "elapsed", time.Duration(millis)*time.Millisecond)
		}
	}
	for len(waiting) > 0 && !now.Before(e.adminAt) {
		sub := waiting[0].sub
		others := func(t *assigned) bool { return t.sub != sub }
		err := e.markInputs(sub, slices.DeleteFunc(slices.Clone(waiting), others))
		if gateway.Retriable(err) {
			e.postponeAdmin(now)
			e.logger.warnLimited("wall-clock timers are waiting, because the end of the input is "+
				"unknown; check the brokers", "error", err)
		} else if err != nil {
			return err
		}
		waiting = slices.DeleteFunc(waiting, func(t *assigned) bool { return t.sub == sub })
	}
	return nil
}

// markInputs passes the current end offsets of their inputs to some tasks of sub.
func (e *Engine) markInputs(sub *graph.Subtopology, tasks []*assigned) error {
	at, err := e.upstreamDoneUntil(sub)
	if at.IsZero() {
		return err
	}
	var inputs []gateway.TopicPartition
	for _, t := range tasks {
		for _, in := range t.runner.Inputs() {
			inputs = append(inputs, in.TopicPartition)
		}
	}
	ends, err := e.gateway.ListOffsets(gateway.HighWatermark, inputs)
	if err != nil {
		return err
	}
	for _, t := range tasks {
		n := len(t.runner.Inputs())
		t.runner.Mark(at.UnixMilli(), ends[:n])
		ends = ends[n:]
	}
	return nil
}

// upstreamDoneUntil continues the timerCheck of sub. When the check completes, it returns a time
// such that all upstream input of that time has arrived in sub's sources. Otherwise it returns the
// zero time.
func (e *Engine) upstreamDoneUntil(sub *graph.Subtopology) (time.Time, error) {
	c, now := &e.upstream[sub.ID].timers, e.gateway.Now()
	if now.Before(c.pollAt) {
		return time.Time{}, nil
	}
	positions, ends, err := e.sampleUpstream(sub)
	if err != nil {
		return time.Time{}, err
	}
	if len(ends) > 0 {
		c.pollAt = e.gateway.Now().Add(upstreamPollInterval)
	}
	switch {
	case reached(positions, ends):
		c.rounds = 0
		return now, nil
	case c.rounds == 0 || len(ends) != len(c.ends):
		c.at, c.ends, c.rounds = now, ends, e.upstreamCount(sub)
	case reached(positions, c.ends):
		if c.ends, c.rounds = ends, c.rounds-1; c.rounds == 0 {
			at := c.at
			c.at, c.rounds = now, e.upstreamCount(sub)
			return at, nil
		}
	}
	return time.Time{}, nil
}

// upstreamCount returns the number of subtopologies that feed sub.
func (e *Engine) upstreamCount(sub *graph.Subtopology) (n int) {
	upstream := e.config.Graph.Upstream(sub)
	feeds := func(t *graph.Topic) bool { return slices.Contains(upstream, t) }
	for _, other := range e.config.Graph.Subtopologies {
		if slices.ContainsFunc(other.Sources, feeds) {
			n++
		}
	}
	return n
}

// sliceAfterTick returns the time slice for the records that follow a tick, given the slice in
// which the tick ran.
//
// If the tick has left timers that fire during a backlog, the slice is empty, which allows one
// record. Records could otherwise set timers faster than they fire, and the state that the timers
// release would grow with the backlog. If not, the records get at least as long as the tick took,
// so that a punctuator that outlasts its interval does not starve them.
func (e *Engine) sliceAfterTick(t *assigned, start, end time.Time) (from, until time.Time) {
	now := e.gateway.Now()
	if t.runner.Overdue(start.UnixMilli()) {
		return now, now
	}
	return now, now.Add(max(end.Sub(start), min(now.Sub(start), turnMax)))
}
