package gateway

import (
	"cmp"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/order"
	"odradek/core/task"
	"odradek/internal/gateway"
)

// member implements gateway.Member.
type member struct {
	*Gateway
	config gateway.MemberConfig
	id     string
	status gateway.MemberStatus
	// term counts the calls of Join and Leave. A heartbeat task exits when term changes.
	term int
}

// NewMember implements gateway.Gateway.
func (g *Gateway) NewMember(c gateway.MemberConfig) (gateway.Member, error) {
	return &member{Gateway: g, config: c}, nil
}

// Status implements gateway.Member.
func (m *member) Status() gateway.MemberStatus { return m.status }

// Join implements gateway.Member.
func (m *member) Join(metadata []byte) (gateway.Assignment, error) {
	m.term++
	m.status = gateway.Lost
	for {
		a, err := m.rebalance(metadata)
		switch {
		case err == nil:
			m.status = gateway.Stable
			term := m.term
			m.task.Loop().Spawn("heartbeat", func(t *task.Task) { m.heartbeat(t, term, a.Generation) })
			return a, nil
		case errors.Is(err, kerr.UnknownMemberID) && m.id != "":
			m.id = ""
		case !errors.Is(err, kerr.MemberIDRequired) && !errors.Is(err, kerr.RebalanceInProgress):
			return gateway.Assignment{}, err
		}
	}
}

// rebalance sends JoinGroup and SyncGroup.
func (m *member) rebalance(metadata []byte) (a gateway.Assignment, err error) {
	c := &m.config
	joined, err := m.joinGroup(metadata)
	if err != nil {
		return a, err
	}
	a.Leader = joined.LeaderID == m.id
	a.Generation = gateway.Generation{Group: c.Group, MemberID: m.id, InstanceID: c.InstanceID,
		ID: joined.Generation}
	q := &kmsg.SyncGroupRequest{Version: 5, Group: c.Group, Generation: joined.Generation,
		MemberID: m.id, InstanceID: optional(c.InstanceID), ProtocolType: &c.ProtocolType,
		Protocol: &c.Protocol}
	if a.Leader && !joined.SkipAssignment {
		if q.GroupAssignment, err = m.assign(joined.Members); err != nil {
			return a, err
		}
	}
	synced, err := callCoordinator(m.task, &m.router, groupKey(c.Group), q,
		func(r *kmsg.SyncGroupResponse) int16 { return r.ErrorCode })
	if err != nil {
		return a, err
	}
	a.Data = synced.MemberAssignment
	return a, m.reach(AfterSync)
}

func (m *member) joinGroup(metadata []byte) (r *kmsg.JoinGroupResponse, err error) {
	c := &m.config
	q := &kmsg.JoinGroupRequest{Version: 9, Group: c.Group, MemberID: m.id,
		InstanceID: optional(c.InstanceID), ProtocolType: c.ProtocolType,
		SessionTimeoutMillis:   millis(c.SessionTimeout),
		RebalanceTimeoutMillis: millis(c.RebalanceTimeout),
		Protocols:              []kmsg.JoinGroupRequestProtocol{{Name: c.Protocol, Metadata: metadata}}}
	err = m.retry(func() error {
		r, err = callCoordinator(m.task, &m.router, groupKey(c.Group), q,
			func(r *kmsg.JoinGroupResponse) int16 { return r.ErrorCode })
		return err
	})
	if err == nil || errors.Is(err, kerr.MemberIDRequired) {
		m.id = r.MemberID
	}
	if err != nil {
		return nil, err
	}
	return r, m.reach(AfterJoin)
}

func (m *member) assign(joined []kmsg.JoinGroupResponseMember) (
	assignments []kmsg.SyncGroupRequestGroupAssignment, err error) {
	var members []gateway.MemberMetadata
	for _, one := range joined {
		members = append(members, gateway.MemberMetadata{MemberID: one.MemberID,
			InstanceID: orEmpty(one.InstanceID), Metadata: one.ProtocolMetadata})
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
		InstanceID: optional(g.InstanceID)}
	for t.Sleep(m.config.HeartbeatInterval); m.term == term; t.Sleep(m.config.HeartbeatInterval) {
		_, err := callCoordinator(t, &m.router, groupKey(g.Group), q,
			func(r *kmsg.HeartbeatResponse) int16 { return r.ErrorCode })
		switch {
		case m.term != term || err == nil || transient(err):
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
	c := &m.config
	if m.id == "" {
		return
	}
	q := &kmsg.LeaveGroupRequest{Version: 4, Group: c.Group,
		Members: []kmsg.LeaveGroupRequestMember{{MemberID: m.id, InstanceID: optional(c.InstanceID)}}}
	m.id = ""
	// If the request fails, the session expires instead.
	_, _ = callCoordinator(m.task, &m.router, groupKey(c.Group), q,
		func(r *kmsg.LeaveGroupResponse) int16 { return r.ErrorCode })
}
