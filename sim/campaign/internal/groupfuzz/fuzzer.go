package groupfuzz

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// fuzzer plays all members of one group at a time. They mix both protocols, as during a migration,
// and send invalid regular expressions, unparsable subscriptions, oversized assignments and other
// members' IDs. Packages consumergroups and modelcheck check exact responses; the fuzzer makes only
// the checks listed in the package comment.
type fuzzer struct {
	*harness.Actor
	// name is the group ID, and left the number of remaining steps.
	name   string
	left   uint64
	groups int
	// longBytes is the total length of the long group IDs so far.
	longBytes int
	// members have joined or have been assigned a member ID.
	members []*groupMember
	seats   []*connSlot
	// manner is the group's profile, and nobody its state if it has no members.
	manner profile
	nobody *simpleGroup
}

// groupMember is a member's own view of its state.
type groupMember struct {
	id       string
	instance *string
	// consumer is set for the consumer protocol. Otherwise epoch is the generation.
	consumer bool
	epoch    int32
	// protocol is what a classic group has agreed on.
	protocol *string
	has      []kmsg.ConsumerGroupHeartbeatRequestTopic
}

// connSlot is a connection to the coordinator that one member uses at a time.
type connSlot struct {
	client *client.Client
	conn   *client.Conn
	// call is the in-flight request, or nil. The other fields are its sender and send time.
	call  *client.Call
	asks  *groupMember
	since kafka.Instant
}

const (
	// One run in fuzzerOneIn has a group fuzzer.
	fuzzerOneIn = 4
	// joinedMax limits the size of the fuzzer's group.
	joinedMax = 5
	// seatsMax limits its in-flight requests.
	seatsMax = 8
)

// New returns the role of the group fuzzer.
func New(a *harness.Actor) harness.Role { return &fuzzer{Actor: a} }

// Draw decides whether a run has a group fuzzer, whose group limits would break other group
// clients.
func Draw(s *shape.Shape) {
	draw := chance.New(s.Seed, "joiner")
	if !s.IsMixed() || s.Groups != nil || s.ModelClients > 0 || s.Takeover != 0 ||
		!draw.OneIn(fuzzerOneIn) {
		return
	}
	s.GroupFuzzers = 1
	s.Settings = append(s.Settings,
		config.Entry{Name: "group.min.session.timeout.ms", Value: "100"},
		config.Entry{Name: config.OffsetsRetentionMinutes, Value: shape.RetentionMinutesMax},
		config.Entry{Name: config.OffsetsRetentionCheckIntervalMs, Value: "100"},
		config.Entry{Name: config.OffsetsTopicNumPartitions, Value: fmt.Sprint(1 + draw.Below(3))})
	if draw.OneIn(8) {
		s.ClassicOnly = true
		s.Settings = append(s.Settings,
			config.Entry{Name: config.GroupRebalanceProtocols, Value: "classic"})
	}
	policies := []string{"bidirectional", "bidirectional", "upgrade", "downgrade", "disabled"}
	for _, one := range []config.Entry{
		{Name: config.GroupMaxSize, Value: fmt.Sprint(2 + draw.Below(joinedMax))},
		{Name: config.ConsumerMaxSize, Value: fmt.Sprint(2 + draw.Below(joinedMax))},
		{Name: config.ConsumerMigrationPolicy, Value: policies[draw.Below(uint64(len(policies)))]},
		{Name: config.GroupInitialRebalanceDelayMs, Value: fmt.Sprint(draw.Below(3) * 10)},
		{Name: config.OffsetsCommitTimeoutMs, Value: fmt.Sprint(1 + draw.Below(50))},
	} {
		if draw.OneIn(2) || one.Name == config.GroupInitialRebalanceDelayMs {
			s.Settings = append(s.Settings, one)
		}
	}
}

func (j *fuzzer) Finish(*task.Task) { j.leaveSeats() }

func (j *fuzzer) leaveSeats() {
	for _, s := range j.seats {
		if s.conn != nil {
			s.conn.Close()
		}
		s.client.Close()
	}
	j.seats, j.members = nil, nil
}

// Step handles responses and sends requests, mostly for idle members.
func (j *fuzzer) Step(t *task.Task, op *chance.Stream) {
	if j.left == 0 {
		j.leaveSeats()
		j.groups++
		j.name, j.left = fmt.Sprintf("%s-group-%d", j.Actor.Name, j.groups), 1+op.Below(100)
		next := op.Fork("manner")
		j.drawManner(&next)
	}
	j.left--
	if j.nobody != nil {
		j.stepOfNobody(t, op)
		return
	}
	j.hear(t)
	var speak []*groupMember
	for _, m := range j.members {
		if op.OneIn(4) || j.waits(m) && !op.OneIn(4) {
			continue
		}
		speak = append(speak, m)
	}
	if len(j.members) < joinedMax && (len(j.members) == 0 || op.OneIn(4)) {
		m := &groupMember{consumer: op.OneIn(2)}
		if j.manner.heavy {
			m.consumer = len(j.members) == 0
		}
		speak = append(speak, m)
	}
	together := j.manner.heavy && op.OneIn(8)
	for _, m := range speak {
		s := j.sit(t, op)
		if s == nil {
			return
		}
		q := j.ask(op, m)
		if together {
			q = j.versioned(op, j.commit(op, m))
		}
		s.asks, s.call, s.since = m, s.conn.Send(q, true), t.Now()
	}
}

// waits reports whether a member has a request in flight. It may still use another connection.
func (j *fuzzer) waits(m *groupMember) bool {
	return slices.ContainsFunc(j.seats, func(s *connSlot) bool { return s.call != nil && s.asks == m })
}

// hear handles available responses and waits for overdue ones.
func (j *fuzzer) hear(t *task.Task) {
	for _, s := range j.seats {
		if s.call == nil || !s.call.Done() && t.Now().Since(s.since) < rpc.RebalanceWait {
			continue
		}
		call := s.call
		s.call = nil
		answer := s.conn.Answer(t, call, 0)
		if answer == nil {
			continue
		}
		if why := j.unexplained(call.Request, answer); why != "" {
			j.Fail("group %s: %s", j.name, why)
		}
		if rpc.HasCode(answer, rpc.IsNoCoordinator) {
			j.listNow(t, s.conn)
			s.stand()
			continue
		}
		j.learn(s.asks, call.Request, answer)
	}
}

// sit returns a connection to the coordinator, or nil if that is unknown or all slots are busy.
func (j *fuzzer) sit(t *task.Task, op *chance.Stream) *connSlot {
	at := slices.IndexFunc(j.seats, func(s *connSlot) bool { return s.call == nil })
	if at < 0 {
		if at = len(j.seats); at == seatsMax {
			return nil
		}
		j.seats = append(j.seats, &connSlot{client: j.NewClient()})
	}
	s := j.seats[at]
	if s.conn == nil || s.conn.Err() != nil {
		if s.conn = s.client.Coordinator(t, j.name, rpc.DrawVersion(op, 0, 6)); s.conn == nil {
			return nil
		}
	}
	return s
}

func (s *connSlot) stand() {
	s.conn.Close()
	s.conn = nil
}

// learn updates a member from a response.
func (j *fuzzer) learn(m *groupMember, asked kmsg.Request, answer kmsg.Response) {
	switch r := answer.(type) {
	case *kmsg.JoinGroupResponse:
		code := kafka.ErrorCode(r.ErrorCode)
		if code != kafka.None && code != kafka.ErrMemberIDRequired {
			j.forget(m, code)
			return
		}
		m.id, m.epoch, m.consumer, m.protocol = r.MemberID, r.Generation, false, r.Protocol
		m.instance = asked.(*kmsg.JoinGroupRequest).InstanceID
		j.remember(m)
	case *kmsg.ConsumerGroupHeartbeatResponse:
		if code := kafka.ErrorCode(r.ErrorCode); code != kafka.None || r.MemberID == nil {
			j.forget(m, code)
			return
		}
		m.id, m.epoch, m.consumer = *r.MemberID, r.MemberEpoch, true
		m.instance = asked.(*kmsg.ConsumerGroupHeartbeatRequest).InstanceID
		if r.Assignment != nil {
			m.has = nil
			for _, part := range r.Assignment.Topics {
				m.has = append(m.has, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: part.TopicID,
					Partitions: part.Partitions})
			}
		}
		if m.epoch < 0 {
			j.forget(m, kafka.ErrUnknownMemberID)
			return
		}
		j.remember(m)
	case *kmsg.ConsumerGroupDescribeResponse:
		for i := range r.Groups {
			j.checkDivision(&r.Groups[i])
		}
	}
}

func (j *fuzzer) remember(m *groupMember) {
	j.forget(m, kafka.ErrUnknownMemberID)
	j.members = append(j.members, m)
}

// forget drops a member unknown to the coordinator, and any other with the same ID.
func (j *fuzzer) forget(m *groupMember, code kafka.ErrorCode) {
	switch code {
	case kafka.ErrUnknownMemberID, kafka.ErrFencedMemberEpoch, kafka.ErrFencedInstanceID,
		kafka.ErrGroupMaxSizeReached:
	default:
		return
	}
	kept := j.members[:0]
	for _, other := range j.members {
		if other.id != m.id {
			kept = append(kept, other)
		}
	}
	j.members = kept
}
