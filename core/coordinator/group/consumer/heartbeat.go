package consumer

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// step collects the records of one operation. The group does not reflect them until Apply.
type step struct {
	*Call
	g       *Group
	records []record.Record
	// downgrade is set if the step downgrades the group.
	downgrade *Downgrade
	// removed lists the members whose timers must be stopped.
	removed []string
	// overwritten is the former state of a member that takes over another member's instance ID.
	overwritten *member
}

// decision finishes a successful step. The decision is Volatile if it removes members, because a
// failed write would leave them in the group without timers.
func (s *step) decision() coordinator.Decision {
	for _, id := range s.removed {
		s.g.timers.stopAll(id)
	}
	return coordinator.Decision{Records: s.records, Volatile: len(s.removed) > 0}
}

func (s *step) write(records ...record.Record) { s.records = append(s.records, records...) }

// Heartbeat handles a ConsumerGroupHeartbeat. A member uses it to join, report its subscription and
// owned partitions, receive its assignment, and leave. Everything except the timers is persisted.
//
// A member with epoch 0 creates the group if it does not exist. If a member leaves and only classic
// members remain, the Downgrade is not nil. Source: KIP-848, "Heartbeat Processing".
func (g *Group) Heartbeat(c *Call, t coordinator.Ticket,
	q *kmsg.ConsumerGroupHeartbeatRequest) (coordinator.Decision, *Downgrade) {
	s := &step{Call: c, g: g}
	response, f := s.heartbeat(q)
	if f != nil {
		return RejectHeartbeat(t, q, f.code, f.message), nil
	}
	d := s.decision()
	d.Respond(t, response)
	return d, s.downgrade
}

// RejectHeartbeat responds to a ConsumerGroupHeartbeat with an error.
func RejectHeartbeat(t coordinator.Ticket, q *kmsg.ConsumerGroupHeartbeatRequest,
	code kafka.ErrorCode, message string) coordinator.Decision {
	response := q.ResponseKind().(*kmsg.ConsumerGroupHeartbeatResponse)
	response.ErrorCode = int16(code)
	if message != "" {
		response.ErrorMessage = &message
	}
	var d coordinator.Decision
	d.Respond(t, response)
	return d
}

// ValidateHeartbeat performs the checks that need no group state, and responds if one fails. Call
// it before looking up the group.
func ValidateHeartbeat(t coordinator.Ticket, q *kmsg.ConsumerGroupHeartbeatRequest,
	s *Settings) (rejected bool, d coordinator.Decision) {
	if f := validate(q, s); f != nil {
		return true, RejectHeartbeat(t, q, f.code, f.message)
	}
	return false, d
}

func (s *step) heartbeat(q *kmsg.ConsumerGroupHeartbeatRequest) (
	*kmsg.ConsumerGroupHeartbeatResponse, *rejection) {
	switch kafka.MemberEpoch(q.MemberEpoch) {
	case kafka.LeaveEpoch, kafka.StaticLeaveEpoch:
		return s.leave(q)
	}
	joins := kafka.MemberEpoch(q.MemberEpoch) == kafka.JoinEpoch
	if !s.g.Exists() && !joins {
		return nil, reject(kafka.ErrGroupIDNotFound, "Consumer group %s not found.", q.Group)
	}
	known, f := s.admit(q, joins)
	if f != nil {
		return nil, f
	}
	updated := known.withHeartbeat(s.Call, q)
	plan, f := s.changeMember(known, updated)
	if f != nil {
		return nil, f
	}
	if s.g.regexTooLarge && known.regex() != "" && known.regex() == updated.regex() {
		return nil, reject(kafka.ErrUnknownServerError, "The names of the topics that match the group's "+
			"regular expressions exceed max.message.bytes of %s. Raise that topic config, or narrow the "+
			"expressions.", kafka.ConsumerOffsetsTopic)
	}
	held := ownedTopics(q.Topics)
	if f := updated.checkKnownState(held); f != nil {
		return nil, f
	}
	s.updateTarget(known, updated, &plan)
	if s.overwritten != nil {
		s.finishMerge(known, updated, plan)
	}
	updated = s.reconcile(updated, plan, held)
	s.g.startSession(s.Call, updated)
	s.watchRevocation(updated)

	response := q.ResponseKind().(*kmsg.ConsumerGroupHeartbeatResponse)
	response.MemberID = &updated.id
	response.MemberEpoch = int32(updated.epoch)
	response.HeartbeatIntervalMillis = int32(s.Settings.HeartbeatInterval.Milliseconds())
	// Send the assignment if the member is joining, if the assignment has changed, or if the request
	// is full. A client sends a full request, with all fields set, after it has lost a response.
	full := q.RebalanceTimeoutMillis != -1 && q.Topics != nil &&
		(q.SubscribedTopicNames != nil || q.SubscribedTopicRegex != nil)
	if joins || full || !known.assigned.equal(updated.assigned) {
		response.Assignment = assignment(updated.assigned)
	}
	return response, nil
}

// withHeartbeat returns a copy of the member with the metadata from its heartbeat.
func (m *member) withHeartbeat(c *Call, q *kmsg.ConsumerGroupHeartbeatRequest) *member {
	next := *m
	update := func(field **string, value *string) {
		if value != nil {
			*field = value
		}
	}
	update(&next.InstanceID, q.InstanceID)
	update(&next.RackID, q.RackID)
	update(&next.ServerAssignor, q.ServerAssignor)
	update(&next.SubscribedTopicRegex, q.SubscribedTopicRegex)
	if q.RebalanceTimeoutMillis != -1 {
		next.RebalanceTimeoutMs = q.RebalanceTimeoutMillis
	}
	if q.SubscribedTopicNames != nil {
		next.SubscribedTopicNames = namelist.Sorted(q.SubscribedTopicNames)
	}
	next.ClientID, next.ClientHost = c.Client.ID, c.Client.Host
	next.ClassicMemberMetadata = nil
	return &next
}

// plan is the input for reconciling a member.
type plan struct {
	// epoch is the group epoch after the step.
	epoch kafka.MemberEpoch
	// resubscribed is set if the member's subscription changed. The member must then revoke the
	// partitions of unsubscribed topics at once, without waiting for a new target.
	resubscribed bool
	// targetEpoch and target are the assignment epoch and the member's target after the step.
	targetEpoch kafka.MemberEpoch
	target      assign.Set
}

// changeMember writes the member's metadata if it changed, and raises the group epoch if the
// subscriptions, the subscribed topics or the group's assignor changed. known and updated are the
// member before and after the request.
func (s *step) changeMember(known, updated *member) (p plan, f *rejection) {
	namesChanged := false
	if !known.sameMetadata(updated) {
		s.write(updated.metadataRecord(s.g.id))
		namesChanged = !namelist.Equal(known.SubscribedTopicNames, updated.SubscribedTopicNames)
	}
	regex, f := s.changeRegex(known, updated)
	if f != nil {
		return p, f
	}
	// A new regular expression that has not been matched against the topic names yet does not raise
	// the group epoch here. writeResolved raises the epoch once the matches are known.
	bump := namesChanged || regex == regexResolved || s.g.needsRebalance ||
		s.changesAssignor(known, updated)
	p.epoch = s.g.epoch
	if bump || s.g.refresh.due(s.g, s.Topics) {
		p.epoch = s.changeSubscription(bump, known, updated)
	}
	p.resubscribed = namesChanged || regex != regexSame
	return p, nil
}

// watchRevocation starts the rebalance timeout when the member must revoke partitions. Only Apply
// stops it, because the write of the member's acknowledgement can fail.
func (s *step) watchRevocation(updated *member) {
	before, known := s.g.members.Get(updated.id)
	running := known && before.mustRevoke() && before.sameCurrent(updated)
	if updated.mustRevoke() && !running {
		s.g.startRebalance(s.Call, updated)
	}
}

// assignment converts owned partitions to their response form.
func assignment(o owned) *kmsg.ConsumerGroupHeartbeatResponseAssignment {
	a := kmsg.NewConsumerGroupHeartbeatResponseAssignment()
	for _, t := range o {
		topic := kmsg.NewConsumerGroupHeartbeatResponseAssignmentTopic()
		topic.TopicID = t.TopicID
		topic.Partitions = plainPartitions(t.Partitions)
		a.Topics = append(a.Topics, topic)
	}
	return &a
}

func plainPartitions(partitions []kafka.Partition) []int32 {
	plain := make([]int32, len(partitions))
	for i, p := range partitions {
		plain[i] = int32(p)
	}
	return plain
}
