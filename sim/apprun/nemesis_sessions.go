package apprun

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire"
	"odradek/sim/apprun/bridge"
)

// A group waits 45 seconds by default for a member that has crashed, which is longer than a whole
// run. The tester therefore leaves the group on the member's behalf. To the other members, and to
// the member itself if it resumes, that is the same as a session timeout. Transaction timeouts are
// not shortened.

const (
	// expiryDelay is the session timeout of a process that has ended. A restart can come earlier or
	// later.
	expiryDelay = 700 * time.Millisecond
	// membersMax limits the member IDs that are kept for a process. The oldest are discarded.
	membersMax = 256
	// leaveEpoch is the member epoch of a heartbeat that leaves its group.
	leaveEpoch = -1
)

// groupMember is a group membership.
type groupMember struct {
	// api is the key of the request that joins the group.
	api       int16
	group, id string
}

// groupSessions knows the group memberships of each supervised process.
type groupSessions struct {
	cluster *bridge.Cluster
	apps    *Supervisor
	members map[*bridge.Process][]groupMember
	ghosts  *ghosts
}

func trackSessions(c *bridge.Cluster, apps *Supervisor) *groupSessions {
	s := &groupSessions{cluster: c, apps: apps, members: map[*bridge.Process][]groupMember{},
		ghosts: trackGhosts(c)}
	c.Observe(bridge.Observer{Request: s.observe, Response: s.observe})
	apps.OnEnd = func(p *bridge.Process) {
		s.expire(p, expiryDelay)
		delete(s.members, p)
	}
	return s
}

func (s *groupSessions) observe(x *bridge.Exchange) {
	m := memberOf(x)
	known := s.members[x.Process]
	if m.id == "" || slices.Contains(known, m) || s.apps.Instance(x.Process.Name) == nil {
		return
	}
	if len(known) == membersMax {
		known = known[1:]
	}
	s.members[x.Process] = append(known, m)
}

// memberOf returns the membership that an exchange reveals. Its ID is empty if there is none.
func memberOf(x *bridge.Exchange) groupMember {
	m := groupMember{api: x.Request.Key()}
	switch r := x.Request.(type) {
	case *kmsg.JoinGroupRequest:
		m.group, m.id = r.Group, r.MemberID
	case *kmsg.ConsumerGroupHeartbeatRequest:
		m.group, m.id = r.Group, r.MemberID
	case *kmsg.ShareGroupHeartbeatRequest:
		m.group, m.id = r.GroupID, r.MemberID
	case *kmsg.StreamsGroupHeartbeatRequest:
		m.group, m.id = r.Group, r.MemberID
	}
	switch r := x.Response.(type) {
	case *kmsg.JoinGroupResponse:
		m.id = r.MemberID
	case *kmsg.ConsumerGroupHeartbeatResponse:
		if r.MemberID != nil {
			m.id = *r.MemberID
		}
	}
	return m
}

// expire removes the members of a process from their groups after a delay.
func (s *groupSessions) expire(p *bridge.Process, delay time.Duration) {
	for _, m := range s.members[p] {
		s.cluster.Go("expire a session", func(cl bridge.Client) {
			cl.Task.Sleep(delay)
			err := cl.Retry(func() error {
				if p.Alive() && !p.Paused() {
					return errResumed
				}
				return leave(cl, m.group, m.leaveRequest())
			})
			if !errors.Is(err, errResumed) {
				s.ghosts.add(m)
			}
			if err == nil { // otherwise the member has left or resumed, or the coordinator expires it
				s.cluster.Emit(bridge.Event{Kind: bridge.Notice, Who: p.Name,
					Text: fmt.Sprintf("its old session in group %q expires", m.group)})
			}
		})
	}
}

func leave(cl bridge.Client, group string, request kmsg.Request) error {
	conn := cl.Coordinator(cl.Task, group, 4)
	if conn != nil {
		defer conn.Close()
	}
	response, err := bridge.Send[kmsg.Response](cl, conn, request)
	switch r := response.(type) {
	case *kmsg.LeaveGroupResponse:
		return kerr.ErrorForCode(r.ErrorCode)
	case *kmsg.ConsumerGroupHeartbeatResponse:
		return kerr.ErrorForCode(r.ErrorCode)
	case *kmsg.ShareGroupHeartbeatResponse:
		return kerr.ErrorForCode(r.ErrorCode)
	case *kmsg.StreamsGroupHeartbeatResponse:
		return kerr.ErrorForCode(r.ErrorCode)
	}
	return err
}

var errResumed = errors.New("the member has resumed")

func (m groupMember) leaveRequest() kmsg.Request {
	switch m.api {
	case wire.KeyConsumerGroupHeartbeat:
		return &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: m.group, MemberID: m.id,
			MemberEpoch: leaveEpoch, RebalanceTimeoutMillis: -1}
	case wire.KeyShareGroupHeartbeat:
		return &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: m.group, MemberID: m.id,
			MemberEpoch: leaveEpoch}
	case wire.KeyStreamsGroupHeartbeat:
		return &kmsg.StreamsGroupHeartbeatRequest{Group: m.group, MemberID: m.id,
			MemberEpoch: leaveEpoch, RebalanceTimeoutMillis: -1}
	}
	return &kmsg.LeaveGroupRequest{Version: 2, Group: m.group, MemberID: m.id}
}
