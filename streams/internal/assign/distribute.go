package assign

import (
	"fmt"
	"slices"

	"odradek/client/gateway"
)

// Leader computes a group's assignments. The topology of the member that runs it plays no role.
type Leader struct {
	Standbys int
	LagMax   int64
}

// Distribute returns the encoded assignment of each member. It is a gateway.MemberConfig.Assign.
func (l Leader) Distribute(members []gateway.MemberMetadata) ([][]byte, error) {
	all := make([]*peer, len(members))
	for i, m := range members {
		// Unreadable metadata has no layout, so its member gets no tasks.
		s, _ := DecodeSubscription(m.Metadata)
		all[i] = &peer{Subscription: s, version: s.Version,
			running:    s.Continues != "" && s.Continues == m.MemberID,
			assignment: Assignment{Layout: s.Layout, Nonce: s.Nonce, Address: s.Address}}
	}
	if admitted := admit(all); len(admitted) > 0 {
		g := newGroup(admitted, l.LagMax)
		g.assign(l.Standbys)
		g.reportVersions(all)
	}
	encoded := make([][]byte, len(all))
	for i, p := range all {
		encoded[i] = p.assignment.Encode(p.version.Inputs(p.assignment.Active...))
	}
	return encoded, nil
}

// peer is a member as the leader sees it.
type peer struct {
	Subscription
	version    *Version // for a legacy member, that of another member with the same layout
	running    bool     // it runs its active tasks during the rebalance
	local      []int    // by task of the group: the member's own index, or none
	assignment Assignment
}

// admit returns the members whose topology is known, and defers the others. It defers all members
// if only legacy members have run so far and no other member has their topology. The new members
// then stop without affecting the running ones.
func admit(all []*peer) (admitted []*peer) {
	described := slices.DeleteFunc(slices.Clone(all), func(p *peer) bool { return p.Version == nil })
	// A legacy member is taken to be as old as the oldest version that it could be.
	slices.SortStableFunc(described, func(a, b *peer) int { return b.Version.compare(a.Version) })
	established := slices.ContainsFunc(described, func(p *peer) bool { return p.Incumbent })
	for _, p := range all {
		sameLayout := func(other *peer) bool { return other.Layout == p.Layout }
		sameTopology := func(other *peer) bool { return other.Layout.Topology == p.Layout.Topology }
		if p.Version != nil {
			admitted = append(admitted, p)
		} else if i := slices.IndexFunc(described, sameLayout); i >= 0 {
			p.version, admitted = described[i].Version, append(admitted, p)
		} else if i := slices.IndexFunc(described, sameTopology); i >= 0 {
			p.assignment.Deferred, p.assignment.Layout = true, described[i].Layout
		} else if len(described) == 0 || p.Incumbent && !established {
			for _, other := range all {
				other.assignment.Deferred, other.assignment.Layout = true, p.Layout
			}
			return nil
		} else {
			p.assignment.Deferred, p.assignment.Layout = true, described[0].Layout
		}
	}
	return admitted
}

// group relates the members' task lists to a common one. That list has the subtopologies of the
// reference, each with the highest task count that a member knows.
type group struct {
	peers     []*peer
	reference *Version
	tasks     []Task
	first     []int // by subtopology: the index of its first task
	// holders lists the running members that use each source and changelog partition.
	holders map[gateway.TopicPartition][]*peer
}

func newGroup(peers []*peer, lagMax int64) *group {
	ranked := slices.Clone(peers)
	slices.SortStableFunc(ranked, func(a, b *peer) int { return a.version.compare(b.version) })
	g := &group{peers: peers, reference: ranked[0].version,
		holders: map[gateway.TopicPartition][]*peer{}}
	uses, matches := map[string]int{}, make([][]int, len(ranked))
	counts := make([]int32, len(g.reference.Subtopologies))
	for i, p := range ranked {
		matches[i] = p.version.match(g.reference, uses)
		for own, sub := range matches[i] {
			if sub != none {
				counts[sub] = max(counts[sub], p.version.Subtopologies[own].Tasks)
			}
		}
	}
	for sub, s := range g.reference.Subtopologies {
		g.first = append(g.first, len(g.tasks))
		for range counts[sub] {
			g.tasks = append(g.tasks, Task{Subtopology: sub, Stateful: s.Stateful, LagMax: lagMax})
		}
	}
	for i, p := range ranked {
		g.relate(p, matches[i])
	}
	return g
}

// relate determines a member's indexes of the group's tasks, the tasks that it may not receive, and
// the partitions that it holds.
func (g *group) relate(p *peer, matches []int) {
	p.local = slices.Repeat([]int{none}, len(g.tasks))
	p.barred = slices.Repeat([]bool{true}, len(g.tasks))
	index := 0
	for own, s := range p.version.Subtopologies {
		for partition := range int(s.Tasks) {
			if sub := matches[own]; sub != none {
				t, latest := g.first[sub]+partition, g.reference.Subtopologies[sub]
				p.local[t], p.barred[t] = index, latest.Outdated || s.Hash != latest.Hash
			}
			index++
		}
	}
	for _, r := range p.Replicas {
		if r.Active && p.running {
			for _, partition := range p.version.footprint(r.Task) {
				g.holders[partition] = append(g.holders[partition], p)
			}
		}
	}
}

// heldByOther reports whether another member runs a task that overlaps a member's own task.
func (g *group) heldByOther(p *peer, own int) bool {
	return slices.ContainsFunc(p.version.footprint(own), func(partition gateway.TopicPartition) bool {
		return slices.ContainsFunc(g.holders[partition], func(holder *peer) bool { return holder != p })
	})
}

// assign fills in the members' shares, and what they need to know about the other shares.
func (g *group) assign(standbys int) {
	members := make([]Member, len(g.peers))
	for i, p := range g.peers {
		members[i] = Member{Process: p.Process, barred: p.barred}
		for _, r := range p.Replicas {
			if t := slices.Index(p.local, r.Task); t >= 0 && r.Task != none {
				// A member that dropped out of the group still reports the tasks that it had.
				r.Active, r.Task = r.Active && (p.running || !g.heldByOther(p, r.Task)), t
				members[i].Replicas = append(members[i].Replicas, r)
			}
		}
	}
	shares := Assign(g.tasks, members, standbys)
	unassigned, moving := g.unassigned(shares), false
	for i, p := range g.peers {
		// A task that is still held becomes a warm-up replica, so its destination keeps its state
		// current and is the preferred owner in the next rebalance.
		share := &shares[i]
		share.Active = slices.DeleteFunc(share.Active, func(t int) bool {
			held := g.heldByOther(p, p.local[t])
			if held {
				share.Warmup, moving = append(share.Warmup, t), true
			}
			return held
		})
	}
	for i, p := range g.peers {
		a := &p.assignment
		a.Share = Share{p.own(shares[i].Active), p.own(shares[i].Standby), p.own(shares[i].Warmup)}
		a.Unassigned, a.Moving = unassigned, moving
		for j, owner := range g.peers {
			if owner.Address != "" {
				a.Owners = append(a.Owners, Owner{owner.Address, p.own(shares[j].Active)})
			}
		}
	}
}

// own translates tasks of the group to the member's sorted indexes, without those that it lacks.
func (p *peer) own(tasks []int) (indexes []int) {
	for _, t := range tasks {
		if p.local[t] != none {
			indexes = append(indexes, p.local[t])
		}
	}
	slices.Sort(indexes)
	return indexes
}

// unassigned names the tasks that are active in no share. Since task IDs differ between versions,
// each name includes an input.
func (g *group) unassigned(shares []Share) (names []string) {
	for t, task := range g.tasks {
		if slices.ContainsFunc(shares, func(s Share) bool { return slices.Contains(s.Active, t) }) {
			continue
		}
		name := fmt.Sprintf("%d_%d", task.Subtopology, t-g.first[task.Subtopology])
		if inputs := g.reference.Subtopologies[task.Subtopology].Inputs; len(inputs) > 0 {
			name += " (" + inputs[0].Topic + ")"
		}
		names = append(names, name)
	}
	return names
}

// reportVersions tells the members whether the group runs the latest revision. A member that has
// not read that revision yet does not count as current.
func (g *group) reportVersions(all []*peer) {
	superseded := func(p *peer) bool {
		return p.Version == nil || !p.Version.Current || p.Version.Revision < g.reference.Revision
	}
	allCurrent := !slices.ContainsFunc(all, superseded)
	legacy := slices.ContainsFunc(all, func(p *peer) bool { return p.Version == nil })
	ordered := !slices.ContainsFunc(all, func(p *peer) bool { return !p.Ordered })
	for _, p := range all {
		if a := &p.assignment; p.Version != nil {
			a.Digest, a.AnyCurrent, a.AllCurrent = p.Version.Digest(), g.reference.Current, allCurrent
			a.Legacy = legacy
			a.Ordered = ordered
		}
	}
}
