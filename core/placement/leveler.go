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
	// favoured, unless it is nil, restricts handovers to other topics that are lighter or unharmed.
	favoured *topic
}

// link has the partitions in which one broker can hand the seat to another. Entries that no longer
// allow it are dropped when they are found.
type link struct {
	from, to   int
	partitions []*partition
}

func newLeveler(p *planner) *leveler {
	count := len(p.brokers)
	l := &leveler{planner: p, counts: make([]int, count), links: make([][]*link, count),
		via: make([]*link, count)}
	for range count {
		l.linkTo = append(l.linkTo, make([]*link, count))
	}
	return l
}

// level evens out a seat over some partitions.
func (l *leveler) level(partitions []*partition, seat int) {
	if l.load(partitions, seat) {
		l.levelBetween(0, math.MaxInt)
		l.unlink()
	}
}

// load counts a seat. It reports whether the counts are uneven, and only then adds the links.
func (l *leveler) load(partitions []*partition, seat int) bool {
	l.seat = seat
	clear(l.counts)
	highest := 0
	for _, part := range partitions {
		if seat < len(part.now) {
			holder := part.now[seat].index
			l.counts[holder]++
			highest = max(highest, l.counts[holder])
		}
	}
	if highest < 2 {
		return false
	}
	if _, uneven := l.threshold(0, math.MaxInt); !uneven {
		return false
	}
	for _, part := range partitions {
		l.addLinks(part)
	}
	return true
}

func (l *leveler) unlink() {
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
	if sink := l.findSink(source, threshold, func(int) bool { return true }); sink >= 0 {
		l.handOverAlong(source, sink)
		l.unmark()
	}
}

// findSink returns the nearest suitable broker below the threshold, or -1. via has the path to it.
func (l *leveler) findSink(source, threshold int, suits func(int) bool) int {
	l.startAt(source)
	sink := -1
	for next := 0; next < len(l.queue) && sink < 0; next++ {
		sink = l.expand(l.queue[next], threshold, suits)
	}
	return sink
}

func (l *leveler) startAt(source int) {
	l.queue = l.queue[:0]
	l.reach(&link{to: source})
}

func (l *leveler) unmark() {
	for _, b := range l.queue {
		l.via[b] = nil
	}
}

// expand returns a broker's lowest suitable neighbour below the threshold. If there is none, it
// queues all neighbours and returns -1.
func (l *leveler) expand(from, threshold int, suits func(int) bool) int {
	var best *link
	for _, k := range l.links[from] {
		if l.counts[k.to] < threshold && suits(k.to) && l.isUsable(k) {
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
	for len(k.partitions) > 0 && !l.allows(k.partitions[0], k) {
		k.partitions = k.partitions[1:]
	}
	return len(k.partitions) > 0
}

func (l *leveler) allows(part *partition, k *link) bool {
	t := part.topic
	if t == l.favoured || part.now[l.seat].index != k.from {
		return false
	}
	// Without the factor, leaders would move whenever one of two similar topics outgrew the other.
	return l.favoured == nil || t.bytes < l.favoured.bytes/2 || t.leaderGap(k.from, k.to) > 0
}

// handOverAlong passes the seat along the path in via, and skips links without partitions. Going
// backwards, no handover makes the next one harm its topic more.
func (l *leveler) handOverAlong(source, sink int) {
	for b := sink; b != source; b = l.via[b].from {
		if k := l.via[b]; len(k.partitions) > 0 {
			l.handOver(k)
		}
	}
}

// handOver passes the seat in one partition of a usable link.
func (l *leveler) handOver(k *link) {
	var best *partition
	bestRank := rank(math.MaxUint64)
	stride := len(k.partitions)/choicesMax + 1
	for at := 0; at < len(k.partitions); at += stride {
		part := k.partitions[at]
		if !l.allows(part, k) {
			continue
		}
		if r := l.rankHandover(part, k); r < bestRank {
			best, bestRank = part, r
		}
	}
	best.promote(l.seat, position(best.now, l.brokers[k.to]))
	l.counts[k.from]--
	l.counts[k.to]++
	l.addLinks(best)
}

// rankHandover prefers a handover that evens out its topic's leaders, or else harms a light topic,
// and then one in a partition that changes anyway.
func (l *leveler) rankHandover(part *partition, k *link) rank {
	var r rank
	if l.seat == leaderSeat {
		gap := part.topic.leaderGap(k.from, k.to)
		r = rank(oneIf(gap <= 0) * part.topic.weight).then(len(l.partitions) - gap)
	}
	return r.thenIf(slices.Equal(part.now, part.before))
}
