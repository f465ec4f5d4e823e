package gateway

import (
	"cmp"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/task"
	"odradek/internal/client/gateway"
	"odradek/internal/client/gateway/calls"
)

// member implements gateway.Member.
type member struct {
	*Gateway
	config gateway.MemberConfig
	id     string
	status gateway.MemberStatus
	// term counts the joins and the calls of Leave. A background task exits when term changes.
	term       int
	generation gateway.Generation
	leader     string
	started    *joining // the latest call of StartJoin
}

// joining is one call of Join or StartJoin.
type joining struct {
	*member
	task     *task.Task // sends the requests
	ownTerm  int
	metadata []byte

	// point is where a background join waits for AwaitJoin, because faults are injected only in the
	// gateway's task.
	point      Point
	done       bool
	assignment gateway.Assignment
	err        error
}

// NewMember implements gateway.Gateway.
func (g *Gateway) NewMember(c gateway.MemberConfig) (gateway.Member, error) {
	return &member{Gateway: g, config: c}, nil
}

// Status implements gateway.Member.
func (m *member) Status() gateway.MemberStatus { return m.status }

// Generation implements gateway.Member.
func (m *member) Generation() (gateway.Generation, string) { return m.generation, m.leader }

// Join implements gateway.Member.
func (m *member) Join(metadata []byte) (gateway.Assignment, error) {
	m.term++
	m.status = gateway.Lost
	return (&joining{member: m, task: m.task, ownTerm: m.term, metadata: metadata}).run()
}

// StartJoin implements gateway.Member.
func (m *member) StartJoin(metadata []byte) {
	if m.term++; m.status == gateway.Stable {
		m.status = gateway.Rebalancing
	}
	j := &joining{member: m, ownTerm: m.term, metadata: metadata}
	m.started = j
	m.task.Loop().Spawn("join", func(t *task.Task) {
		j.task = t
		j.assignment, j.err = j.run()
		j.done = true
		m.wake.Broadcast()
	})
}

// AwaitJoin implements gateway.Member.
func (m *member) AwaitJoin(timeout time.Duration) (gateway.Assignment, bool, error) {
	j, deadline := m.started, m.task.Now().Plus(timeout)
	for !j.done {
		if j.point != "" {
			j.err, j.point = m.reach(j.point), ""
			m.wake.Broadcast()
		}
		if m.stopped {
			return gateway.Assignment{}, true, gateway.ErrStopped
		}
		if timeout <= 0 || m.wake.Wait(m.task, deadline, "the rebalance") != nil {
			break
		}
	}
	if !j.done {
		return gateway.Assignment{}, false, nil
	}
	return j.assignment, true, j.err
}

// pass is reach for the task of a join.
func (j *joining) pass(p Point) error {
	if j.task == j.member.task {
		return j.reach(p)
	}
	j.point = p
	for j.wake.Broadcast(); j.point != "" && j.term == j.ownTerm; {
		_ = j.wake.Wait(j.task, kafka.Never, "AwaitJoin") // there is no deadline to miss
	}
	if j.term != j.ownTerm {
		return gateway.ErrStopped
	}
	return j.err
}

func (j *joining) run() (gateway.Assignment, error) {
	for {
		a, err := j.rebalance()
		switch {
		case err == nil:
			j.status = gateway.Stable
			j.task.Loop().Spawn("heartbeat",
				func(t *task.Task) { j.heartbeat(t, j.ownTerm, a.Generation) })
			return a, nil
		case errors.Is(err, kerr.UnknownMemberID) && j.id != "":
			j.id, j.status = "", gateway.Lost
		case !errors.Is(err, kerr.MemberIDRequired) && !errors.Is(err, kerr.RebalanceInProgress):
			return gateway.Assignment{}, err
		}
	}
}

// rebalance sends JoinGroup and SyncGroup.
func (j *joining) rebalance() (a gateway.Assignment, err error) {
	m, c := j.member, &j.config
	joined, err := j.joinGroup()
	if err != nil {
		return a, err
	}
	a.Leader = joined.LeaderID == m.id
	a.Generation = gateway.Generation{Group: c.Group, MemberID: m.id, InstanceID: c.InstanceID,
		ID: joined.Generation}
	m.generation, m.leader = a.Generation, joined.LeaderID
	if err := j.pass(AfterJoin); err != nil {
		return a, err
	}
	q := &kmsg.SyncGroupRequest{Version: 5, Group: c.Group, Generation: joined.Generation,
		MemberID: m.id, InstanceID: calls.Nullable(c.InstanceID), ProtocolType: &c.ProtocolType,
		Protocol: &c.Protocol}
	if a.Leader && !joined.SkipAssignment {
		if q.GroupAssignment, err = m.assign(joined.Members); err != nil {
			return a, err
		}
	}
	synced, err := callCoordinator(m.newTransport(j.task), q,
		func(r *kmsg.SyncGroupResponse) int16 { return r.ErrorCode })
	if err != nil {
		return a, err
	}
	a.Data = synced.MemberAssignment
	return a, j.pass(AfterSync)
}

func (j *joining) joinGroup() (r *kmsg.JoinGroupResponse, err error) {
	m, c := j.member, &j.config
	q := &kmsg.JoinGroupRequest{Version: 9, Group: c.Group, MemberID: m.id,
		InstanceID: calls.Nullable(c.InstanceID), ProtocolType: c.ProtocolType,
		SessionTimeoutMillis:   millis(c.SessionTimeout),
		RebalanceTimeoutMillis: millis(c.RebalanceTimeout),
		Protocols: []kmsg.JoinGroupRequestProtocol{
			{Name: c.Protocol, Metadata: j.metadata}}}
	err = retry(j.task, j.task.Now().Plus(callTimeout), func() error {
		if m.stopped || m.term != j.ownTerm {
			return gateway.ErrStopped
		}
		r, err = callCoordinator(m.newTransport(j.task), q,
			func(r *kmsg.JoinGroupResponse) int16 { return r.ErrorCode })
		return err
	})
	if err == nil || errors.Is(err, kerr.MemberIDRequired) {
		m.id = r.MemberID
	}
	return r, err
}

func (m *member) assign(joined []kmsg.JoinGroupResponseMember) (
	assignments []kmsg.SyncGroupRequestGroupAssignment, err error) {
	var members []gateway.MemberMetadata
	for _, one := range joined {
		members = append(members, gateway.MemberMetadata{MemberID: one.MemberID,
			InstanceID: calls.Text(one.InstanceID), Metadata: one.ProtocolMetadata})
	}
	order.Sort(members, func(a, b gateway.MemberMetadata) int {
		return cmp.Compare(a.MemberID, b.MemberID)
	})
	data, err := m.config.Assign(members)
	for i := range data {
		assignments = append(assignments, kmsg.SyncGroupRequestGroupAssignment{
			MemberID: members[i].MemberID, MemberAssignment: data[i]})
	}
	return assignments, err
}

func (m *member) heartbeat(t *task.Task, term int, g gateway.Generation) {
	q := &kmsg.HeartbeatRequest{Version: 4, Group: g.Group, Generation: g.ID, MemberID: g.MemberID,
		InstanceID: calls.Nullable(g.InstanceID)}
	for t.Sleep(m.config.HeartbeatInterval); m.term == term; t.Sleep(m.config.HeartbeatInterval) {
		_, err := callCoordinator(m.newTransport(t), q,
			func(r *kmsg.HeartbeatResponse) int16 { return r.ErrorCode })
		switch {
		case m.term != term || err == nil || calls.Transient(err, 0):
		case errors.Is(err, kerr.RebalanceInProgress):
			m.status = gateway.Rebalancing
		default:
			m.status = gateway.Lost
			return
		}
	}
}

// Leave implements gateway.Member.
func (m *member) Leave() {
	m.term++
	m.status = gateway.Lost
	m.wake.Broadcast()
	c := &m.config
	if m.id == "" {
		return
	}
	q := &kmsg.LeaveGroupRequest{Version: 4, Group: c.Group,
		Members: []kmsg.LeaveGroupRequestMember{
			{MemberID: m.id, InstanceID: calls.Nullable(c.InstanceID)}}}
	m.id = ""
	// If the request fails, the session expires instead.
	_, _ = callCoordinator(m.newTransport(m.task), q,
		func(r *kmsg.LeaveGroupResponse) int16 { return r.ErrorCode })
}
