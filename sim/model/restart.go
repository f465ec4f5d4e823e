package model

import (
	"cmp"
	"math"
	"slices"

	"odradek/core/kafka"
)

// Restart holds the possible states of a group after a broker restart, given that timeouts may have
// fired unobserved before it.
type Restart struct {
	// Read is the state that the new process loaded if no timeout had fired. Else holds the
	// alternatives.
	Read *Group
	Else []*Group
}

// newLeaders gives every partition a new leader epoch after a restart. again means that the client
// received no response from the previous process, which may never have become the leader. In that
// case the epoch need not have risen again, so the log's last term (the offsets of one leader
// epoch) is reused if it is still empty and its epoch has no upper bound.
func (k *Kafka) newLeaders(again bool) {
	for _, t := range k.Topics {
		for _, p := range t.Partitions {
			p.Log.requeueMarkers()
			p.Log.IsEpochUnconfirmed = true
			last := p.Log.terms()[len(p.Log.Later)]
			if !again || last.Most < math.MaxInt32 || last.Start < p.Log.End {
				p.Log.newLeader()
			}
		}
	}
}

// restarted applies a broker restart that happened between from and until. Fetch sessions are lost,
// expired producers may return, and groups revert to their persisted state.
func (k *Kafka) restarted(from, until kafka.Instant) {
	for _, t := range k.Topics {
		for _, p := range t.Partitions {
			if p.Log.StartAtRestart = 0; p.Log.StartReported < p.Log.Start {
				p.Log.StartAtRestart = p.Log.Start
			}
			for _, producer := range p.Log.Producers {
				known := *producer
				known.Expired = false
				p.Log.putProducer(known)
			}
		}
	}
	k.Sessions, k.SessionsLost = nil, false
	for _, g := range k.Groups {
		var read distinct[Group]
		for _, one := range k.possibleMemberships(g, until) {
			one.Membership.restarted(from)
			if one.Consumers != nil {
				one.Consumers.restarted(k, g.Name, from)
			}
			read.add(one)
		}
		g.Membership, g.Consumers = copyOf(read.all[0].Membership), copyOf(read.all[0].Consumers)
		g.Restart = nil
		if len(read.all) > 1 {
			g.Restart = &Restart{Read: read.all[0], Else: read.all[1:]}
		}
	}
}

// possibleMemberships returns a group's known memberships and those that timeouts, applied in
// order, may have produced by until.
func (k *Kafka) possibleMemberships(g *Group, until kafka.Instant) []*Group {
	var groups distinct[Group]
	groups.add(g.membersOnly())
	if g.restartMatters() {
		for _, other := range g.Restart.Else {
			groups.add(copyOf(other))
		}
	}
	for i := 0; i < len(groups.all) && len(groups.all) < statesMax; i++ {
		one := groups.all[i]
		for _, happens := range append(one.firstDue(until), k.firstExpirations(one, until)...) {
			next := copyOf(one)
			happens(copyOf(k), next)
			groups.add(next)
		}
	}
	return groups.all
}

// firstDue returns the first due membership event of a classic group. The order in which members
// expire does not affect the persisted state.
func (g *Group) firstDue(until kafka.Instant) []func(*Kafka, *Group) {
	due := g.membersDue(until)
	return due[:min(1, len(due))]
}

// firstExpirations returns the ways in which the consumer with the earliest session deadline may
// have timed out.
func (k *Kafka) firstExpirations(g *Group, until kafka.Instant) []func(*Kafka, *Group) {
	if g.Consumers == nil || len(g.Consumers.Members) == 0 {
		return nil
	}
	first := slices.MinFunc(g.Consumers.Members,
		func(a, b *Consumer) int { return cmp.Compare(a.Until, b.Until) })
	return g.Consumers.expirations(first, until)
}

// membersOnly returns a copy of a group with only its name and membership.
func (g *Group) membersOnly() *Group {
	return &Group{Name: g.Name, Membership: copyOf(g.Membership), Consumers: copyOf(g.Consumers)}
}

// setMembers copies the membership of other, but keeps g's pending member IDs.
func (g *Group) setMembers(other *Group) {
	invited, mayBeNew := g.Invited, g.MayBeNew
	g.Membership, g.Consumers = copyOf(other.Membership), copyOf(other.Consumers)
	g.Invited, g.MayBeNew = invited, mayBeNew || other.MayBeNew
}

// restartMatters reports whether the alternatives in g.Restart are still possible. They remain
// possible until the group's membership changes. Changes to pending member IDs do not count.
func (g *Group) restartMatters() bool {
	if g.Restart == nil {
		return false
	}
	now := g.membersOnly()
	now.Invited, now.MayBeNew = g.Restart.Read.Invited, g.Restart.Read.MayBeNew
	return digestOf(now) == digestOf(g.Restart.Read)
}

// restartAlternatives returns events that switch the group to each of its other possible states
// after the restart.
func (g *Group) restartAlternatives() []func(*Kafka, *Group) {
	if !g.restartMatters() {
		return nil
	}
	var all []func(*Kafka, *Group)
	for i := range g.Restart.Else {
		all = append(all, func(_ *Kafka, group *Group) {
			group.setMembers(group.Restart.Else[i])
			group.Restart = nil
		})
	}
	return all
}
