package netio

import (
	"runtime/debug"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
)

// The Go scheduler has no priorities, so a shard that is preempted waits for all runnable
// goroutines. The jobs of World.OnWorker are therefore limited. The limits apply per task name, so
// that one kind of long job cannot hold up the other kinds.
const (
	// jobsMax limits the running jobs of the node's own tasks.
	jobsMax = 4
	// requestJobsMax limits those of requests. Each class runs one at a time, so classes take turns.
	requestJobsMax = 2
)

// jobKey identifies the jobs that share a limit.
type jobKey struct {
	name  string
	class task.Class
	// allRequests is set, instead of class, for the limit that the classes of requests share.
	allRequests bool
}

// jobLimit is a FIFO semaphore. Only the shard accesses jobs, the number that hold or await it.
type jobLimit struct {
	key   jobKey
	slots chan struct{}
	jobs  int
}

// runInBackground runs work on its own goroutine. The task waits, but the shard keeps running.
func (s *Shard) runInBackground(t *task.Task, work func()) {
	var done task.Future[struct{}]
	var spent time.Duration
	timed := func() {
		began := time.Now()
		work()
		spent = time.Since(began)
	}
	limits := s.joinLimits(t)
	s.node.helpers.Go(func() {
		if s.runJob(limits, timed) {
			s.Post(func() { // fails only if the shard has stopped
				s.leaveLimits(limits)
				done.Resolve(struct{}{}, nil)
			})
		}
	})
	_, _ = done.Await(t, kafka.Never, "a background computation") // cannot fail without a deadline
	t.AddWorkerTime(spent)
}

// runJob calls work once the limits allow it. It returns false if the node is stopping instead.
func (s *Shard) runJob(limits []*jobLimit, work func()) (completed bool) {
	defer func() {
		if value := recover(); value != nil {
			s.node.fail(&Failure{Shard: s.index, Value: value, Stack: debug.Stack()})
			s.node.stopAll()
		}
		for _, limit := range limits {
			<-limit.slots
		}
	}()
	for _, limit := range limits {
		limit.slots <- struct{}{}
	}
	if s.stop.Load() {
		return false
	}
	work()
	return true
}

// joinLimits returns the limits for a task's job, in the order in which to acquire them.
func (s *Shard) joinLimits(t *task.Task) []*jobLimit {
	own := jobKey{name: t.Name(), class: t.Class()}
	if t.Class() < task.Requests {
		return []*jobLimit{s.joinLimit(own, jobsMax)}
	}
	all := jobKey{name: t.Name(), allRequests: true}
	return []*jobLimit{s.joinLimit(own, 1), s.joinLimit(all, requestJobsMax)}
}

func (s *Shard) joinLimit(key jobKey, slots int) *jobLimit {
	limit := s.jobLimits[key]
	if limit == nil {
		limit = &jobLimit{key: key, slots: make(chan struct{}, slots)}
		s.jobLimits[key] = limit
	}
	limit.jobs++
	return limit
}

func (s *Shard) leaveLimits(limits []*jobLimit) {
	for _, limit := range limits {
		limit.jobs--
		if limit.jobs == 0 {
			delete(s.jobLimits, limit.key)
		}
	}
}
