package placement

import "slices"

// The positions in a partition's replicas that decide leadership.
const (
	leaderSeat = 0
	// heirSeat has the replica that leads if the preferred leader fails.
	heirSeat = 1
)

// orderReplicas evens out the preferred leaders, and then the heirs of each one. It copies no data.
func (p *planner) orderReplicas() {
	if p.Scope < Balance && p.steps == 0 {
		return
	}
	l := newLeveler(p)
	// The totals alone could leave a new broker to lead only idle topics.
	for _, t := range p.topics {
		if len(t.partitions) >= len(p.open) && t.hasMoves() {
			l.level(t.partitions, leaderSeat)
		}
	}
	l.level(slices.Collect(p.largestFirst()), leaderSeat)
	p.repeat(func() {
		for _, list := range p.byLeader() {
			l.level(list, heirSeat)
		}
		p.reverseCycles()
	})
}

// byLeader returns the partitions that each broker leads, if they have an heir.
func (p *planner) byLeader() [][]*partition {
	led := make([][]*partition, len(p.brokers))
	for part := range p.largestFirst() {
		if len(part.now) > heirSeat {
			leader := part.now[leaderSeat].index
			led[leader] = append(led[leader], part)
		}
	}
	return led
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
	return slices.ContainsFunc(part.now, func(r replica) bool { return !part.wasOn(r.broker) })
}

// succession is the graph of leaders and their heirs.
type succession struct {
	// counts and swappable are indexed by the leader, and then by the heir.
	counts    [][]int
	swappable [][][]*partition
	// acyclic marks the brokers from which no cycle can be reached.
	acyclic []bool
}

// reverseCycles exchanges leaders with their heirs along cycles of brokers, which keeps the leader
// counts. If each broker's partitions all fail over to the next one, it sends half to the previous
// one instead. With two replicas, that is the only way to vary the heirs.
func (p *planner) reverseCycles() {
	s := p.newSuccession()
	for start := range p.brokers {
		for !s.acyclic[start] {
			cycle := s.findCycle([]int{start})
			for i, leader := range cycle {
				s.reverse(leader, cycle[(i+1)%len(cycle)])
				p.steps++
			}
		}
	}
}

func (p *planner) newSuccession() *succession {
	count := len(p.brokers)
	s := &succession{acyclic: make([]bool, count)}
	for range count {
		s.counts = append(s.counts, make([]int, count))
		s.swappable = append(s.swappable, make([][]*partition, count))
	}
	for part := range p.largestFirst() {
		if len(part.now) <= heirSeat {
			continue
		}
		leader, heir := part.now[leaderSeat].index, part.now[heirSeat].index
		s.counts[leader][heir]++
		if p.mayReorder(part, leaderSeat) && p.mayReorder(part, heirSeat) {
			s.swappable[leader][heir] = append(s.swappable[leader][heir], part)
		}
	}
	return s
}

// findCycle extends a path by lopsided pairs of brokers. It returns the first cycle, or nil.
func (s *succession) findCycle(path []int) []int {
	leader := path[len(path)-1]
	for heir, count := range s.counts[leader] {
		if s.acyclic[heir] || len(s.swappable[leader][heir]) == 0 {
			continue
		}
		if opposite := s.counts[heir][leader]; count <= opposite+opposite/4+2 {
			continue
		}
		if at := slices.Index(path, heir); at >= 0 {
			return path[at:]
		}
		if cycle := s.findCycle(append(path, heir)); cycle != nil {
			return cycle
		}
	}
	s.acyclic[leader] = true
	return nil
}

// reverse makes an heir the leader. It skips every other partition, to draw on all topics alike.
func (s *succession) reverse(leader, heir int) {
	list := s.swappable[leader][heir]
	list[0].swap(leaderSeat, heirSeat)
	s.swappable[leader][heir] = list[min(2, len(list)):]
	s.counts[leader][heir]--
	s.counts[heir][leader]++
}
