package groups

import (
	"time"

	"odradek/core/task"
	"odradek/jepsen/check/queues"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

const (
	// drainTimeout is how long a healthy worker may take to accept all of a group's records. It
	// exceeds every backoff and retry interval, and begins when the locks have expired.
	drainTimeout = 45 * time.Second
	// drainWait is the maximum wait of that worker's fetches.
	drainWait = 100 * time.Millisecond
)

// Verify implements harness.Workload. It drains every group and, after the restart of all nodes,
// reads the logs. Half of the runs skip the drain before the restart, so that the brokers must
// reload the state of unacknowledged records.
func (w *queueWorkload) Verify(t *task.Task, _ *chance.Stream, a *harness.Actor) {
	if draw := chance.New(w.run.Shape.Seed, "drains twice"); !w.restarted && draw.OneIn(2) ||
		w.verified {
		return
	}
	o := &queueOperator{Actor: a, shared: w}
	defer o.coordinator.close()
	o.copyLogs(t)
	for _, g := range w.groups {
		o.drain(t, g)
	}
	if !w.restarted {
		return
	}
	o.copyLogs(t)
	for p := range w.deadLetters.Partitions {
		retry(t, func() bool { return o.readDeadLetters(t, p) })
	}
	w.verified = true
}

func (o *queueOperator) copyLogs(t *task.Task) {
	for p := range o.shared.jobs.Partitions {
		retry(t, func() bool { return o.copyLog(t, p) })
	}
}

// drain accepts all of a group's records as a new member. It fetches every partition at least once,
// so that a leader that has lost an acknowledgement redelivers the record.
func (o *queueOperator) drain(t *task.Task, g *queueGroup) {
	m := &queueMember{Actor: o.Actor, shared: o.shared, group: g}
	defer m.leave(t)
	fetched, deadline := map[int32]bool{}, t.Now().Plus(g.Lock+drainTimeout)
	for {
		m.heartbeat(t)
		if m.acceptAll(t, fetched) && t.Now() < deadline {
			continue
		}
		progress, done := o.describe(t, g), true
		for p := range o.shared.jobs.Partitions {
			last, end := progress[p], o.shared.logs[p].end()
			switch finished := last != nil && last.Start >= end && last.Lag == 0; {
			case t.Now() < deadline:
				done = done && finished && fetched[p]
			case last == nil || !fetched[p]:
				o.Run.Violation("QL-Available", "Without faults a share partition is assigned and served.",
					o.Name, "%s is unavailable after %v; the only member is assigned %v",
					g.histories[p].Name, drainTimeout, m.assigned)
			default:
				last.Drained, last.End = true, end
			}
		}
		if done {
			return
		}
		t.Sleep(retryPause)
	}
}

// acceptAll sends one fetch to each leader, which also accepts the previous fetch's records. It
// adds the partitions served to fetched, and reports whether it has received records.
func (m *queueMember) acceptAll(t *task.Task, fetched map[int32]bool) (received bool) {
	visited, before := map[*session]bool{}, m.group.latest
	for _, partition := range m.assigned {
		s := m.sessionFor(t, partition)
		if s == nil || visited[s] {
			continue
		}
		visited[s] = true
		x := &exchange{version: 2, fetches: true, recordsMax: 500, batchSize: 500}
		if len(m.jobs) == 0 {
			x.wait = drainWait
		}
		if s.epoch > 0 {
			m.acknowledge(s, x, func(*job) (queues.AckType, bool) { return queues.Accept, true })
		}
		for _, p := range m.send(t, s, x) {
			fetched[p] = true
		}
	}
	return m.group.latest != before
}
