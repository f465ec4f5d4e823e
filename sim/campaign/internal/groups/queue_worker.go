package groups

import (
	"cmp"
	"math"
	"slices"
	"time"

	"odradek/core/order"
	"odradek/core/task"
	"odradek/jepsen/check/queues"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// One out of every poisonEvery records is never accepted: workers release it on each delivery, so
// that it reaches the delivery limit.
const poisonEvery = 23

// worker is an unreliable member of a share group.
type worker struct{ queueMember }

// Step implements harness.Role.
func (w *worker) Step(t *task.Task, op *chance.Stream) {
	if !w.shared.ready() || w.group.paused {
		w.leave(t)
		return
	}
	w.heartbeat(t)
	if len(w.assigned) == 0 {
		return
	}
	switch op.Below(150) {
	case 0:
		w.crash()
	case 1:
		w.leave(t)
	case 2: // a stall, which may outlast the locks and the membership
		t.Sleep(op.Between(lockMin/2, sessionTimeout+lockMin/4))
	case 3, 4: // drop the connections; the jobs are acknowledged in a new session
		w.Client.Close()
	case 5, 6, 7:
		w.replaceSession(t, op)
	case 8, 9, 10: // try to acknowledge a record that another member probably holds
		if w.group.latest != (job{}) {
			w.jobs = append(w.jobs, w.group.latest)
		}
	default:
		w.work(t, op)
	}
}

// Finish implements harness.Role.
func (w *worker) Finish(t *task.Task) {
	if w.Count%2 == 0 {
		w.leave(t)
	}
	w.crash()
}

// replaceSession opens a session on a new connection before it closes the old connection.
func (w *worker) replaceSession(t *task.Task, op *chance.Stream) {
	old := w.Client
	w.Client, w.sessions = w.NewClient(), nil
	w.work(t, op)
	old.Close()
	w.Run.Sometimes(harness.ShareSessionReplaced, len(w.sessions) > 0)
}

// work sends one request to the leader of an assigned partition or of a job's partition.
func (w *worker) work(t *task.Task, op *chance.Stream) {
	partition := oneOf(op, w.assigned...)
	if len(w.jobs) > 0 && op.OneIn(2) {
		partition = oneOf(op, w.jobs...).partition
	}
	s := w.sessionFor(t, partition)
	if s == nil {
		return
	}
	x := &exchange{version: oneOf[int16](op, 1, 2, 2), fetches: true,
		recordsMax: oneOf[int32](op, 1, 3, 10, 500), batchSize: oneOf[int32](op, 1, 5, 500),
		wait: oneOf[time.Duration](op, 0, 20, 100) * time.Millisecond}
	x.strict = x.version >= 2 && op.OneIn(2)
	if w.group.abandons && op.OneIn(30) {
		x.abandonAfter = 1 + op.Tail(time.Millisecond)
	}
	if op.OneIn(100) {
		s.epoch = 0 // replaces the session on the same connection
	}
	if s.epoch > 0 {
		w.drawAcks(op, s, x)
	}
	w.send(t, s, x)
}

// drawAcks adds acknowledgements to a request, and sometimes makes it invalid.
func (w *worker) drawAcks(op *chance.Stream, s *session, x *exchange) {
	x.fetches = len(w.jobs) == 0 || !op.OneIn(3)
	mayRenew, rejectsAll := false, op.OneIn(25)
	switch op.Below(40) {
	case 0:
		x.closes = true
	case 1:
		if x.epochError = 1; s.epoch > 1 {
			x.epochError = oneOf[int32](op, -1, 1, 1000)
		}
	case 2:
		x.invalid = drawInvalidBatch(op)
	case 3, 4, 5, 6, 7:
		mayRenew = x.version >= 2
	}
	now, all := w.Run.World.Now(), slices.Clone(w.jobs)
	w.acknowledge(s, x, func(j *job) (queues.AckType, bool) {
		if j.due == 0 && op.OneIn(30) {
			j.due = now.Plus(op.Tail(lockMin / 3))
		}
		switch {
		case j.due > now:
			return queues.Renew, mayRenew
		case j.offset%poisonEvery == 1 || op.OneIn(8):
			return queues.Release, true
		case rejectsAll || op.OneIn(25):
			return queues.Reject, true
		}
		return queues.Accept, true
	})
	if x.epochError != 0 || x.invalid != nil {
		// Keep the jobs, so that acknowledging them again later shows that the invalid request had no
		// effect.
		w.jobs = all
	}
}

// drawInvalidBatch returns an acknowledgement batch that is invalid when appended to any valid
// batches.
func drawInvalidBatch(op *chance.Stream) *ackBatch {
	const far = 1 << 40
	accept := []int8{int8(queues.Accept)}
	return oneOf(op,
		&ackBatch{FirstOffset: -2, LastOffset: math.MaxInt64, AcknowledgeTypes: accept},
		&ackBatch{FirstOffset: far, LastOffset: 0, AcknowledgeTypes: accept},
		&ackBatch{FirstOffset: far, LastOffset: far},
		&ackBatch{FirstOffset: far, LastOffset: far, AcknowledgeTypes: []int8{5}},
		&ackBatch{FirstOffset: far, LastOffset: math.MaxInt64, AcknowledgeTypes: []int8{1, 2}})
}

// acknowledge adds acknowledgements to x for the jobs whose partition the session's broker leads.
// decide returns a job's acknowledgement type, or false to skip the job. The member keeps the jobs
// that were skipped or renewed.
func (m *queueMember) acknowledge(s *session, x *exchange, decide func(*job) (queues.AckType,
	bool)) {
	compare := func(a, b job) int {
		return cmp.Or(cmp.Compare(a.partition, b.partition), cmp.Compare(a.offset, b.offset))
	}
	order.Sort(m.jobs, compare)
	var kept []job
	for _, j := range slices.CompactFunc(m.jobs, func(a, b job) bool { return compare(a, b) == 0 }) {
		kind, decided := queues.Gap, m.Client.Leads(s.conn, m.shared.jobs.partition(j.partition))
		if decided && !j.gap {
			kind, decided = decide(&j)
		}
		if decided {
			x.renews = x.renews || kind == queues.Renew
			x.acks[j.partition] = append(x.acks[j.partition],
				queues.AckedOffset{Offset: j.offset, Type: kind})
		}
		if !decided || kind == queues.Renew {
			kept = append(kept, j)
		}
	}
	m.jobs = kept
}
