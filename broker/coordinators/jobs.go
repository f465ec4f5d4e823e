package coordinators

import (
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// job is background work that runs between two steps. A step is one decision of the state machine
// and the write of its records; see step.go.
type job struct {
	run  func(t *task.Task)
	done task.Future[kafka.ErrorCode]
}

// Between runs fn on the coordinator's task between two steps, and waits for it to finish. Code
// outside the coordinator must use it to append to the partition. An error code, as in
// Caller.Reject, means that fn did not run.
func (c *Coordinator) Between(t *task.Task, fn func(t *task.Task)) kafka.ErrorCode {
	if c.rejectCode != kafka.None {
		return c.rejectCode
	}
	j := &job{run: fn}
	c.jobs = append(c.jobs, j)
	c.work.Notify()
	// Await cannot fail without a deadline.
	code, _ := j.done.Await(t, kafka.Never, "exclusive access to a coordinator")
	return code
}

// ApplyMarker applies a transaction marker that the caller has just appended, within Between.
func (c *Coordinator) ApplyMarker(producer kafka.ProducerID, committed bool) {
	if c.reload != nil {
		c.reload.log.End(producer, committed)
	}
	if machine, ok := c.machine.(coordinator.Transactional); ok {
		machine.ApplyEnd(producer, committed)
		c.verify()
	}
}

// Execute runs a step that is not triggered by a request, and waits until its records are appended.
// decide returns the step's decision. Execute repeats the step while that decision has More set,
// letting requests run in between. An error code means that the work was interrupted or that the
// last records could not be written.
//
// The records may exceed max.message.bytes. A step that stores new state for a client calls Fits.
func (c *Coordinator) Execute(t *task.Task,
	decide func(coordinator.Machine, coordinator.Moment) coordinator.Decision) (code kafka.ErrorCode) {
	for more := true; more; t.Yield() {
		rejected := c.Between(t, func(t *task.Task) {
			code = c.step(t, fromCoordinator, func(m coordinator.Moment) coordinator.Decision {
				d := decide(c.machine, m)
				more = d.More
				return d
			})
		})
		if rejected != kafka.None {
			return rejected
		}
		if code != kafka.None {
			return code
		}
	}
	return kafka.None
}

// runJobs runs the jobs that are already queued, in order, until the time slice ends.
func (c *Coordinator) runJobs(t *task.Task) {
	for left := len(c.jobs); left > 0 && len(c.jobs) > 0; left-- {
		j := c.jobs[0]
		c.jobs[0] = nil
		c.jobs = c.jobs[1:]
		c.deciding = t // a job may apply a transaction marker
		j.run(t)
		c.deciding = nil
		j.done.Resolve(kafka.None, nil)
		if t.Pace(stepUnits) {
			return
		}
	}
}
