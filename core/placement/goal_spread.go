package placement

import (
	"math"
	"slices"
)

// spreader evens out one topic at a time. A topic is even when no replica can move to a broker that
// has at least two fewer of its replicas. That fixes how many replicas move, and the spreader
// chooses their sizes so that they also even out the bytes.
type spreader struct {
	*planner
	topic     *topic
	meanBytes int64
	// freeOnly restricts a pass to steps that redirect or cancel moves.
	freeOnly bool
	// given counts the replicas that have moved.
	given uint64
	// least has, for each rack, the lowest count among the brokers that its replicas can reach.
	least []int32
	// The remaining fields have an entry for each broker.
	counts []int32
	// offers has the partitions that a broker may give up in this pass.
	offers [][]*partition
	// barredRacks has the racks to which none of those can go.
	barredRacks [][]bool
	// rejected marks the brokers that can take nothing from the current donor.
	rejected []bool
	// owed is how far the replicas that a broker has received fall short of their topics' means.
	owed []int64
}

func (p *planner) spreadTopics() {
	count := len(p.brokers)
	s := spreader{planner: p, counts: make([]int32, count), offers: make([][]*partition, count),
		rejected: make([]bool, count), owed: make([]int64, count), least: make([]int32, p.racks.count)}
	for range count {
		s.barredRacks = append(s.barredRacks, make([]bool, p.racks.count))
	}
	for _, t := range slices.Backward(p.topics) {
		if len(t.partitions) == 1 {
			continue
		}
		s.topic = t
		s.meanBytes = t.bytes / int64(len(t.partitions))
		if t.hasMoves() {
			s.freeOnly = true
			p.repeat(s.pass)
		}
		if p.Scope == Balance {
			s.freeOnly = false
			p.repeat(s.pass)
		}
	}
}

// pass lets the broker with the most replicas give one up, until none can.
func (s *spreader) pass() {
	copy(s.counts, s.countsOf(s.topic))
	donors := s.collectOffers()
	for len(donors) > 0 {
		most := 0
		for i, b := range donors {
			if s.hasLess(donors[most], b) {
				most = i
			}
		}
		if !s.donate(donors[most]) {
			s.offers[donors[most].index] = s.offers[donors[most].index][:0]
			donors = slices.Delete(donors, most, most+1)
		}
	}
}

// collectOffers returns the brokers that have too many replicas, and sets their offers.
func (s *spreader) collectOffers() []*broker {
	s.findLeast()
	var donors []*broker
	for _, part := range s.topic.partitions {
		if part.reason == "" && (s.freeOnly || (part.restricted && part.Freedom != Movable)) {
			continue
		}
		for _, r := range part.now {
			if r.Role != Open || s.counts[r.index]-2 < s.least[r.rack] {
				continue
			}
			if len(s.offers[r.index]) == 0 {
				donors = append(donors, r.broker)
				clear(s.barredRacks[r.index])
			}
			s.offers[r.index] = append(s.offers[r.index], part)
		}
	}
	return donors
}

func (s *spreader) findLeast() {
	for rack := range s.least {
		s.least[rack] = math.MaxInt32
	}
	for _, b := range s.open {
		s.least[b.rack] = min(s.least[b.rack], s.counts[b.index])
	}
	if s.topic.crossesRacks {
		least := slices.Min(s.least)
		for rack := range s.least {
			s.least[rack] = least
		}
	}
}

func (s *spreader) hasLess(a, b *broker) bool {
	if s.counts[a.index] != s.counts[b.index] {
		return s.counts[a.index] < s.counts[b.index]
	}
	return s.compareLoad(s.meanBytes, a, b) < 0
}

// donate moves a replica to the broker with the fewest that can take one, if there is any.
func (s *spreader) donate(from *broker) bool {
	offers := s.offers[from.index]
	if len(offers) == 0 || s.counts[from.index]-2 < s.least[from.rack] {
		return false
	}
	clear(s.rejected)
	for to := s.recipient(from); to != nil; to = s.recipient(from) {
		if s.give(from, to) {
			return true
		}
		s.rejected[to.index] = true
		mayEnter := func(part *partition) bool {
			return part.keepsRacks(from, to) && (!s.freeOnly || part.mayRedirect(from, to.rack))
		}
		s.barredRacks[from.index][to.rack] = !slices.ContainsFunc(offers, mayEnter)
	}
	return false
}

// mayRedirect reports whether some step from a broker into a rack copies nothing more.
func (part *partition) mayRedirect(from *broker, rack int) bool {
	return !part.wasOn(from) || slices.ContainsFunc(part.before, func(r replica) bool {
		return r.rack == rack && r.Role == Open && r.accepts(part)
	})
}

func (s *spreader) recipient(from *broker) *broker {
	countMax := s.counts[from.index] - 2
	barred := s.barredRacks[from.index]
	smallest := s.offers[from.index][0].bytes
	var best *broker
	for _, b := range s.open {
		if s.counts[b.index] > countMax || barred[b.rack] || s.rejected[b.index] {
			continue
		}
		if b.rack != from.rack && !s.topic.crossesRacks {
			continue
		}
		if b.headroom[low] >= smallest && (best == nil || s.hasLess(b, best)) {
			best = b
			countMax = s.counts[b.index]
		}
	}
	return best
}

// give moves one replica if it can. A broker that lacks bytes receives replicas of nearly the
// topic's mean size, and any other the smallest.
func (s *spreader) give(from, to *broker) bool {
	owed := s.owed[to.index] + percentOf(s.meanBytes, s.sharePercent)
	wanted := min(owed, s.band.deficit(to), s.band.slack(from, to))
	offers := s.offers[from.index]
	at := nearest(offers, s.startOfSearch(offers, wanted), func(part *partition) bool {
		return (!s.freeOnly || part.copies(from, to) <= 0) && s.canBalance(part, from, to)
	})
	if at < 0 {
		return false
	}
	part := offers[at]
	s.move(part, from, to, ForSpread)
	s.offers[from.index] = slices.Delete(offers, at, at+1)
	s.counts[from.index]--
	s.counts[to.index]++
	s.given++
	s.owed[to.index] = owed - part.bytes
	return true
}

// startOfSearch returns the largest offer of at most the wanted size, or else the smallest. It
// varies its choice among equal sizes, so that a new broker shares partitions with many others.
func (s *spreader) startOfSearch(offers []*partition, wanted int64) int {
	end := firstOfSize(offers, max(wanted, offers[0].bytes)+1)
	first := firstOfSize(offers, offers[end-1].bytes)
	return end - 1 - int(scramble(s.given)%uint64(end-first))
}

// nearest returns the index of a suitable partition near start, preferably before it, or -1. Its
// strides grow, because unsuitable partitions accumulate where earlier searches began.
func nearest(list []*partition, start int, suits func(*partition) bool) int {
	for at := start; at >= 0; at -= 1 + (start-at)/8 {
		if suits(list[at]) {
			return at
		}
	}
	for at := start + 1; at < len(list); at += 1 + (at-start)/8 {
		if suits(list[at]) {
			return at
		}
	}
	return slices.IndexFunc(list, suits)
}

// keepsSpread reports whether a step leaves the partition's topic at least as even.
func (part *partition) keepsSpread(from, to *broker) bool {
	return part.topic.countOn(from) > part.topic.countOn(to)
}
