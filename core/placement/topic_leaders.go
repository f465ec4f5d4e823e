package placement

import (
	"math"
	"slices"
)

// topicLeveler evens out one topic's leaders at a time. A broker that gains a leadership repays it
// in other topics, so the totals stay as even as they are.
type topicLeveler struct {
	// The embedded leveler has the current topic. totals has all partitions, once they are needed.
	*leveler
	totals *leveler
	topic  *topic
	// payable has the brokers that each one can repay, or nil until a search from it has failed.
	// Lighter topics have fewer ways to repay, so they need not repeat that search.
	payable [][]bool
	// failed has the brokers from which a search has failed for the current topic.
	failed []int
}

// levelTopics makes one pass over the topics, which are in descending order of weight. The search
// is complete only in a pass that changes nothing.
func (l *leveler) levelTopics(topics []*topic) {
	e := topicLeveler{leveler: l, payable: make([][]bool, len(l.brokers))}
	for _, t := range topics {
		if len(t.partitions) < 2 || !l.load(t.partitions, leaderSeat) {
			continue
		}
		e.topic = t
		clear(l.via)
		// Passing leaders straight across the mean saves handovers.
		mean, _ := l.threshold(0, math.MaxInt)
		e.shedAbove(mean, mean)
		if _, uneven := l.threshold(0, math.MaxInt); uneven {
			e.shedAbove(1, math.MaxInt)
		}
		e.release()
		l.unlink()
	}
}

// shedAbove passes leaders from brokers with more than floor to those with fewer than ceiling.
func (e *topicLeveler) shedAbove(floor, ceiling int) {
	lowest := math.MaxInt
	for _, b := range e.open {
		lowest = min(lowest, e.counts[b.index])
	}
	for source := range e.counts {
		for e.counts[source] > max(floor, lowest+1) {
			canRepay := func(b int) bool { return e.payable[b] == nil || e.payable[b][source] }
			sink := e.findSink(source, min(ceiling, e.counts[source]-1), canRepay)
			if sink >= 0 && e.repay(sink, source) {
				e.handOverAlong(source, sink)
				e.steps++
			}
			e.unmark()
			if sink < 0 {
				break
			}
		}
	}
}

// repay makes up for a leadership that the debtor is about to gain, and reports whether it could.
func (e *topicLeveler) repay(debtor, creditor int) bool {
	if e.totals == nil {
		e.loadTotals()
	}
	e.totals.favoured = e.topic
	if !e.totals.findRepayment(debtor, creditor) {
		e.recordPayable(debtor)
		e.failed = append(e.failed, debtor)
		return false
	}
	e.totals.handOverAlong(debtor, creditor)
	e.totals.counts[debtor]++
	e.totals.counts[creditor]--
	return true
}

func (e *topicLeveler) loadTotals() {
	e.totals = newLeveler(e.planner)
	for i := range e.partitions {
		if part := &e.partitions[i]; len(part.now) > 0 {
			e.totals.counts[part.now[leaderSeat].index]++
			e.totals.addLinks(part)
		}
	}
}

func (e *topicLeveler) recordPayable(debtor int) {
	e.payable[debtor] = make([]bool, len(e.brokers))
	for _, b := range e.totals.queue {
		e.payable[debtor][b] = true
	}
}

// release lets lighter topics repay in the current one, which its own searches have dropped.
func (e *topicLeveler) release() {
	if e.totals == nil || e.totals.favoured != e.topic {
		return
	}
	for _, part := range e.topic.partitions {
		e.totals.addLinks(part)
	}
	e.totals.favoured = &topic{bytes: e.topic.bytes}
	for _, debtor := range e.failed {
		e.totals.findRepayment(debtor, -1)
		e.recordPayable(debtor)
	}
	e.failed = e.failed[:0]
}

// findRepayment reports whether there is a path between two brokers, and leaves it in via. If the
// creditor is -1, it visits all that the debtor can reach.
func (l *leveler) findRepayment(debtor, creditor int) bool {
	l.unmark()
	l.startAt(debtor)
	if l.tryStep(debtor, creditor) {
		return true
	}
	lowest := math.MaxInt
	for next := 0; next < len(l.queue); next++ {
		from := l.queue[next]
		leadsThere := func(to int) bool { return l.tryStep(from, to) && l.tryStep(to, creditor) }
		if count := l.counts[from]; count < lowest {
			lowest = count
			for _, b := range l.open {
				if l.counts[b.index] > count && leadsThere(b.index) {
					return true
				}
			}
		}
		if slices.ContainsFunc(l.links[from], func(k *link) bool { return leadsThere(k.to) }) {
			return true
		}
	}
	return false
}

// tryStep extends a search to a broker if it can. A step to a broker that has more leaders needs no
// handover, because the two only exchange their counts.
func (l *leveler) tryStep(from, to int) bool {
	if to < 0 || l.via[to] != nil {
		return false
	}
	if l.counts[to] > l.counts[from] {
		l.reach(&link{from: from, to: to})
	} else if k := l.linkTo[from][to]; k != nil && l.isUsable(k) {
		l.reach(k)
	}
	return l.via[to] != nil
}
