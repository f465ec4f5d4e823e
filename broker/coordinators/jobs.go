package coordinators

import (
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// job is what the broker itself wants to have done between two steps.
type job struct {
	run  func(t *task.Task)
	done task.Future[kafka.ErrorCode]
}

// Between runs fn between two steps, and waits until it has. Whoever appends something else to
// the partition does it there. A code says that fn was not run, and is as in Caller.Refused.
func (c *Coordinator) Between(t *task.Task, fn func(t *task.Task)) kafka.ErrorCode {
	if c.refusal != kafka.None {
		return c.refusal
	}
	j := &job{run: fn}
	c.jobs = append(c.jobs, j)
	c.work.Notify()
	// Without a deadline the wait only ends by the job's end.
	refused, _ := j.done.Await(t, kafka.Never, "exclusive access to a coordinator")
	return refused
}

// Ask has the machine asked for a decision that belongs to no request, and waits until its
// records are written. While there is More it is asked again, with others heard in between. A
// code says that it was not asked to the end, or that the last records could not be written.
func (c *Coordinator) Ask(t *task.Task,
	ask func(coordinator.Machine, coordinator.Moment) coordinator.Decision) (code kafka.ErrorCode) {
	for more := true; more; t.Yield() {
		refused := c.Between(t, func(t *task.Task) {
			code = c.step(t, func(m coordinator.Moment) coordinator.Decision {
				d := ask(c.machine, m)
				more = d.More
				return d
			})
		})
		if refused != kafka.None {
			return refused
		}
		if code != kafka.None {
			return code
		}
	}
	return kafka.None
}

// takeJob does the job that has waited longest.
func (c *Coordinator) takeJob(t *task.Task) {
	j := c.jobs[0]
	c.jobs[0] = nil
	c.jobs = c.jobs[1:]
	j.run(t)
	j.done.Resolve(kafka.None, nil)
}
