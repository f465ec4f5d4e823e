package placement

import "slices"

// restoreReplication replaces lost replicas, and then adds those that ReplicasMin requires. Large
// partitions go first, so that the small ones can even out what they leave.
func (p *planner) restoreReplication() {
	for part := range p.largestFirst() {
		for _, r := range part.now {
			if part.isLost(r.broker) {
				p.replace(part, r.broker)
			}
		}
	}
	for part := range p.largestFirst() {
		for range min(p.replicasMin(part), len(p.brokers)) - len(part.now) {
			p.replace(part, nil)
		}
	}
}

func (p *planner) replicasMin(part *partition) int { return max(p.ReplicasMin, part.ReplicasMin) }

// replace moves a lost replica if a broker can take it. If lost is nil, it adds a replica.
func (p *planner) replace(part *partition, lost *broker) {
	if part.Freedom == Fixed {
		return
	}
	to := p.destination(part, lost, func(b *broker) bool {
		return b.fits(part, low) || (b.fits(part, high) && !part.losesRack(lost, b))
	})
	if to != nil {
		p.move(part, lost, to, ForReplication)
	}
}

// losesRack reports whether a replacement leaves the partition in fewer racks.
func (part *partition) losesRack(lost, to *broker) bool {
	return lost != nil && part.rackMates(lost, to) > 0 && part.rackMates(lost, lost) == 0
}

func (part *partition) isLost(b *broker) bool {
	return b.Role == Leaving || (part.restricted && slices.Contains(part.Lost, b.ID))
}

// replicationObstacle returns why a partition still lacks a replica, if it does.
func (p *planner) replicationObstacle(part *partition) (Cause, bool) {
	hasLost := slices.ContainsFunc(part.now, func(r replica) bool { return part.isLost(r.broker) })
	if !hasLost && len(part.now) >= p.replicasMin(part) {
		return 0, false
	}
	if slices.ContainsFunc(p.open, func(b *broker) bool { return b.accepts(part) }) {
		return NoSpace, true
	}
	return NoBroker, hasLost
}
