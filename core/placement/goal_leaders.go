package placement

import (
	"cmp"
	"slices"
)

// The positions in a partition's replicas that decide leadership.
const (
	leaderSeat = 0
	// heirSeat has the replica that leads if the preferred leader fails.
	heirSeat = 1
)

// orderReplicas evens out all preferred leaders, then those of each topic, and then the heirs of
// each leader. It copies no data.
func (p *planner) orderReplicas() {
	if p.Scope < Balance && p.steps == 0 {
		return
	}
	topics := p.rankTopics()
	l := newLeveler(p)
	for _, t := range topics {
		t.countLeaders()
		// This ignores the totals, and leaves little for the slower search that keeps them.
		if len(t.partitions) > 1 && t.hasMoves() {
			largestFirst := slices.Clone(t.partitions)
			slices.Reverse(largestFirst)
			l.level(largestFirst, leaderSeat)
		}
	}
	l.level(slices.Collect(p.largestFirst()), leaderSeat)
	levelTopics := func() { l.levelTopics(topics) }
	p.repeat(levelTopics)
	// Each can enable a step for the other.
	for again := true; again; {
		again = l.levelHeirs() && p.repeat(levelTopics)
	}
}

// rankTopics sets the topics' weights, and returns the heaviest first.
func (p *planner) rankTopics() []*topic {
	topics := slices.Clone(p.topics)
	slices.SortFunc(topics, func(a, b *topic) int {
		if a.bytes != b.bytes {
			return cmp.Compare(b.bytes, a.bytes)
		}
		return b.ranks[0] - a.ranks[0]
	})
	for i, t := range topics {
		t.weight = len(topics) - i
	}
	return topics
}

func (t *topic) countLeaders() {
	if t.counts == nil {
		return
	}
	t.leaders = make([]int32, len(t.counts))
	for _, part := range t.partitions {
		if len(part.now) > 0 {
			t.leaders[part.now[leaderSeat].index]++
		}
	}
}

// leaderGap returns how many more of the topic's partitions one broker leads than another. If it is
// positive, a handover leaves the topic at least as even.
func (t *topic) leaderGap(from, to int) int {
	if t.leaders != nil {
		return int(t.leaders[from] - t.leaders[to])
	}
	gap := 0
	for _, part := range t.partitions {
		if len(part.now) > 0 {
			leader := part.now[leaderSeat].index
			gap += oneIf(leader == from) - oneIf(leader == to)
		}
	}
	return gap
}

// promote gives a seat to the replica at a later position.
func (part *partition) promote(seat, at int) {
	if leaders := part.topic.leaders; leaders != nil && seat == leaderSeat {
		leaders[part.now[seat].index]--
		leaders[part.now[at].index]++
	}
	part.swap(seat, at)
}

// mayReorder reports whether the replica at a position may change places with another such replica.
// A Closed broker neither gains nor loses leadership, so a restart does not reorder its partitions.
func (p *planner) mayReorder(part *partition, at int) bool {
	b := part.now[at].broker
	if b.Role != Open || part.isLost(b) || (part.restricted && part.Freedom != Movable) {
		return false
	}
	if part.reason == "" {
		return p.Scope == Balance
	}
	// A move between directories keeps the order.
	return part.arrivals > 0
}
