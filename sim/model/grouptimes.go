package model

import (
	"slices"
	"time"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// timePasses are the states that this one may have become by itself when a request was answered,
// each by one thing that happened to a group that the request is about, or to others.
func (k *Kafka) timePasses(x *Exchange, others []string) []*Kafka {
	dependsOn := func(t *Transaction) bool { return k.isAboutTransaction(x.Request, t) }
	all := slices.Concat(k.transactionsPass(x, dependsOn), k.startsPass(x), k.endsPass(x),
		k.startsFallBack(x), k.entriesPass(x))
	for _, g := range k.Groups {
		if isAbout(x.Request, g.Name) || slices.Contains(others, g.Name) {
			all = append(all, k.timePassesIn(g.Name, x)...)
		}
	}
	return all
}

// timePassesIn are the states that follow this one by something that happened to one group.
func (k *Kafka) timePassesIn(group string, x *Exchange) []*Kafka {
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

// settle lets time pass in one group until it fits what was seen of it. If it never does it stays
// as it is. A request about many groups at once does so with each.
func (k *Kafka) settle(group string, x *Exchange, fits func(*Group) bool) {
	set := stateSet{all: []*Kafka{k}}
	for i := 0; i < len(set.all) && len(set.all) <= statesMax; i++ {
		if fits(set.all[i].group(group)) {
			*k = *set.all[i]
			return
		}
		for _, next := range set.all[i].timePassesIn(group, x) {
			set.add(next)
		}
	}
}

// mayMatter reports whether the answer to a request may depend on whether a late one was done: what
// a member does is only the business of its group.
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

// depends reports whether the answer to a request may depend on what has happened in a group.
func depends(request kmsg.Request, group string) bool {
	switch request.(type) {
	case *kmsg.ListGroupsRequest, *kmsg.DescribeGroupsRequest, *kmsg.DeleteGroupsRequest,
		*kmsg.ConsumerGroupDescribeRequest:
		return true
	}
	return isAbout(request, group)
}

// isAbout reports whether a request is about a group, of those that do not settle each one.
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

// due are the things that may have happened to a group by a moment:
//   - The session of a member that does not wait for an answer is over; that of a new member, also
//     if it waits. The others rebalance.
//   - An id that was given out was not joined with in time.
//   - A rebalance does not wait any longer for members to join, or to ask for what they are
//     assigned.
//   - The offsets of a topic that was deleted are gone.
//   - A group without members and offsets is cleaned up; if somebody came after that, it was made
//     anew.
func (g *Group) due(now kafka.Instant) []func(*Kafka, *Group) {
	all := append(g.membersDue(now), g.readElse()...)
	offsets := slices.Clone(g.Offsets)
	for _, o := range g.Open {
		offsets = append(offsets, &o.Offset)
	}
	for i, o := range offsets {
		if o.TopicDeleted && !slices.ContainsFunc(offsets[:i],
			func(other *GroupOffset) bool { return other.TopicDeleted && other.Topic == o.Topic }) {
			topic := o.Topic
			all = append(all, func(_ *Kafka, g *Group) { g.forget(topic) })
		}
	}
	if g.idle() {
		all = append(all, func(k *Kafka, g *Group) { k.removeGroup(g) })
	}
	if m := &g.Membership; m.MayBeNew && m.State == Empty {
		all = append(all, func(_ *Kafka, g *Group) { g.beginAnew() })
	}
	return all
}

// membersDue are those of due that are about who is in the group.
func (g *Group) membersDue(now kafka.Instant) []func(*Kafka, *Group) {
	var all []func(*Kafka, *Group)
	m := &g.Membership
	for _, one := range m.Members {
		if one.Until <= now && (one.New || one.Join == nil && one.Sync == nil) {
			id, at := one.ID, one.Until
			all = append(all, func(k *Kafka, g *Group) {
				k.sessionOver(&g.Membership, id, at)
			})
		}
	}
	for _, one := range m.Invited {
		if one.Until <= now {
			id, at := one.ID, one.Until
			all = append(all, func(k *Kafka, g *Group) {
				k.sessionOver(&g.Membership, id, at)
			})
		}
	}
	if m.State == PreparingRebalance && m.JoinUntil <= now {
		all = append(all, func(k *Kafka, g *Group) { k.joinTimePassed(&g.Membership) })
	}
	owes := func(one *GroupMember) bool { return one.OwesSync }
	if (m.State == CompletingRebalance || m.State == Stable) && m.SyncUntil <= now &&
		slices.ContainsFunc(m.Members, owes) {
		all = append(all, func(k *Kafka, g *Group) { k.syncTimePassed(&g.Membership) })
	}
	return all
}

// expired is what may have happened to the offsets of a group whose time is over: each may be gone,
// as what the members read stays.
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

// syncTimePassed is what happens when the time is over to ask for what is assigned: who has not is
// out.
func (k *Kafka) syncTimePassed(m *Membership) {
	for _, one := range append([]*GroupMember{}, m.Members...) {
		if one.OwesSync {
			k.remove(m, one.ID)
		}
	}
	k.rebalance(m, m.SyncUntil)
}

// forget drops the offsets that were committed for a topic before it was deleted.
func (g *Group) forget(topic string) {
	g.Offsets = slices.DeleteFunc(g.Offsets, func(o *GroupOffset) bool {
		return o.Topic == topic && o.TopicDeleted
	})
	g.Open = slices.DeleteFunc(g.Open, func(o *OpenOffset) bool {
		return o.Offset.Topic == topic && o.Offset.TopicDeleted
	})
}

// idle reports whether a group has nothing that would keep it from being cleaned up.
func (g *Group) idle() bool {
	return g.empty() && len(g.Invited) == 0 && len(g.Offsets) == 0 && len(g.Open) == 0
}

// beginAnew forgets what the group was before it was cleaned up.
func (m *Membership) beginAnew() {
	m.MayBeNew, m.Generation, m.ProtocolType, m.Protocol = false, 0, "", nil
	m.Subscribed, m.ReadsAny = nil, false
	m.store()
}
