package model

import (
	"slices"
	"time"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// backgroundStates returns the states that may result from one background event, such as a timeout
// or retention, before x's response. It considers the transactions, logs and groups that the
// request concerns, plus the groups named in the others argument.
func (k *Kafka) backgroundStates(x *Exchange, others []string) []*Kafka {
	dependsOn := func(t *Transaction) bool { return k.isAboutTransaction(x.Request, t) }
	all := slices.Concat(k.transactionBackgroundStates(x, dependsOn), k.advancedStartStates(x),
		k.unreadableMarkerStates(x), k.revertedStartStates(x), k.partlyAppliedStates(x))
	for _, g := range k.Groups {
		if isAbout(x.Request, g.Name) || slices.Contains(others, g.Name) {
			all = append(all, k.groupBackgroundStates(g.Name, x)...)
		}
	}
	return all
}

// groupBackgroundStates returns the states that result from one background event in a group.
func (k *Kafka) groupBackgroundStates(group string, x *Exchange) []*Kafka {
	g := k.group(group)
	if g == nil {
		return nil
	}
	var all []*Kafka
	happened := slices.Concat(g.due(x.Returned), k.consumersDue(g, x), k.expired(g, x),
		k.commitsDue(g, x))
	for _, happens := range happened {
		next := copyOf(k)
		happens(next, next.group(group))
		all = append(all, next)
	}
	return all
}

// advanceGroupUntil applies background events to a group until the predicate fits returns true. If
// no sequence of events satisfies it, the state is unchanged. Requests about many groups call this
// function once per group.
func (k *Kafka) advanceGroupUntil(group string, x *Exchange, fits func(*Group) bool) {
	set := stateSet{all: []*Kafka{k}}
	for i := 0; i < len(set.all) && len(set.all) <= statesMax; i++ {
		if fits(set.all[i].group(group)) {
			*k = *set.all[i]
			return
		}
		for _, next := range set.all[i].groupBackgroundStates(group, x) {
			set.add(next)
		}
	}
}

// mayMatter reports whether x's response may depend on a late request, which is a request that may
// or may not have been applied yet. A member's request affects only its own group.
func mayMatter(late, x *Exchange) bool {
	group := ""
	switch q := late.Request.(type) {
	case *kmsg.JoinGroupRequest:
		group = q.Group
	case *kmsg.SyncGroupRequest:
		group = q.Group
	case *kmsg.HeartbeatRequest:
		group = q.Group
	case *kmsg.LeaveGroupRequest:
		group = q.Group
	case *kmsg.OffsetCommitRequest:
		group = q.Group
	case *kmsg.ConsumerGroupHeartbeatRequest:
		group = q.Group
	default:
		return true
	}
	return depends(x.Request, group)
}

// depends reports whether a request's response may depend on a group's state.
func depends(request kmsg.Request, group string) bool {
	switch request.(type) {
	case *kmsg.ListGroupsRequest, *kmsg.DescribeGroupsRequest, *kmsg.DeleteGroupsRequest,
		*kmsg.ConsumerGroupDescribeRequest:
		return true
	}
	return isAbout(request, group)
}

// isAbout reports whether a request concerns a group. It returns false for the requests about many
// groups, which use advanceGroupUntil instead.
func isAbout(request kmsg.Request, name string) bool {
	switch q := request.(type) {
	case *kmsg.JoinGroupRequest:
		return q.Group == name
	case *kmsg.SyncGroupRequest:
		return q.Group == name
	case *kmsg.HeartbeatRequest:
		return q.Group == name
	case *kmsg.LeaveGroupRequest:
		return q.Group == name
	case *kmsg.OffsetCommitRequest:
		return q.Group == name
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return q.Group == name
	case *kmsg.OffsetDeleteRequest:
		return q.Group == name
	case *kmsg.TxnOffsetCommitRequest:
		return q.Group == name
	case *kmsg.OffsetFetchRequest:
		return q.Group == name || slices.ContainsFunc(q.Groups,
			func(g kmsg.OffsetFetchRequestGroup) bool { return g.Group == name })
	}
	return false
}

// due returns the background events that may have occurred in a group by now:
//   - A member's session expires and the others rebalance. A member that awaits a JoinGroup or
//     SyncGroup response does not expire, unless it is new.
//   - A pending member ID expires unused.
//   - The join or sync phase times out.
//   - The offsets of a deleted topic are removed.
//   - A group without members or offsets is deleted by the periodic cleanup. If a request has used
//     the group since, it then recreated the group, so the group is reset instead.
func (g *Group) due(now kafka.Instant) []func(*Kafka, *Group) {
	all := append(g.membersDue(now), g.restartAlternatives()...)
	offsets := slices.Clone(g.Offsets)
	for _, o := range g.Open {
		offsets = append(offsets, &o.Offset)
	}
	for i, o := range offsets {
		if o.TopicDeleted && !slices.ContainsFunc(offsets[:i],
			func(other *GroupOffset) bool { return other.TopicDeleted && other.Topic == o.Topic }) {
			topic := o.Topic
			all = append(all, func(_ *Kafka, g *Group) { g.dropDeletedOffsets(topic) })
		}
	}
	if g.idle() {
		all = append(all, func(k *Kafka, g *Group) { k.removeGroup(g) })
	}
	if m := &g.Membership; m.MayBeNew && m.State == Empty {
		all = append(all, func(_ *Kafka, g *Group) { g.reset() })
	}
	return all
}

// membersDue returns the subset of Group.due's events that affect membership.
func (g *Group) membersDue(now kafka.Instant) []func(*Kafka, *Group) {
	var all []func(*Kafka, *Group)
	m := &g.Membership
	for _, one := range m.Members {
		if one.Until <= now && (one.New || one.Join == nil && one.Sync == nil) {
			id, at := one.ID, one.Until
			all = append(all, func(k *Kafka, g *Group) {
				k.onSessionTimeout(&g.Membership, id, at)
			})
		}
	}
	for _, one := range m.Invited {
		if one.Until <= now {
			id, at := one.ID, one.Until
			all = append(all, func(k *Kafka, g *Group) {
				k.onSessionTimeout(&g.Membership, id, at)
			})
		}
	}
	if m.State == PreparingRebalance && m.JoinUntil <= now {
		all = append(all, func(k *Kafka, g *Group) { k.onJoinTimeout(&g.Membership) })
	}
	owes := func(one *GroupMember) bool { return one.OwesSync }
	if (m.State == CompletingRebalance || m.State == Stable) && m.SyncUntil <= now &&
		slices.ContainsFunc(m.Members, owes) {
		all = append(all, func(k *Kafka, g *Group) { k.onSyncTimeout(&g.Membership) })
	}
	return all
}

// expired returns an expiry event for each offset that may be past its retention time. Expiry is
// possible but never required, because Kafka keeps the offsets of topics that the group subscribes
// to.
func (k *Kafka) expired(g *Group, x *Exchange) []func(*Kafka, *Group) {
	lived := max(int64(x.Returned-g.Since)/int64(time.Millisecond), int64(x.WallUntil-g.SinceWall),
		x.Aged-g.SinceAged)
	var all []func(*Kafka, *Group)
	for i, o := range g.Offsets {
		kept := o.KeptMillis
		if kept == -1 {
			kept = k.Broker.number("offsets.retention.minutes") * 60_000
		}
		if lived >= kept {
			all = append(all, func(_ *Kafka, g *Group) {
				g.Offsets = slices.Delete(g.Offsets, i, i+1)
			})
		}
	}
	return all
}

// onSyncTimeout removes the members that have not sent SyncGroup and starts a rebalance.
func (k *Kafka) onSyncTimeout(m *Membership) {
	for _, one := range append([]*GroupMember{}, m.Members...) {
		if one.OwesSync {
			k.remove(m, one.ID)
		}
	}
	k.rebalance(m, m.SyncUntil)
}

// dropDeletedOffsets removes the offsets that were committed for a topic before it was deleted.
func (g *Group) dropDeletedOffsets(topic string) {
	g.Offsets = slices.DeleteFunc(g.Offsets, func(o *GroupOffset) bool {
		return o.Topic == topic && o.TopicDeleted
	})
	g.Open = slices.DeleteFunc(g.Open, func(o *OpenOffset) bool {
		return o.Offset.Topic == topic && o.Offset.TopicDeleted
	})
}

// idle reports whether a group is eligible for cleanup.
func (g *Group) idle() bool {
	return g.empty() && len(g.Invited) == 0 && len(g.Offsets) == 0 && len(g.Open) == 0
}

// reset clears the state that does not survive the group's cleanup and recreation.
func (m *Membership) reset() {
	m.MayBeNew, m.Generation, m.ProtocolType, m.Protocol = false, 0, "", nil
	m.Subscribed, m.ReadsAny = nil, false
	m.store()
}
