package gateway

import (
	"errors"
	"time"

	"odradek/client/gateway/calls"
	"odradek/core/kafka"
	"odradek/core/task"
)

// visitTimeout is how long a background task waits at a Point for the gateway's task. It then skips
// the point, because a real join also continues while its owner is busy.
const visitTimeout = 50 * time.Millisecond

// background implements calls.Task.
type background struct {
	gateway         *Gateway
	task            *task.Task
	cancelled, done bool
	visit           *visit      // nil unless the task waits at a Point
	changed         task.Signal // broadcast when done or visit is set
}

// visit passes a Point to the gateway's task, which alone may call Options.Inject.
type visit struct {
	point  Point
	result task.Future[struct{}]
}

// Go implements calls.Transport.
func (t *transport) Go(name string, run func(calls.Transport)) calls.Task {
	b := &background{gateway: t.gateway}
	t.task.Loop().Spawn(name, func(own *task.Task) {
		b.task = own
		moved := t.in(own)
		moved.background = b
		run(moved)
		b.done = true
		b.changed.Broadcast()
	})
	return b
}

// Wait implements calls.Task.
func (b *background) Wait(timeout time.Duration) bool {
	owner := b.gateway.task
	for deadline := owner.Now().Plus(timeout); !b.done; {
		if v := b.visit; v != nil {
			b.visit = nil
			v.result.Resolve(struct{}{}, b.gateway.reach(v.point))
		} else if timeout <= 0 || b.changed.Wait(owner, deadline, "a background task") != nil {
			break
		}
	}
	return b.done
}

// Stop implements calls.Task.
func (b *background) Stop() {
	b.cancelled = true
	b.gateway.interrupt()
	for !b.done {
		_ = b.changed.Wait(b.gateway.task, kafka.Never, "a background task") // there is no deadline
	}
}

// reach is Gateway.reach for the background task.
func (b *background) reach(p Point) error {
	if b.gateway.options.Inject == nil {
		return nil
	}
	v := &visit{point: p}
	b.visit = v
	b.changed.Broadcast()
	_, err := v.result.Await(b.task, b.task.Now().Plus(visitTimeout), "the gateway's task")
	b.visit = nil
	if errors.Is(err, task.ErrDeadline) {
		return nil
	}
	return err
}
