package placement

import "slices"

// succession is the graph of leaders and their heirs.
type succession struct {
	*planner
	// counts is indexed by the leader, and then by the heir.
	counts [][]int
	// led has each leader's partitions, if they have an heir.
	led [][]*partition
	// changed marks the leaders whose entries are outdated.
	changed []bool
	// pairs has those in which the two may change places, and swappable those that the current
	// search has yet to try.
	pairs, swappable [][]pairing
	// mixesTopics is set if the search is not limited to one topic.
	mixesTopics bool
	// byTopic and path are buffers. The index of byTopic is the weight.
	byTopic [][]pairing
	path    []int
}

// pairing is a partition with its leader, heir and topic's weight, so a search need not load it.
type pairing struct {
	*partition
	leader, heir, weight int
}

// levelHeirs evens out the heirs of each leader, and reports whether that changed any leader.
func (l *leveler) levelHeirs() bool {
	s := l.newSuccession()
	return l.repeat(func() {
		for leader, list := range s.led {
			if s.changed[leader] {
				s.led[leader] = slices.DeleteFunc(list, func(part *partition) bool {
					return part.now[leaderSeat].index != leader
				})
				l.level(s.led[leader], heirSeat)
				s.recount(leader)
			}
		}
		clear(s.changed)
		s.reverseCycles()
	})
}

func (p *planner) newSuccession() *succession {
	count := len(p.brokers)
	s := &succession{planner: p, led: make([][]*partition, count),
		changed: slices.Repeat([]bool{true}, count), path: make([]int, 0, count),
		pairs: make([][]pairing, count), swappable: make([][]pairing, count),
		byTopic: make([][]pairing, len(p.topics)+1)}
	for range count {
		s.counts = append(s.counts, make([]int, count))
	}
	for part := range p.largestFirst() {
		if len(part.now) > heirSeat {
			leader := part.now[leaderSeat].index
			s.led[leader] = append(s.led[leader], part)
		}
	}
	return s
}

func (s *succession) recount(leader int) {
	clear(s.counts[leader])
	s.pairs[leader] = s.pairs[leader][:0]
	for _, part := range s.led[leader] {
		heir := part.now[heirSeat].index
		s.counts[leader][heir]++
		if s.mayReorder(part, leaderSeat) && s.mayReorder(part, heirSeat) {
			s.pairs[leader] = append(s.pairs[leader], pairing{part, leader, heir, part.topic.weight})
		}
	}
}

// reverseCycles exchanges leaders with their heirs along cycles of brokers, which keeps the leader
// counts. If each broker's partitions all fail over to the next one, it sends half to the previous
// one instead. With two replicas, that is the only way to vary the heirs.
func (s *succession) reverseCycles() {
	for _, pairs := range s.pairs {
		for _, pair := range pairs {
			if s.isLopsided(pair) {
				s.byTopic[pair.weight] = append(s.byTopic[pair.weight], pair)
			}
		}
	}
	s.mixesTopics = false
	for _, pairs := range slices.Backward(s.byTopic) {
		if len(pairs) > 2 {
			s.reverseAmong(pairs)
		}
	}
	s.mixesTopics = true
	s.reverseAmong(s.byTopic...)
	for i := range s.byTopic {
		s.byTopic[i] = s.byTopic[i][:0]
	}
}

func (s *succession) reverseAmong(lists ...[]pairing) {
	for _, pairs := range lists {
		for _, pair := range pairs {
			s.swappable[pair.leader] = append(s.swappable[pair.leader], pair)
		}
	}
	for start := range s.swappable {
		for len(s.swappable[start]) > 0 {
			for _, leader := range s.findCycle(append(s.path, start)) {
				s.reverse(leader)
			}
		}
	}
}

func (s *succession) isLopsided(pair pairing) bool {
	opposite := s.counts[pair.heir][pair.leader]
	return s.counts[pair.leader][pair.heir] > opposite+opposite/4+2
}

// mayReverse is true within one topic, where a cycle keeps the leader counts. The search across
// topics follows, and skips a partition that is already reversed or whose topic would suffer.
func (s *succession) mayReverse(pair pairing) bool {
	if !s.mixesTopics {
		return true
	}
	isReversed := pair.now[leaderSeat].index != pair.leader
	return !isReversed && pair.topic.leaderGap(pair.leader, pair.heir) > 0
}

// findCycle extends a path by each leader's last partition, and drops those that lead to no cycle.
// It returns the first cycle, or nil.
func (s *succession) findCycle(path []int) []int {
	leader := path[len(path)-1]
	for ; len(s.swappable[leader]) > 0; s.pop(leader) {
		pair := s.swappable[leader][len(s.swappable[leader])-1]
		if len(s.swappable[pair.heir]) == 0 || !s.isLopsided(pair) || !s.mayReverse(pair) {
			continue
		}
		if at := slices.Index(path, pair.heir); at >= 0 {
			return path[at:]
		}
		if cycle := s.findCycle(append(path, pair.heir)); cycle != nil {
			return cycle
		}
	}
	return nil
}

func (s *succession) pop(leader int) pairing {
	list := s.swappable[leader]
	s.swappable[leader] = list[:len(list)-1]
	return list[len(list)-1]
}

// reverse makes an heir the leader. It skips every other partition, to draw on all topics alike.
func (s *succession) reverse(leader int) {
	pair := s.pop(leader)
	if len(s.swappable[leader]) > 0 {
		s.pop(leader)
	}
	pair.promote(leaderSeat, heirSeat)
	s.led[pair.heir] = append(s.led[pair.heir], pair.partition)
	s.counts[leader][pair.heir]--
	s.counts[pair.heir][leader]++
	s.changed[leader] = true
	s.steps++
}
