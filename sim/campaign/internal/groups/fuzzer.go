package groups

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// The code in fuzz*.go sends group coordinators unusual requests. It checks that each gets a
// response, that no UNKNOWN_SERVER_ERROR is unexplained and that no partition has two owners.

// fuzzer acts as all members of a group, one group at a time. The members mix both protocols, as
// during a migration, and send invalid regular expressions, unparsable subscriptions, oversized
// assignments and other members' IDs.
type fuzzer struct {
	*harness.Actor
	// name is the current group's ID. left is the number of steps until the fuzzer starts a new
	// group.
	name   string
	left   uint64
	groups int
	// longBytes is the total length of the long group IDs so far.
	longBytes int
	// members have joined or have been assigned a member ID.
	members []*groupMember
	slots   []*connSlot
	// profile is the group's behaviour. simple is nil unless the group only stores offsets and has no
	// members.
	profile profile
	simple  *simpleGroup
}

// groupMember is a member's own view of its state.
type groupMember struct {
	id       string
	instance *string
	// consumer is set if the member uses the consumer protocol. epoch is then its member epoch, and
	// otherwise its classic generation.
	consumer bool
	epoch    int32
	// protocol is the classic group's selected protocol.
	protocol *string
	owned    []kmsg.ConsumerGroupHeartbeatRequestTopic
}

// connSlot is a connection to the coordinator that one member uses at a time.
type connSlot struct {
	client *client.Client
	conn   *client.Conn
	// call is the in-flight request, or nil. sender is the member that sent it, and since is when.
	call   *client.Call
	sender *groupMember
	since  kafka.Instant
}

const (
	// One out of fuzzerOneIn runs has a group fuzzer.
	fuzzerOneIn = 4
	// joinedMax limits the size of the fuzzer's group.
	joinedMax = 5
	// slotsMax limits the fuzzer's in-flight requests.
	slotsMax = 8
)

// NewFuzzer returns the role of the group fuzzer.
func NewFuzzer(a *harness.Actor) harness.Role { return &fuzzer{Actor: a} }

// DrawFuzzers decides whether a run has a group fuzzer. It excludes runs with other group clients,
// which the fuzzer's broker settings would break.
func DrawFuzzers(s *shape.Shape) {
	draw := chance.New(s.Seed, "joiner")
	if !s.IsMixed() || s.Groups != nil || s.ModelClients > 0 || s.Takeover != 0 ||
		!draw.OneIn(fuzzerOneIn) {
		return
	}
	s.GroupFuzzers = 1
	s.Settings = append(s.Settings, shape.Entry(config.GroupMinSessionTimeoutMs, 100),
		shape.Entry(config.OffsetsTopicNumPartitions, 1+draw.Below(3)))
	if draw.OneIn(8) {
		s.ClassicOnly = true
		s.Settings = append(s.Settings, shape.Entry(config.GroupRebalanceProtocols, "classic"))
	}
	policies := []string{"bidirectional", "bidirectional", "upgrade", "downgrade", "disabled"}
	if draw.OneIn(2) {
		policy := oneOf(&draw, policies...)
		s.Settings = append(s.Settings, shape.Entry(config.ConsumerMigrationPolicy, policy))
	}
}

func (f *fuzzer) Finish(*task.Task) { f.closeSlots() }

func (f *fuzzer) closeSlots() {
	for _, s := range f.slots {
		if s.conn != nil {
			s.conn.Close()
		}
		s.client.Close()
	}
	f.slots, f.members = nil, nil
}

// Step handles responses and sends requests, mostly for idle members.
func (f *fuzzer) Step(t *task.Task, op *chance.Stream) {
	if f.left == 0 {
		f.closeSlots()
		f.groups++
		f.name, f.left = fmt.Sprintf("%s-group-%d", f.Actor.Name, f.groups), 1+op.Below(100)
		next := op.Fork("manner")
		f.drawProfile(&next)
	}
	f.left--
	if f.simple != nil {
		f.stepSimple(t, op)
		return
	}
	f.receive(t)
	var senders []*groupMember
	for _, m := range f.members {
		if op.OneIn(4) || f.hasInFlight(m) && !op.OneIn(4) {
			continue
		}
		senders = append(senders, m)
	}
	if len(f.members) < joinedMax && (len(f.members) == 0 || op.OneIn(4)) {
		m := &groupMember{consumer: op.OneIn(2)}
		if f.profile.heavy {
			m.consumer = len(f.members) == 0
		}
		senders = append(senders, m)
	}
	together := f.profile.heavy && op.OneIn(8)
	for _, m := range senders {
		s := f.acquireSlot(t, op)
		if s == nil {
			return
		}
		q := f.nextRequest(op, m)
		if together {
			q = f.versioned(op, f.commit(op, m))
		}
		s.sender, s.call, s.since = m, s.conn.Send(q, true), t.Now()
	}
}

// hasInFlight reports whether a member has a request in flight. Such a member can still send
// another request on a different connection.
func (f *fuzzer) hasInFlight(m *groupMember) bool {
	return slices.ContainsFunc(f.slots,
		func(s *connSlot) bool { return s.call != nil && s.sender == m })
}

// receive handles available responses and waits for overdue ones.
func (f *fuzzer) receive(t *task.Task) {
	for _, s := range f.slots {
		if s.call == nil || !s.call.Done() && t.Now().Since(s.since) < harness.RebalanceWait {
			continue
		}
		call := s.call
		s.call = nil
		response := s.conn.Await(t, call, 0)
		if response == nil {
			continue
		}
		if problem := f.unexplained(call.Request, response); problem != "" {
			f.Fail("group %s: %s", f.name, problem)
		}
		if harness.HasCode(response, harness.IsNoCoordinator) {
			f.listGroups(t, s.conn)
			s.release()
			continue
		}
		f.updateMember(s.sender, call.Request, response)
	}
}

// acquireSlot returns a connection to the coordinator, or nil if that is unknown or all slots are
// busy.
func (f *fuzzer) acquireSlot(t *task.Task, op *chance.Stream) *connSlot {
	at := slices.IndexFunc(f.slots, func(s *connSlot) bool { return s.call == nil })
	if at < 0 {
		if at = len(f.slots); at == slotsMax {
			return nil
		}
		f.slots = append(f.slots, &connSlot{client: f.NewClient()})
	}
	s := f.slots[at]
	if s.conn == nil || s.conn.Err() != nil {
		if s.conn = s.client.Coordinator(t, f.name, harness.DrawVersion(op, 0, 6)); s.conn == nil {
			return nil
		}
	}
	return s
}

func (s *connSlot) release() {
	s.conn.Close()
	s.conn = nil
}

// updateMember updates a member from a response.
func (f *fuzzer) updateMember(m *groupMember, requested kmsg.Request, response kmsg.Response) {
	switch r := response.(type) {
	case *kmsg.JoinGroupResponse:
		code := kafka.ErrorCode(r.ErrorCode)
		if code != kafka.None && code != kafka.ErrMemberIDRequired {
			f.dropMember(m, code)
			return
		}
		m.id, m.epoch, m.consumer, m.protocol = r.MemberID, r.Generation, false, r.Protocol
		m.instance = requested.(*kmsg.JoinGroupRequest).InstanceID
		f.addMember(m)
	case *kmsg.ConsumerGroupHeartbeatResponse:
		if code := kafka.ErrorCode(r.ErrorCode); code != kafka.None || r.MemberID == nil {
			f.dropMember(m, code)
			return
		}
		m.id, m.epoch, m.consumer = *r.MemberID, r.MemberEpoch, true
		m.instance = requested.(*kmsg.ConsumerGroupHeartbeatRequest).InstanceID
		if r.Assignment != nil {
			m.owned = nil
			for _, part := range r.Assignment.Topics {
				m.owned = append(m.owned, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: part.TopicID,
					Partitions: part.Partitions})
			}
		}
		if m.epoch < 0 {
			f.dropMember(m, kafka.ErrUnknownMemberID)
			return
		}
		f.addMember(m)
	case *kmsg.ConsumerGroupDescribeResponse:
		for i := range r.Groups {
			f.checkOwnership(&r.Groups[i])
		}
	}
}

func (f *fuzzer) addMember(m *groupMember) {
	f.dropMember(m, kafka.ErrUnknownMemberID)
	f.members = append(f.members, m)
}

// dropMember removes all members with m's ID if code means that the coordinator no longer knows m.
func (f *fuzzer) dropMember(m *groupMember, code kafka.ErrorCode) {
	switch code {
	case kafka.ErrUnknownMemberID, kafka.ErrFencedMemberEpoch, kafka.ErrFencedInstanceID,
		kafka.ErrGroupMaxSizeReached:
		f.members = slices.DeleteFunc(f.members,
			func(other *groupMember) bool { return other.id == m.id })
	}
}
