package consumer

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// twoStepJoinVersion is the first JoinGroup version in which a new member must obtain a member ID
// before joining (KIP-394).
const twoStepJoinVersion = 4

// Join handles a JoinGroup for a non-empty group, from a classic member that is new or received
// REBALANCE_IN_PROGRESS. It responds at once, with the member epoch as the generation. The member
// then fetches its assignment with SyncGroup.
//
// If a static member replaces the last consumer-protocol member, the group is downgraded and the
// Downgrade is not nil.
//
// Source: KIP-848, "Supporting Upgrade"; Kafka, classicGroupJoinToConsumerGroup.
func (g *Group) Join(c *Call, t coordinator.Ticket, q *kmsg.JoinGroupRequest) (coordinator.Decision,
	*Downgrade) {
	s := &step{Call: c, g: g}
	id := q.MemberID
	if id == "" {
		id = randomID(c.Random)
	}
	response := q.ResponseKind().(*kmsg.JoinGroupResponse)
	response.Generation = -1
	code := g.checkJoin(c, q, id)
	if code == kafka.None && q.MemberID == "" && q.InstanceID == nil &&
		q.Version >= twoStepJoinVersion {
		response.MemberID, code = id, kafka.ErrMemberIDRequired
	}
	if code == kafka.None {
		code = s.joinClassic(q, id, response)
	}
	response.ErrorCode = int16(code)
	var d coordinator.Decision
	if code == kafka.None {
		d = s.decision()
		d.Volatile = true
	}
	d.Respond(t, response)
	return d, s.downgrade
}

// checkJoin checks that the group can accept a classic member.
func (g *Group) checkJoin(c *Call, q *kmsg.JoinGroupRequest, id string) kafka.ErrorCode {
	if c.Settings.MigrationPolicy == MigrationDisabled {
		return kafka.ErrInconsistentGroupProtocol
	}
	if f := g.checkCapacity(c.Settings.MaxSize, id, q.InstanceID); f != nil {
		return f.code
	}
	if !g.supportsClassic(q) {
		return kafka.ErrInconsistentGroupProtocol
	}
	return kafka.None
}

// supportsClassic reports whether the joining member shares a protocol with all classic members. A
// later downgrade to a classic group needs such a common protocol.
func (g *Group) supportsClassic(q *kmsg.JoinGroupRequest) bool {
	if q.ProtocolType != ClassicProtocolType {
		return false
	}
	for _, protocol := range q.Protocols {
		if g.counts.protocols[protocol.Name] == g.counts.classic {
			return true
		}
	}
	return false
}

// joinClassic adds or updates a classic member and fills in the response.
func (s *step) joinClassic(q *kmsg.JoinGroupRequest, id string,
	response *kmsg.JoinGroupResponse) kafka.ErrorCode {
	subscription, ok := subscriptionOf(q.Protocols[0].Metadata)
	if !ok {
		return kafka.ErrInconsistentGroupProtocol
	}
	known, code := s.admitClassic(q, id)
	if code != kafka.None {
		return code
	}
	downgrades := s.g.downgradesFor(&s.Settings, q.InstanceID)
	updated := known.withJoin(s.Call, q, &subscription)
	p, f := s.changeMember(known, updated)
	if f != nil {
		return f.code
	}
	held := reportedOwned(&subscription, s.Topics)
	if downgrades {
		// This join downgrades the group to a classic one. If a change, such as this member's
		// subscription, has raised the group epoch, the target assignment is stale. The classic group
		// then starts with a rebalance, so the member need not be reconciled.
		stale := s.g.assignmentEpoch < p.epoch
		if !stale {
			p.targetEpoch, p.target = s.g.assignmentEpoch, s.g.targetOf(updated)
			updated = s.reconcile(updated, p, held)
		}
		s.convertToClassic(nil, updated, stale || !s.g.classicHaveTargets())
	} else {
		s.updateTarget(known, updated, &p)
		updated = s.reconcile(updated, p, held)
		s.g.timers.stop(timerJoin, id)
		s.g.startSession(s.Call, updated)
		s.g.timers.start(timerSync, id, s.Moment.Now.Plus(updated.rebalanceTimeout()), 0)
	}
	protocolType, protocol := ClassicProtocolType, updated.protocol().Name
	response.MemberID, response.Generation = id, int32(updated.epoch)
	response.ProtocolType, response.Protocol = &protocolType, &protocol
	return kafka.None
}

// admitClassic returns the member that sent a JoinGroup. A static member that joins without a
// member ID replaces the existing member with its instance ID, even if that member has not left.
func (s *step) admitClassic(q *kmsg.JoinGroupRequest, id string) (*member, kafka.ErrorCode) {
	if q.InstanceID == nil {
		m, _ := s.g.find(id)
		if m == nil {
			m = newMember(id)
		}
		return m, kafka.None
	}
	existing := s.g.staticMember(*q.InstanceID)
	switch {
	case q.MemberID != "":
		if f := existing.checkInstance(id, *q.InstanceID); f != nil {
			return nil, f.code
		}
		return existing, kafka.None
	case existing == nil:
		return newMember(id), kafka.None
	}
	return s.replace(existing, id), kafka.None
}

// withJoin returns a copy of the member with the metadata from its JoinGroup.
func (m *member) withJoin(c *Call, q *kmsg.JoinGroupRequest,
	subscription *kmsg.ConsumerMemberMetadata) *member {
	next := *m
	if q.InstanceID != nil {
		next.InstanceID = q.InstanceID
	}
	if rack := subscription.Rack; rack != nil && *rack != "" {
		next.RackID = rack
	}
	// Version 0 has no rebalance timeout and uses the session timeout instead.
	rebalance := q.RebalanceTimeoutMillis
	if q.Version == 0 {
		rebalance = q.SessionTimeoutMillis
	}
	if rebalance != -1 {
		next.RebalanceTimeoutMs = rebalance
	}
	next.SubscribedTopicNames = namelist.Sorted(subscription.Topics)
	none := ""
	next.SubscribedTopicRegex = &none
	next.ClientID, next.ClientHost = c.Client.ID, c.Client.Host
	next.ClassicMemberMetadata = &record.ClassicMemberMetadata{
		SessionTimeoutMs: q.SessionTimeoutMillis, SupportedProtocols: protocolsOf(q)}
	return &next
}

// protocolsOf copies a JoinGroup's protocols, whose bytes alias the connection's buffer. The first
// of duplicate names wins.
func protocolsOf(q *kmsg.JoinGroupRequest) []record.ClassicProtocol {
	var protocols []record.ClassicProtocol
	seen := map[string]bool{}
	for _, p := range q.Protocols {
		if !seen[p.Name] {
			seen[p.Name] = true
			protocols = append(protocols,
				record.ClassicProtocol{Name: p.Name, Metadata: bytes.Clone(p.Metadata)})
		}
	}
	return protocols
}
