package share

import (
	"slices"
	"time"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A fetch without records joins a queue at each of its share partitions. A partition that has
// records wakes only the first fetch in its queue, and wakes the next when the first leaves. The
// cost of a record therefore does not depend on the number of idle consumers, and waiting consumers
// are served in turn.

// minBytesInterval is how often a fetch with min_bytes above 1 checks whether enough bytes are
// available. Until there are enough, the fetch stays out of the queues, where it would block later
// fetches.
const minBytesInterval = 20 * time.Millisecond

// waiter is a position in the queue of a share partition. read is a copy of entry.read.
type waiter struct {
	leg  *leg
	read uint64
}

// These messages pass between shards. legWoken tells the connection's shard to visit a leg again.
// legEnded tells the leg's shard to remove the leg from its queues.
type (
	legWoken struct{ leg *leg }
	legEnded struct{ leg *leg }
)

// poll visits the legs until one has records or the deadline passes.
func (r *request) poll(t *task.Task) {
	h, authorized := r.handler, r.handler.Image
	r.awaitMinBytes(t)
	for {
		if authorized != h.Image {
			authorized = h.Image
			r.reauthorize()
		}
		r.waits = t.Now() < r.deadline && r.bytesMin > 0 && !r.isFull()
		for i := range r.legs {
			if l := &r.legs[i]; l.due && !r.isFull() && !r.isAbandoned() {
				l.due = false
				h.shards.On(t, l.shard, "share fetch", r.charged(l.visit))
			}
		}
		if r.hasRecords || !r.waits || !r.mayFindRecords() || !r.wait(t) {
			break
		}
	}
	for i := range r.legs {
		// l.queues belongs to the leg's shard, but is safe to read here: only visit changes it, and no
		// visit is running.
		if l := &r.legs[i]; len(l.queues) > 0 {
			h.send(l.shard, legEnded{l})
		}
	}
}

func (r *request) isAbandoned() bool { return r.connection.closed || r.session.ended }

// mayFindRecords reports whether the fetch has a share partition that this node still leads. If so,
// the fetch waits even if that partition has failed with another error, so that the client does not
// retry in a tight loop.
func (r *request) mayFindRecords() bool {
	return !r.isAbandoned() && slices.ContainsFunc(r.entries, func(e *entry) bool {
		return e.bound && e.code != kafka.ErrNotLeaderOrFollower
	})
}

// wait blocks until a leg is due. It returns false at the deadline.
func (r *request) wait(t *task.Task) bool {
	for i := range r.legs {
		if r.legs[i].due {
			t.Yield()
			return true
		}
	}
	return r.connection.wake.Wait(t, r.deadline, "records") == nil
}

// reauthorize applies ACL changes made while the fetch waited.
func (r *request) reauthorize() {
	if !r.mayRead(acl.Group, r.key.group) {
		r.bytesLeft = 0 // acquire nothing more; the client's next request fails the ACL check
	}
	for _, e := range r.entries {
		if e.code == kafka.None {
			_, e.code = r.route(e.id)
		}
	}
}

// awaitMinBytes waits until the partitions together have min_bytes of deliverable records.
func (r *request) awaitMinBytes(t *task.Task) {
	for r.bytesMin > 1 && t.Now() < r.deadline && !r.isFull() {
		missing := r.bytesMin
		for i := range r.legs {
			l := &r.legs[i]
			r.handler.shards.On(t, l.shard, "share fetch", r.charged(func(t *task.Task, h *Handler) {
				l.bind(t, h)
				for _, e := range l.entries {
					t.Pace(1)
					if missing > 0 && e.isUsable() {
						missing -= e.partition.availableBytes(missing)
					}
				}
			}))
		}
		if missing <= 0 || !r.mayFindRecords() {
			return
		}
		t.SleepUntil(min(r.deadline, t.Now().Plus(minBytesInterval)))
	}
}

// enqueue joins the queues of the leg's partitions, and keeps the positions that it already has.
func (l *leg) enqueue(h *Handler) {
	l.woken = false
	l.queues = l.queues[:0]
	for _, e := range l.entries {
		p := e.partition
		if e.queued && !e.isUsable() { // the entry has failed, or needs a newer state read
			e.queued = false
			p.leave(l)
		}
		switch {
		case e.code != kafka.None:
		case p.isClosed():
			l.wake(h)
		default:
			if !e.queued {
				e.queued = true
				p.queue = append(p.queue, waiter{l, e.read})
			}
			l.queues = append(l.queues, p)
			p.wakeNext()
		}
	}
}

func (l *leg) dequeue() {
	for _, p := range l.queues {
		p.leave(l)
	}
	l.queues = nil
}

func (l *leg) wake(h *Handler) {
	if !l.woken {
		l.woken = true
		h.send(l.origin, legWoken{l})
	}
}

// resume handles legWoken. The fetch may have ended, which causes at most a spurious wake-up.
func (l *leg) resume() {
	l.due = true
	l.request.connection.wake.Notify()
}

func (p *partition) leave(l *leg) {
	if i := slices.IndexFunc(p.queue, func(w waiter) bool { return w.leg == l }); i >= 0 {
		p.queue = slices.Delete(p.queue, i, i+1)
	}
	p.wakeNext()
}

// wakeNext wakes the first fetch in the queue if the partition has records for it.
func (p *partition) wakeNext() {
	if len(p.queue) == 0 || p.state == nil || p.stalled || !p.hasRecords() {
		return
	}
	for _, w := range p.queue {
		if w.read <= p.reads.done {
			w.leg.wake(p.handler)
			return
		}
	}
}
