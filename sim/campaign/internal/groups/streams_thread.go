package groups

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/chance"
)

// thread is a stream thread, which has a new member ID after each restart.
type thread struct {
	caller
	process, id string
	restarts    int
	// inDoubt holds the heartbeats sent with the current member ID that got no response. They may
	// still reach the coordinator.
	inDoubt []*kmsg.StreamsGroupHeartbeatRequest
	membership
}

// membership is the state of a thread from a join until it learns that it was fenced.
type membership struct {
	epoch, endpointEpoch int32
	// running holds the assigned tasks and the tasks that the thread has yet to revoke.
	running, assigned []taskCopy
	// busyUntil is the time before which the thread does not revoke tasks.
	busyUntil kafka.Instant
	// reported is set while the coordinator knows the running tasks.
	reported bool
	// conflicts lists the occasions since the thread's last commit on which it and another thread ran
	// the same task; see streams_checks.go.
	conflicts []*conflict
}

func (m *thread) restart() {
	m.coordinator.close()
	m.restarts++
	m.id, m.inDoubt, m.membership = fmt.Sprint(m.Name, "#", m.restarts), nil, membership{}
}

// Step implements harness.Role.
func (m *thread) Step(t *task.Task, op *chance.Stream) {
	if !m.shared.started {
		return
	}
	pause := op.Between(0, 2*m.shared.Session)
	switch op.Below(uint64(40 * len(m.shared.threads))) {
	case 0: // crash
		m.restart()
		t.Sleep(pause)
	case 1: // stall, then commit as if nothing had happened
		t.Sleep(pause)
		m.commitRunning(t)
	case 2, 3:
		m.busyUntil = t.Now().Plus(2 * pause)
	case 4:
		m.leave(t)
		t.Sleep(pause)
	case 5: // abandon the tasks and rejoin under the same ID
		m.membership = membership{}
	}
	m.reported = m.reported && op.OneIn(2)
	m.heartbeat(t)
	if len(m.conflicts) > 0 || op.OneIn(10) {
		m.commitRunning(t)
	}
}

// Finish implements harness.Role. Once the group has converged, the thread leaves or crashes.
func (m *thread) Finish(t *task.Task) {
	for m.busyUntil = 0; !m.shared.converged; t.Sleep(m.ThinkTime) {
		m.reported = false
		m.heartbeat(t)
	}
	if m.commitRunning(t); m.restarts%2 == 1 {
		m.leave(t)
	}
	m.restart()
}

func (m *thread) heartbeat(t *task.Task) {
	if t.Now() >= m.busyUntil && !slices.Equal(m.running, m.assigned) {
		m.running, m.reported = slices.Clone(m.assigned), false
	}
	if !m.coordinator.connect(t, m.Actor, groupID) {
		return
	}
	q := m.request()
	r, ok := m.call(t, q).(*kmsg.StreamsGroupHeartbeatResponse)
	if m.reported = ok; !ok {
		m.inDoubt = append(m.inDoubt, q)
		return
	}
	switch code := kafka.ErrorCode(r.ErrorCode); code {
	case kafka.None:
		if m.accept(r); r.TopologyDescriptionRequired {
			m.sendGraph(t)
		}
	case kafka.ErrUnreleasedInstanceID: // the member that crashed has yet to time out
		if m.reported = false; !m.shared.static || m.epoch != 0 {
			m.Fail("a heartbeat of %s fails with %v", m.id, code)
		}
	case kafka.ErrFencedMemberEpoch, kafka.ErrUnknownMemberID, kafka.ErrGroupIDNotFound,
		kafka.ErrFencedInstanceID:
		if m.epoch == 0 {
			m.violates(rejoins, "the join of %s fails with %v", m.id, code)
		} else if code == kafka.ErrFencedInstanceID && !m.shared.static {
			m.Fail("a heartbeat of %s, which has no instance ID, fails with %v", m.id, code)
		}
		m.membership = membership{}
	default:
		m.Fail("a heartbeat of %s fails with %v", m.id, code)
	}
}

func (m *thread) request() *kmsg.StreamsGroupHeartbeatRequest {
	q := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID = m.shared.version, groupID, m.id
	if m.shared.static {
		q.InstanceID = &m.Name
	}
	q.MemberEpoch, q.EndpointInformationEpoch = m.epoch, m.endpointEpoch
	if !m.reported {
		q.ActiveTasks, q.StandbyTasks = taskIDs(m.running, true), taskIDs(m.running, false)
		q.WarmupTasks = []kmsg.TaskIDs{}
	}
	if !m.reported && q.Version >= 1 {
		for _, c := range m.running {
			q.TaskOffsets = append(q.TaskOffsets, kmsg.TaskOffset{SubtopologyID: c.topic,
				Partition: c.partition, Offset: int64(m.restarts)})
		}
	}
	if m.epoch == 0 {
		q.Topology, q.ProcessID = m.shared.topology(), &m.process
		q.RebalanceTimeoutMillis = int32(m.shared.Session.Milliseconds())
		q.UserEndpoint = &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: m.process}
		q.ClientTags = []kmsg.StreamsGroupHeartbeatRequestClientTag{{Key: "zone", Value: m.process}}
	}
	return q
}

// accept starts the new tasks of a response immediately. It promotes a standby in place, and
// demotes an active task only when it revokes it.
func (m *thread) accept(r *kmsg.StreamsGroupHeartbeatResponse) {
	if r.ActiveTasks != nil {
		m.assigned = copiesOf(r.ActiveTasks, r.StandbyTasks)
	}
	for _, c := range m.assigned {
		active, standby := taskCopy{c.topic, c.partition, true}, taskCopy{c.topic, c.partition, false}
		if !slices.Contains(m.running, c) && !slices.Contains(m.running, active) {
			m.running = slices.DeleteFunc(m.running, func(held taskCopy) bool { return held == standby })
			m.checkNewTask(c, r)
			m.running, m.reported = append(m.running, c), false
		}
	}
	m.epoch, m.endpointEpoch = r.MemberEpoch, r.EndpointInformationEpoch
}

// commitRunning commits offsets for the thread's active tasks and for the tasks in its conflicts.
func (m *thread) commitRunning(t *task.Task) {
	copies, before := copiesOf(taskIDs(m.running, true), nil), len(m.conflicts)
	for _, c := range m.conflicts {
		copies = append(copies, c.task)
	}
	sent := m.Run.Recorder.Latest()
	if m.epoch > 0 && m.commit(t, m.id, m.epoch, copies) {
		m.shared.committedEpoch = max(m.shared.committedEpoch, m.epoch)
		m.shared.committed = max(m.shared.committed, sent)
		m.survived(m.conflicts[:before])
		m.conflicts = m.conflicts[before:]
	}
}

func (m *thread) leave(t *task.Task) {
	epoch := m.epoch
	m.membership = membership{epoch: int32(kafka.LeaveEpoch)}
	if m.shared.static && m.restarts%4 != 0 {
		m.epoch = int32(kafka.StaticLeaveEpoch)
	}
	r, ok := m.call(t, m.request()).(*kmsg.StreamsGroupHeartbeatResponse)
	if ok && r.ErrorCode == 0 && len(m.inDoubt) == 0 && m.commit(t, m.id, epoch, nil) {
		m.violates(fencedCommit, "%s committed at epoch %d after leaving", m.id, epoch)
	}
	m.restart()
}
