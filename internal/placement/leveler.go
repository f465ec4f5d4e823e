package placement

import (
	"math"
	"slices"
)

// choicesMax limits the partitions that are compared for one handover.
const choicesMax = 16

// leveler evens out how often each broker has a seat, which is a position in a partition's
// replicas. A broker can hand a seat over to any later replica. Handovers along a path of brokers
// change the counts only at its ends, and the counts are as even as possible once no path leads to
// a broker that has two fewer.
type leveler struct {
	*planner
	seat int
	// The slices have an entry for each broker.
	counts []int
	links  [][]*link
	// linkTo finds the links by their two brokers.
	linkTo [][]*link
	// via has the link by which a search has reached a broker.
	via   []*link
	queue []int
	// topicLeaders has the leader counts of the larger topics.
	topicLeaders map[*topic][]int32
}

// link has the partitions in which one broker can hand the seat to another. Entries in which from
// has lost the seat are dropped when they are found.
type link struct {
	from, to   int
	partitions []*partition
}

func newLeveler(p *planner) *leveler {
	count := len(p.brokers)
	l := &leveler{planner: p, counts: make([]int, count), links: make([][]*link, count),
		via: make([]*link, count), topicLeaders: map[*topic][]int32{}}
	for range count {
		l.linkTo = append(l.linkTo, make([]*link, count))
	}
	return l
}

// level evens out a seat over some partitions.
func (l *leveler) level(partitions []*partition, seat int) {
	l.seat = seat
	clear(l.counts)
	for _, part := range partitions {
		if seat < len(part.now) {
			l.counts[part.now[seat].index]++
		}
	}
	if _, uneven := l.threshold(0, math.MaxInt); !uneven {
		return
	}
	for _, part := range partitions {
		l.addLinks(part)
	}
	l.levelBetween(0, math.MaxInt)
	for from, links := range l.links {
		for _, k := range links {
			l.linkTo[from][k.to] = nil
		}
		l.links[from] = links[:0]
	}
}

func (l *leveler) addLinks(part *partition) {
	if l.seat+1 >= len(part.now) || !l.mayReorder(part, l.seat) {
		return
	}
	from := part.now[l.seat].index
	for at := l.seat + 1; at < len(part.now); at++ {
		if !l.mayReorder(part, at) {
			continue
		}
		to := part.now[at].index
		k := l.linkTo[from][to]
		if k == nil {
			k = &link{from: from, to: to}
			l.linkTo[from][to] = k
			l.links[from] = append(l.links[from], k)
		}
		k.partitions = append(k.partitions, part)
	}
}

// levelBetween levels the brokers with counts in [least, most]. Once no path leads from above a
// threshold to below it, the two sides are independent.
func (l *leveler) levelBetween(least, most int) {
	threshold, uneven := l.threshold(least, most)
	if !uneven {
		return
	}
	clear(l.via)
	for {
		source := -1
		highest := threshold
		for b, count := range l.counts {
			if count > highest && count <= most && l.via[b] == nil {
				source, highest = b, count
			}
		}
		if source < 0 {
			break
		}
		l.push(source, threshold)
	}
	l.levelBetween(least, threshold)
	l.levelBetween(threshold, most)
}

// threshold returns a number strictly between the counts in [least, most], near their mean.
func (l *leveler) threshold(least, most int) (int, bool) {
	lowest, highest := most, least
	sum, brokers := 0, 0
	for _, b := range l.open {
		if count := l.counts[b.index]; least <= count && count <= most {
			lowest = min(lowest, count)
			highest = max(highest, count)
			sum += count
			brokers++
		}
	}
	if highest-lowest < 2 {
		return 0, false
	}
	return max(sum/brokers, lowest+1), true
}

// push passes one seat along a shortest path to a broker below the threshold. If there is none, the
// brokers that it has reached stay marked in via, and later searches skip them.
func (l *leveler) push(source, threshold int) {
	l.queue = append(l.queue[:0], source)
	l.via[source] = &link{}
	sink := -1
	for next := 0; next < len(l.queue) && sink < 0; next++ {
		sink = l.expand(l.queue[next], threshold)
	}
	if sink < 0 {
		return
	}
	for b := sink; b != source; b = l.via[b].from {
		l.handOver(l.via[b])
	}
	for _, b := range l.queue {
		l.via[b] = nil
	}
}

// expand returns a broker's lowest neighbour below the threshold. If there is none, it queues all
// neighbours and returns -1.
func (l *leveler) expand(from, threshold int) int {
	var best *link
	for _, k := range l.links[from] {
		if l.counts[k.to] < threshold && l.isUsable(k) {
			best, threshold = k, l.counts[k.to]
		}
	}
	if best != nil {
		l.reach(best)
		return best.to
	}
	for _, k := range l.links[from] {
		if l.via[k.to] == nil && l.isUsable(k) {
			l.reach(k)
		}
	}
	return -1
}

func (l *leveler) reach(k *link) {
	l.via[k.to] = k
	l.queue = append(l.queue, k.to)
}

func (l *leveler) isUsable(k *link) bool {
	for len(k.partitions) > 0 && k.partitions[0].now[l.seat].index != k.from {
		k.partitions = k.partitions[1:]
	}
	return len(k.partitions) > 0
}

// handOver passes the seat in one partition of a usable link.
func (l *leveler) handOver(k *link) {
	var best *partition
	bestMerit := math.MinInt
	for sample := range slices.Chunk(k.partitions, len(k.partitions)/choicesMax+1) {
		part := sample[0]
		if part.now[l.seat].index != k.from {
			continue
		}
		if merit := l.merit(part, k); merit > bestMerit {
			best, bestMerit = part, merit
		}
	}
	if leaders := l.leadersOf(best.topic); leaders != nil {
		leaders[k.from]--
		leaders[k.to]++
	}
	best.swap(l.seat, position(best.now, l.brokers[k.to]))
	l.counts[k.from]--
	l.counts[k.to]++
	l.addLinks(best)
}

// merit prefers a handover that evens out its topic's leaders, and then one in a partition that
// changes anyway.
func (l *leveler) merit(part *partition, k *link) int {
	gap := 1
	if leaders := l.leadersOf(part.topic); leaders != nil {
		gap = int(leaders[k.from] - leaders[k.to])
	}
	return 2*gap + oneIf(!slices.Equal(part.now, part.before))
}

// leadersOf returns a topic's leaders on each broker, or nil if they do not matter.
func (l *leveler) leadersOf(t *topic) []int32 {
	const countersPerPartitionMax = 32 // limits the memory
	if l.seat != leaderSeat || len(l.brokers) > countersPerPartitionMax*(len(t.partitions)-1) {
		return nil
	}
	leaders := l.topicLeaders[t]
	if leaders == nil {
		leaders = make([]int32, len(l.brokers))
		for _, part := range t.partitions {
			if len(part.now) > 0 {
				leaders[part.now[leaderSeat].index]++
			}
		}
		l.topicLeaders[t] = leaders
	}
	return leaders
}
