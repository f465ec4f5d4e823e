package diskguard

import (
	"cmp"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Runner runs calls that may never return.
type Runner interface {
	// Run runs call and reports whether it finished in time. If not, call continues on another thread.
	// When call finally finishes, the Runner invokes the returned callback on the shard's thread,
	// between tasks.
	Run(call, returned func()) bool
}

// queue orders the calls that follow an abandoned call.
type queue struct {
	loop   *task.Loop
	runner Runner
	// onReturn is the method value q.returned, bound once so that a write does not allocate.
	onReturn func()
	// abandoned is set until the abandoned call returns. hung stays set until the queued steps have
	// also run.
	abandoned, hung bool
	changed         task.Signal
	steps           []func(t *task.Task)
	// removed has the names whose removal is queued, so that retries do not grow the queue.
	removed map[string]bool
	// failed is set if a call fails after it was already reported as successful.
	failed error
}

// run passes call to the Runner and reports whether it returned in time. If not, run marks the disk
// as hung.
func (q *queue) run(call func()) bool {
	if q.runner.Run(call, q.onReturn) {
		return true
	}
	q.abandoned = true
	if !q.hung {
		q.hung, q.removed = true, map[string]bool{}
		q.loop.Spawn("complete the calls to a hung disk", q.drain)
	}
	return false
}

func (q *queue) returned() {
	q.abandoned = false
	q.changed.Broadcast()
}

func (q *queue) awaitReturn(t *task.Task) {
	for q.abandoned {
		_ = q.changed.Wait(t, kafka.Never, "a hung file system") // cannot time out
	}
}

func (q *queue) drain(t *task.Task) {
	q.awaitReturn(t)
	for i := 0; i < len(q.steps); i++ {
		q.steps[i](t)
	}
	q.hung, q.steps, q.removed = false, nil, nil
}

// unavailable returns the reason why no call can be made now, or nil.
func (q *queue) unavailable() error {
	if q.failed == nil && q.hung {
		return env.ErrHung
	}
	return q.failed
}

// try makes a call that the caller can retry. If the call is abandoned and later succeeds, try
// reverses it with undo, which may be nil.
func (q *queue) try(verb, name string, call, undo func() error) error {
	var err error
	rejected := q.unavailable()
	if rejected == nil && q.run(func() { err = call() }) {
		return err
	}
	if rejected == nil && undo != nil {
		q.steps = append(q.steps, func(t *task.Task) {
			if err == nil {
				q.finish(t, undo, nil)
			}
		})
	}
	return fmt.Errorf("%s %s: %w", verb, name, q.unavailable())
}

// complete makes a call that the caller cannot retry. If the disk is or becomes hung, it reports
// success and the call completes later. harmless, if set, selects the errors to ignore from such a
// late call.
func (q *queue) complete(call func() error, harmless func(error) bool) error {
	var err error
	switch {
	case q.failed != nil:
		return q.failed
	case q.hung:
		q.steps = append(q.steps, func(t *task.Task) { q.finish(t, call, harmless) })
	case q.run(func() { err = call() }):
		return err
	default:
		q.steps = append(q.steps, func(*task.Task) { q.check(err, harmless) })
	}
	return nil
}

// finish makes a queued call and waits for it.
func (q *queue) finish(t *task.Task, call func() error, harmless func(error) bool) {
	if q.failed != nil {
		return
	}
	var err error
	q.run(func() { err = call() })
	q.awaitReturn(t)
	q.check(err, harmless)
}

// check marks the disk as failed if a call that was already reported as successful returns an
// error.
func (q *queue) check(err error, harmless func(error) bool) {
	if err != nil && (harmless == nil || !harmless(err)) {
		q.failed = cmp.Or(q.failed,
			fmt.Errorf("%w: after the file system hung: %s", env.ErrIO, err.Error()))
	}
}

// await blocks a task until the earlier calls have completed. Later calls stay queued until the
// task blocks again, so they cannot close or rename a file that the task is about to use.
func (q *queue) await(t *task.Task) error {
	if !q.hung {
		return q.failed
	}
	var turn struct {
		due, taken bool
		changed    task.Signal
	}
	q.steps = append(q.steps, func(drain *task.Task) {
		turn.due = true
		for turn.changed.Broadcast(); !turn.taken; {
			_ = turn.changed.Wait(drain, kafka.Never, "a queued call to start") // cannot time out
		}
	})
	defer func() {
		turn.taken = true
		turn.changed.Broadcast()
	}()
	for !turn.due {
		_ = turn.changed.Wait(t, kafka.Never, "a hung file system") // cannot time out
	}
	return q.failed
}
