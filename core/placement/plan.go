package placement

const (
	// retriedPartitionsMax is the cluster size up to which Plan makes several attempts. With few
	// partitions, one early choice can decide the result.
	retriedPartitionsMax = 200
	// savingPercentMin is how much less a later attempt must copy. The first divides each topic's
	// bytes most evenly.
	savingPercentMin = 5
)

// Plan returns the moves that meet the goals of o.Scope, and the obstacles to those that it cannot
// meet. It does not modify c. The sizes of all replicas must add up to less than 4 EiB.
//
// The moves can run in any order and concurrently, because none relies on capacity that another
// frees. A second plan is empty, unless it can use that capacity or has more replicas to return.
func Plan(c Cluster, o Options) Result {
	best := attempt(c, o, 100-aimPercent)
	if o.Scope == Balance && best.steps > 0 && len(c.Partitions) <= retriedPartitionsMax {
		for _, sharePercent := range []int{0, 50, 150} {
			if p := attempt(c, o, sharePercent); p.isBetterThan(best) {
				best = p
			}
		}
	}
	best.orderReplicas()
	best.returnReplicas()
	return best.result()
}

func attempt(c Cluster, o Options, sharePercent int) *planner {
	p := newPlanner(c, o)
	p.sharePercent = sharePercent
	p.settle()
	if p.trim() {
		p.settle()
	}
	return p
}

// isBetterThan compares two attempts. Both have met the goals above bytes as far as they can.
func (p *planner) isBetterThan(other *planner) bool {
	if own, others := p.imbalance(), other.imbalance(); own != others {
		return own < others
	}
	return p.copiedBytes() < percentOf(other.copiedBytes(), 100-savingPercentMin)
}

// imbalance returns the largest deviation beyond the tolerance, in whole tolerances, rounded up.
func (p *planner) imbalance() int64 {
	var worst int64
	for _, b := range p.open {
		worst = max(worst, p.band.deviation(b.bytes)-1)
	}
	return worst / max(p.band.tolerance, 1)
}

func (p *planner) copiedBytes() int64 {
	var bytes int64
	for part := range p.largestFirst() {
		for _, r := range part.now {
			if !part.wasOn(r.broker) {
				bytes += part.bytes
			}
		}
	}
	return bytes
}

// settle pursues the goals that copy data, until none can improve. A step for one goal can enable a
// step for a higher one, but never harms it, so the loop ends.
func (p *planner) settle() {
	p.repeat(func() {
		p.repeat(p.repair)
		if len(p.open) < 2 || (p.Scope < Balance && p.steps == 0) {
			return
		}
		// Below Balance, these only choose better brokers for the replicas that move anyway.
		p.band = p.newBand()
		p.findRackCrossings()
		p.spreadTopics()
		p.balanceBytes()
		p.balanceCounts()
	})
}

func (p *planner) repair() {
	p.restoreReplication()
	if p.Scope >= Repair {
		p.repairRacks()
	}
	if p.Scope >= Relieve {
		p.relieveDisks()
	}
}

// repeat calls pass until it changes nothing, and reports whether it ever did.
func (p *planner) repeat(pass func()) bool {
	for changed := false; ; changed = true {
		before := p.steps
		pass()
		if p.steps == before {
			return changed
		}
	}
}
