package task

import (
	"slices"
	"sort"
	"strings"
	"time"
)

// Class groups tasks for scheduling on an overloaded loop. Tasks with the same class and the same
// first word in their names form a flow, and flows get equal shares of the time.
type Class uint32

const (
	// Ordinary is the class of Spawn.
	Ordinary Class = iota
	// Priority tasks run before the others, for up to half of a turn's time.
	Priority
	// Requests is the first of the classes that a program may define for its clients' requests. A flow
	// of such a class runs no other task while pacedMax of its tasks are suspended in Pace.
	Requests
)

// pacedMax bounds the long requests that a flow interleaves, since each holds a partial result.
const pacedMax = 8

// backlog holds the ready tasks of an overloaded loop. Priority tasks need fairness too: a client's
// new topic starts hundreds of them, and the journal must not wait for those.
type backlog struct{ priority, others fairQueue }

// fairQueue implements start-time fair queueing: the flow that has used the least time runs next.
type fairQueue struct {
	flows map[flowKey]*flow
	// active are the flows with ready tasks, sorted by used. The running task's flow is not listed.
	active []*flow
	// floor is the highest value of used with which a flow was chosen.
	floor time.Duration
}

// flowKey omits the rest of a name, which may identify a subject such as a partition. A task for
// each of many subjects would otherwise get as many shares.
type flowKey struct {
	word  string
	class Class
}

// flow divides its time evenly between two queues, so that long work does not delay short work.
type flow struct {
	class Class
	// woken holds the tasks that were spawned or woken, and yielded those that yielded.
	woken, yielded queue[*Task]
	// paced counts the tasks in yielded that are suspended in Pace.
	paced int
	used  time.Duration
	// lead is how much longer yielded has run than woken while both had tasks.
	lead time.Duration
}

func (b *backlog) empty() bool { return b.priority.empty() && b.others.empty() }

func (b *backlog) add(t *Task) {
	if t.class == Priority {
		b.priority.add(t)
	} else {
		b.others.add(t)
	}
}

func (q *fairQueue) empty() bool { return len(q.active) == 0 }

func (q *fairQueue) add(t *Task) {
	f := q.flowOf(t)
	if f.empty() {
		// An idle flow saves up one slice, which puts it ahead of the busy flows.
		f.used = max(f.used, q.floor-sliceTime)
		q.activate(f)
	}
	if t.pacing {
		f.paced++
	}
	if t.yielding {
		f.yielded.push(t)
	} else {
		f.woken.push(t)
	}
}

func (q *fairQueue) flowOf(t *Task) *flow {
	word, _, _ := strings.Cut(t.name, " ")
	key := flowKey{word, t.class}
	f := q.flows[key]
	if f == nil {
		if q.flows == nil {
			q.flows = map[flowKey]*flow{}
		}
		f = &flow{class: t.class}
		q.flows[key] = f
	}
	return f
}

func (q *fairQueue) activate(f *flow) {
	at := sort.Search(len(q.active), func(i int) bool { return q.active[i].used > f.used })
	q.active = slices.Insert(q.active, at, f)
}

// runNext runs a task of the first active flow, and returns the time that it took.
func (q *fairQueue) runNext(l *Loop) time.Duration {
	f := q.active[0]
	q.active = slices.Delete(q.active, 0, 1)
	q.floor = max(q.floor, f.used)
	defer func() { // also after a panic, so that Close finds the remaining tasks
		if !f.empty() {
			q.activate(f)
		}
	}()
	t, sign := f.pop()
	spent := l.resume(t)
	f.used += spent
	f.lead += sign * spent
	return spent
}

func (f *flow) empty() bool { return f.woken.len()+f.yielded.len() == 0 }

// pop removes the next task. sign is the factor with which its time counts towards lead.
func (f *flow) pop() (t *Task, sign time.Duration) {
	full := f.class >= Requests && f.paced >= pacedMax
	switch {
	case f.yielded.len() == 0:
		t = f.woken.pop()
	case f.woken.len() == 0 || full:
		t = f.yielded.pop()
	case f.lead < 0:
		t, sign = f.yielded.pop(), 1
	default:
		t, sign = f.woken.pop(), -1
	}
	if t.pacing {
		f.paced--
	}
	return t, sign
}
