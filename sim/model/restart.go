package model

import (
	"cmp"
	"math"
	"slices"

	"odradek/core/kafka"
)

// Restart is what a group may have been when the broker began anew, since time had passed that
// nobody saw.
type Restart struct {
	// Read is what the new process read if nothing had happened by itself, Else what it may have read
	// instead.
	Read *Group
	Else []*Group
}

// newLeaders gives every partition a new leader epoch, when the broker has begun anew. If that was
// again, since nobody has heard of the process in between, that one may have led nothing:
// partitions that it was to lead have one new epoch or more as it is, unless it has written there.
func (k *Kafka) newLeaders(again bool) {
	for _, t := range k.Topics {
		for _, p := range t.Partitions {
			p.Log.recallEnds()
			last := p.Log.terms()[len(p.Log.Later)]
			if !again || last.Most < math.MaxInt32 || last.Start < p.Log.End {
				p.Log.newLeader()
			}
		}
	}
}

// restarted takes in that the broker has begun anew, between two moments: fetch sessions are
// forgotten, and producers may be known again. Groups are what was written of them.
func (k *Kafka) restarted(from, until kafka.Instant) {
	for _, t := range k.Topics {
		for _, p := range t.Partitions {
			if p.Log.StartAtRestart = 0; p.Log.StartTold < p.Log.Start {
				p.Log.StartAtRestart = p.Log.Start
			}
			for _, producer := range p.Log.Producers {
				known := *producer
				known.Forgotten = false
				p.Log.know(known)
			}
		}
	}
	k.Sessions, k.SessionsLost = nil, false
	for _, g := range k.Groups {
		var read distinct[Group]
		for _, one := range k.became(g, until) {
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

// became is who may have been in a group by a moment: those that are known, and what may have
// become of them by itself, one thing after the other as its time came. Only members are looked at.
func (k *Kafka) became(g *Group, until kafka.Instant) []*Group {
	var groups distinct[Group]
	groups.add(g.membersOnly())
	if g.restartMatters() {
		for _, other := range g.Restart.Else {
			groups.add(copyOf(other))
		}
	}
	for i := 0; i < len(groups.all) && len(groups.all) < statesMax; i++ {
		one := groups.all[i]
		for _, happens := range append(one.firstDue(until), k.firstSilent(one, until)...) {
			next := copyOf(one)
			happens(copyOf(k), next)
			groups.add(next)
		}
	}
	return groups.all
}

// firstDue is the first of the things that are due in a group of the classic protocol. In which
// order its members are lost makes no difference to what is written.
func (g *Group) firstDue(until kafka.Instant) []func(*Kafka, *Group) {
	due := g.membersDue(until)
	return due[:min(1, len(due))]
}

// firstSilent is what may have become of the member of a consumer group that was silent first.
func (k *Kafka) firstSilent(g *Group, until kafka.Instant) []func(*Kafka, *Group) {
	if g.Consumers == nil || len(g.Consumers.Members) == 0 {
		return nil
	}
	first := slices.MinFunc(g.Consumers.Members,
		func(a, b *Consumer) int { return cmp.Compare(a.Until, b.Until) })
	return g.Consumers.silent(first, until)
}

// membersOnly is a copy of a group that knows only who is in it.
func (g *Group) membersOnly() *Group {
	return &Group{Name: g.Name, Membership: copyOf(g.Membership), Consumers: copyOf(g.Consumers)}
}

// setMembers lets those be in a group who are in another one. Ids that were given out since stay.
func (g *Group) setMembers(other *Group) {
	invited, mayBeNew := g.Invited, g.MayBeNew
	g.Membership, g.Consumers = copyOf(other.Membership), copyOf(other.Consumers)
	g.Invited, g.MayBeNew = invited, mayBeNew || other.MayBeNew
}

// restartMatters reports whether nothing has happened to a group since the broker began anew that
// would tell what it was then: an id that was given out does not.
func (g *Group) restartMatters() bool {
	if g.Restart == nil {
		return false
	}
	now := g.membersOnly()
	now.Invited, now.MayBeNew = g.Restart.Read.Invited, g.Restart.Read.MayBeNew
	return digestOf(now) == digestOf(g.Restart.Read)
}

// readElse are the other things that a group may have been since the broker began anew.
func (g *Group) readElse() []func(*Kafka, *Group) {
	if !g.restartMatters() {
		return nil
	}
	var all []func(*Kafka, *Group)
	for i := range g.Restart.Else {
		all = append(all, func(_ *Kafka, g *Group) {
			g.setMembers(g.Restart.Else[i])
			g.Restart = nil
		})
	}
	return all
}
