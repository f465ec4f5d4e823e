package task

import (
	"errors"
	"maps"
	"slices"
	"time"

	"odradek/connect"
	"odradek/netio/wait"
)

// A part is retried with the same backoff as a failed task.
const (
	partBackoffMin = 250 * time.Millisecond
	partBackoffMax = 30 * time.Second
)

// suspension is a part that the runner has stopped: a sink's topic, or a source's Batch.Part.
type suspension struct {
	name     string
	cause    error // nil once the part has recovered
	failures int
	// retryAt is when the part is due, or when it recovered.
	retryAt time.Time
	// topic is the consumed topic or, if a topic has caused the failure of a source's part, that one.
	topic string

	// Only for a sink, by partition: where the records of the failed call end, and the first record
	// that was rejected.
	ends, rejected map[int32]int64
	// precedingDue is set if the records before the rejected ones may not have been committed.
	precedingDue bool
}

// suspensions schedules the retries of a task's parts.
type suspensions struct {
	*runner
	parts map[string]*suspension

	// A retry interrupts the healthy parts. They then run for at least as long as it took, until
	// quietUntil. interruptedAt is zero while they run.
	interruptedAt, quietUntil time.Time
}

// add stops a part, or counts another failure of it.
func (s *suspensions) add(name string, cause error) *suspension {
	p, now := s.parts[name], s.gateway.Now()
	if p == nil {
		p = &suspension{name: name}
		s.parts[name] = p
	}
	if p.cause == nil {
		p.ends, p.rejected = map[int32]int64{}, map[int32]int64{}
	}
	p.cause, p.failures = cause, p.failures+1
	p.retryAt = now.Add(max(wait.Backoff(p.failures, partBackoffMin, partBackoffMax), delayOf(cause)))
	s.health.set(name, cause)
	s.Owner.CountFailure()
	return p
}

// remove reports that a part works again. Its backoff continues if it fails again soon.
func (s *suspensions) remove(p *suspension) {
	p.cause, p.retryAt = nil, s.gateway.Now()
	s.health.set(p.name, nil)
}

// cause returns nil unless the part is stopped.
func (s *suspensions) cause(name string) error {
	if p := s.parts[name]; p != nil {
		return p.cause
	}
	return nil
}

// all returns the stopped parts, starting with the one that is due first.
func (s *suspensions) all() (stopped []*suspension) {
	for _, name := range slices.Sorted(maps.Keys(s.parts)) {
		if p := s.parts[name]; p.cause != nil {
			stopped = append(stopped, p)
		} else if s.gateway.Now().Sub(p.retryAt) > partBackoffMax {
			delete(s.parts, name)
		}
	}
	slices.SortStableFunc(stopped, func(a, b *suspension) int { return a.retryAt.Compare(b.retryAt) })
	return stopped
}

// due returns the parts to retry now.
func (s *suspensions) due() []*suspension {
	now := s.gateway.Now()
	if len(s.parts) == 0 || now.Before(s.quietUntil) {
		return nil
	}
	return slices.DeleteFunc(s.all(),
		func(p *suspension) bool { return isHalt(p.cause) || now.Before(p.retryAt) })
}

// interrupt reports that the healthy parts stop for a retry.
func (s *suspensions) interrupt() { s.interruptedAt = s.gateway.Now() }

// resume reports that the healthy parts run again.
func (s *suspensions) resume() {
	if now := s.gateway.Now(); !s.interruptedAt.IsZero() {
		s.quietUntil = now.Add(max(now.Sub(s.interruptedAt), partBackoffMin))
		s.interruptedAt = time.Time{}
	}
}

func delayOf(err error) time.Duration {
	if delayed, ok := errors.AsType[*connect.DelayError](err); ok {
		return delayed.Delay
	}
	return 0
}
