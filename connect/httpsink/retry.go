package httpsink

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"odradek/connect"
	"odradek/netio/wait"
)

const (
	maxBackoff = time.Minute
	// maxWait is the longest Retry-After that a sink waits for. It leaves a longer one to the worker,
	// which shows the cause in the task's status.
	maxWait = time.Minute
	// maxSharedWait bounds how long the retries of one topic hold up the task's other topics.
	maxSharedWait = 5 * time.Second
)

// send delivers a request of p, with retries. It returns the last response.
func (s *sink) send(ctx context.Context, p *partition, r request) (res response, err error) {
	began := s.now()
	for retries := 0; ; retries++ {
		if s.now().Sub(s.lastHeartbeat) >= commitInterval {
			s.heartbeat()
		}
		if err := s.awaitDeadline(ctx, p); err != nil || s.interrupted != nil {
			return res, cmp.Or(s.interrupted, err)
		}
		var f *failure
		if s.whileCommitting(func() { res, f = s.client.attempt(ctx, r) }); f == nil {
			return res, nil
		}
		s.postpone(p, s.now().Add(min(f.retryAfter, s.maxRetryAfter)))
		f.shared = f.shared || f.retryAfter > 0 && !s.urlPerTopic
		backoff := wait.Backoff(retries+1, s.backoff, max(s.backoff, maxBackoff))
		delay := max(backoff+rand.N(backoff/5+1), p.notBefore.Sub(s.now()))
		switch {
		case ctx.Err() != nil:
			return res, ctx.Err()
		case !f.retriable:
			return res, f
		case retries == s.maxRetries:
			return res, fmt.Errorf("%w (after %d retries)", f, retries)
		case p.notBefore.Sub(s.now()) > maxWait,
			s.severalTopics && !f.shared && !f.rejected && s.now().Sub(began)+delay > maxSharedWait:
			return res, &connect.DelayError{Delay: delay, Err: f}
		}
		s.task.ReportRetry()
		s.task.Logger.Warn("request failed; retrying", "error", f, "delay", delay.Round(time.Millisecond))
		if err := s.pause(ctx, delay); err != nil {
			return res, err
		}
	}
}

// postpone applies a Retry-After to all partitions that have the same endpoint as p.
// Tasks do not share a Retry-After, so each waits only once it has received one.
func (s *sink) postpone(p *partition, deadline time.Time) {
	if !deadline.After(s.now()) {
		return
	}
	for _, other := range s.partitions {
		if deadline.After(other.notBefore) && (other.Topic == p.Topic || !s.urlPerTopic) {
			other.notBefore, other.dirty = deadline, true
		}
	}
}

// awaitDeadline waits for the end of a Retry-After that an earlier sink received.
func (s *sink) awaitDeadline(ctx context.Context, p *partition) error {
	if p.notBefore.IsZero() {
		return nil
	}
	delay := p.notBefore.Sub(s.now())
	if delay > maxWait || s.severalTopics && s.urlPerTopic && delay > maxSharedWait {
		return &failure{message: s.endpoint.Host + " limits requests", shared: !s.urlPerTopic}
	}
	if err := s.pause(ctx, delay); err != nil {
		return err
	}
	p.notBefore = time.Time{}
	return nil
}

// scope adds to err, which wraps f, what the worker should stop and for how long.
func (s *sink) scope(p *partition, f *failure, err error) error {
	if delay := p.notBefore.Sub(s.now()); delay > 0 {
		err = &connect.DelayError{Delay: delay, Err: fmt.Errorf(
			"%w; waiting for its Retry-After until %s (to retry sooner, lower retry.after.max.ms)",
			err, p.notBefore.UTC().Format(time.RFC3339))}
	}
	if f.shared {
		return err
	}
	return &connect.TopicError{Topic: p.Topic, Err: err}
}

// pause commits the progress and waits, unless the sink is interrupted.
func (s *sink) pause(ctx context.Context, delay time.Duration) error {
	for end := s.now().Add(delay); s.now().Before(end); {
		if s.heartbeat(); s.interrupted != nil {
			return s.interrupted
		}
		if !s.sleep(ctx, min(end.Sub(s.now()), commitInterval)) {
			return ctx.Err()
		}
	}
	return nil
}

// whileCommitting runs request, and heartbeats whenever one is due in the meantime. request must
// not use the sink's partitions. It is never cancelled early, because its result would be unknown.
func (s *sink) whileCommitting(request func()) {
	finished, stopped := make(chan struct{}), make(chan struct{})
	timer := time.AfterFunc(commitInterval-s.now().Sub(s.lastHeartbeat), func() {
		defer close(stopped)
		for {
			s.heartbeat()
			select {
			case <-finished:
				return
			case <-time.After(commitInterval):
			}
		}
	})
	request()
	if close(finished); !timer.Stop() {
		<-stopped
	}
}

// heartbeat commits the progress and keeps the worker from timing out the current call.
func (s *sink) heartbeat() {
	s.interrupted = cmp.Or(s.commit(), s.interrupted, s.task.KeepAlive())
	s.lastHeartbeat = s.now()
}
