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
	var admitted []*peer
	for i, m := range members {
		// Unreadable metadata has no version, so its member is rejected like one of release 0.3. That
		// release exits if its assignment lacks its layout.
		s, _ := DecodeSubscription(m.Metadata)
		p := &peer{Subscription: s, running: s.Continues != "" && s.Continues == m.MemberID,
			assignment: Assignment{Nonce: s.Nonce, Address: s.Address}}
		all[i] = p
		if s.Version != nil {
			p.assignment.Layout = s.Layout.echo()
			admitted = append(admitted, p)
		}
	}
	if len(admitted) > 0 {
		g := newGroup(admitted, l.LagMax)
		g.assign(l.Standbys)
		g.reportVersions()
	}
	encoded := make([][]byte, len(all))
	for i, p := range all {
		p.assignment.Rejected = len(admitted) < len(all)
		encoded[i] = p.assignment.Encode(p.Version.Inputs(p.assignment.Active...))
	}
	return encoded, nil
}

// peer is a member as the leader sees it.
type peer struct {
	Subscription
	running    bool  // it runs its active tasks during the rebalance
	local      []int // by task of the group: the member's own index, or none
	assignment Assignment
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
	slices.SortStableFunc(ranked, func(a, b *peer) int { return a.Version.compare(b.Version) })
	g := &group{peers: peers, reference: ranked[0].Version,
		holders: map[gateway.TopicPartition][]*peer{}}
	uses, matches := map[string]int{}, make([][]int, len(ranked))
	counts := make([]int32, len(g.reference.Subtopologies))
	for i, p := range ranked {
		matches[i] = p.Version.match(g.reference, uses)
		for own, sub := range matches[i] {
			if sub != none {
				counts[sub] = max(counts[sub], p.Version.Subtopologies[own].Tasks)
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
	for own, s := range p.Version.Subtopologies {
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
			for _, partition := range p.Version.footprint(r.Task) {
				g.holders[partition] = append(g.holders[partition], p)
			}
		}
	}
}

// heldByOther reports whether another member runs a task that overlaps a member's own task.
func (g *group) heldByOther(p *peer, own int) bool {
	return slices.ContainsFunc(p.Version.footprint(own), func(partition gateway.TopicPartition) bool {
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
func (g *group) reportVersions() {
	superseded := func(p *peer) bool {
		return !p.Version.Current || p.Version.Revision < g.reference.Revision
	}
	allCurrent := !slices.ContainsFunc(g.peers, superseded)
	ordered := !slices.ContainsFunc(g.peers, func(p *peer) bool { return !p.Ordered })
	for _, p := range g.peers {
		a := &p.assignment
		a.Digest = p.Version.Digest()
		a.AnyCurrent = g.reference.Current
		a.AllCurrent = allCurrent
		a.Ordered = ordered
	}
}
