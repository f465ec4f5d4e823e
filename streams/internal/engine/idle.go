package engine

import (
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/graph"
)

const (
	// upstreamCheckInterval, plus the commit interval, is how far upstream tasks may lag while they
	// count as keeping up.
	upstreamCheckInterval = 500 * time.Millisecond
	// upstreamSampleAgeMax is the number of check intervals for which sampled end offsets remain
	// usable.
	upstreamSampleAgeMax = 4
)

// backlog indicates whether more records may be in transit to a task.
type backlog int

const (
	backlogUnknown backlog = iota
	backlogNone
	backlogPresent
)

// upstreamCheck compares the end offsets of a subtopology's upstream topics with the group's
// committed offsets.
type upstreamCheck struct {
	closing    closingCheck
	idle       idleCheck
	timers     timerCheck
	watermarks watermarkCheck
}

// idleCheck is the last comparison for advanceIdle.
type idleCheck struct {
	at     time.Time
	ends   []int64
	result backlog
}

// advanceIdle advances the stream time of idle tasks. An outage or a stalled upstream task also
// leaves a task without input, and advancing then would make the delayed records late. So the
// brokers must confirm that there is no backlog. Wall-clock timers need such a confirmation too, so
// it first calls releaseTimers.
func (e *Engine) advanceIdle() error {
	if err := e.releaseTimers(); err != nil || e.config.Graph.IdleMillis <= 0 {
		return err
	}
	now := e.gateway.Now()
	var idle []*assigned
	for _, t := range e.running {
		if !t.runner.Idle(now.UnixMilli()) || now.Before(e.adminAt) {
			continue
		}
		result, err := e.checkBacklog(t)
		switch {
		case gateway.Retriable(err):
			e.postponeAdmin(now)
			t.runner.ResetIdle()
		case err != nil:
			return err
		case result == backlogPresent:
			t.runner.ResetIdle()
		case result == backlogNone:
			idle = append(idle, t)
		}
	}
	for _, t := range idle {
		e.txn.begin(e.gateway.Now())
		step, err := t.runner.Advance(now.UnixMilli())
		if err := e.observe(t, step, err); err != nil {
			return err
		}
		e.txn.bufferedBytes += t.bufferedBytes()
	}
	return nil
}

func (e *Engine) checkBacklog(t *assigned) (backlog, error) {
	if result, err := e.checkUpstream(t.sub); result != backlogNone {
		return result, err
	}
	inputs := e.layout.inputs(t.index)
	ends, err := e.gateway.ListOffsets(gateway.HighWatermark, inputs)
	if err != nil {
		return backlogUnknown, err
	}
	for i, p := range inputs {
		if t.runner.Input(p.Topic).Position() < ends[i] {
			return backlogPresent, nil
		}
	}
	return backlogNone, nil
}

// checkUpstream returns backlogNone if the tasks that feed sub have committed all their input, or
// at least all input that existed at the previous check.
func (e *Engine) checkUpstream(sub *graph.Subtopology) (backlog, error) {
	last, now := &e.upstream[sub.ID].idle, e.gateway.Now()
	interval := upstreamCheckInterval + e.config.CommitInterval
	if now.Sub(last.at) < interval {
		return last.result, nil
	}
	positions, ends, err := e.sampleUpstream(sub)
	if err != nil {
		return backlogUnknown, err
	}
	result := backlogPresent
	switch {
	case reached(positions, ends):
		result = backlogNone
	case now.Sub(last.at) > upstreamSampleAgeMax*interval:
		result = backlogUnknown
	case reached(positions, last.ends):
		result = backlogNone
	}
	*last = idleCheck{now, ends, result}
	return result, nil
}

// sampleUpstream returns the committed positions and the end offsets of the partitions that feed
// sub through other topics.
func (e *Engine) sampleUpstream(sub *graph.Subtopology) (positions, ends []int64, err error) {
	partitions := e.partitionsOf(e.config.Graph.Upstream(sub))
	if len(partitions) == 0 {
		return nil, nil, nil
	}
	// Fetch the committed offsets first, so that the end offsets include the output of the committed
	// work.
	if positions, err = e.committedPositions(partitions); err != nil {
		return nil, nil, err
	}
	ends, err = e.gateway.ListOffsets(gateway.HighWatermark, partitions)
	return positions, ends, err
}

func reached(positions, ends []int64) bool {
	return slices.EqualFunc(positions, ends, func(position, end int64) bool { return position >= end })
}

// committedPositions returns where the group would resume each partition. It does not wait for
// open transactions, because a busy group nearly always has one.
func (e *Engine) committedPositions(partitions []gateway.TopicPartition) ([]int64, error) {
	positions, err := e.gateway.ListOffsets(gateway.LogStartOffset, partitions)
	if err != nil {
		return nil, err
	}
	committed, err := e.gateway.PeekOffsets(e.config.Graph.Application, partitions)
	for i, c := range committed {
		positions[i] = max(positions[i], c.Offset)
	}
	return positions, err
}
