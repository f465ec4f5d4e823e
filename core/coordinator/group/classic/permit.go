package classic

import (
	"slices"

	"odradek/core/coordinator/group/offset"
	"odradek/core/kafka"
)

// MayCommit validates an offset commit. A member's valid commit also extends its session.
//
// A client without a member ID and generation, such as a tool or a consumer with manual assignment,
// can commit while the group is empty. A member can commit in the current generation, except in
// CompletingRebalance. A transactional commit (KIP-447) needs no member ID and is allowed in any
// state.
func (g *Group) MayCommit(s *Step, c offset.Committer) kafka.ErrorCode {
	generation := kafka.Generation(c.GenerationOrEpoch)
	if generation < 0 && g.state == Empty {
		return kafka.None
	}
	if !c.IsNobody() {
		if code := g.validate(c.MemberID, c.GroupInstanceID); code != kafka.None {
			return code
		}
		if generation != g.generation {
			return kafka.ErrIllegalGeneration
		}
	} else if !c.Transactional {
		return kafka.ErrUnknownMemberID
	}
	if c.Transactional {
		return kafka.None
	}
	switch g.state {
	case CompletingRebalance:
		return kafka.ErrRebalanceInProgress
	case Stable, PreparingRebalance:
		g.resetSession(s, g.byID[c.MemberID])
	}
	return kafka.None
}

// MayDeleteOffsets checks that the group allows OffsetDelete. A non-empty group must consist of
// consumers, because only their subscriptions are known.
func (g *Group) MayDeleteOffsets() kafka.ErrorCode {
	if g.state != Empty && g.protocolType != ProtocolType {
		return kafka.ErrNonEmptyGroup
	}
	return kafka.None
}

// MayDelete checks that the group can be deleted.
func (g *Group) MayDelete() kafka.ErrorCode {
	if g.state != Empty {
		return kafka.ErrNonEmptyGroup
	}
	return kafka.None
}

// SubscribedTo reports whether a member subscribes to the topic. Consumers with unknown
// subscriptions count as subscribed to every topic.
func (g *Group) SubscribedTo(topic string) bool {
	if !g.subscribedKnown {
		return g.protocolType == ProtocolType
	}
	_, found := slices.BinarySearch(g.subscribed, topic)
	return found
}

// Expiry returns the start of the offsets' retention period (KIP-211). ok is false if no offset can
// expire at present. Retention starts:
//   - at each commit, if no member has ever joined;
//   - when the group became empty, if it is Empty;
//   - at each commit, for unsubscribed topics of a Stable group of consumers.
func (g *Group) Expiry() (from offset.Expiry, ok bool) {
	switch {
	case g.protocolType == "":
		return offset.SinceCommit(), true
	case g.state == Empty:
		return offset.Since(g.currentStateTimestamp), true
	case g.state == Stable && g.protocolType == ProtocolType && g.subscribedKnown:
		return offset.SinceCommit(), true
	}
	return offset.Expiry{}, false
}
