package placement

import (
	"cmp"
	"slices"
)

// rackNumbers numbers the racks from 0. Each broker without a rack gets a number of its own.
type rackNumbers struct {
	count  int
	byName map[string]int
}

func (r *rackNumbers) number(name string) int {
	if number, known := r.byName[name]; known && name != "" {
		return number
	}
	if r.byName == nil {
		r.byName = map[string]int{}
	}
	r.byName[name] = r.count
	r.count++
	return r.count - 1
}

// repairRacks moves replicas that share a rack to racks that have none.
func (p *planner) repairRacks() {
	racks := p.roomiestOfRacks(high)
	for part := range p.largestFirst() {
		for part.canGainRack(racks) {
			from := p.crowdedReplica(part)
			if from == nil {
				break
			}
			to := p.destination(part, from, func(b *broker) bool {
				return b.fits(part, high) && !part.isInRack(b.rack)
			})
			if to == nil {
				break
			}
			p.move(part, from, to, ForRacks)
		}
	}
}

// roomiestOfRacks returns the Open broker with the most space in each rack that has one.
func (p *planner) roomiestOfRacks(mark watermark) []*broker {
	best := make([]*broker, p.racks.count)
	for _, b := range p.open {
		if best[b.rack] == nil || b.headroom[mark] > best[b.rack].headroom[mark] {
			best[b.rack] = b
		}
	}
	return slices.DeleteFunc(best, func(b *broker) bool { return b == nil })
}

// canGainRack reports whether two replicas share a rack while one of the brokers' racks has none.
func (part *partition) canGainRack(brokers []*broker) bool {
	return slices.ContainsFunc(part.now, part.isCrowded) &&
		slices.ContainsFunc(brokers, func(b *broker) bool { return !part.isInRack(b.rack) })
}

func (part *partition) isCrowded(r replica) bool {
	return part.rackMates(r.broker, r.broker) > 0 && !part.isLost(r.broker)
}

// crowdedReplica returns the broker that should give up its replica for another rack, or nil.
func (p *planner) crowdedReplica(part *partition) *broker {
	var best replica
	for _, r := range part.now {
		if !part.isCrowded(r) || (part.Freedom != Movable && part.wasOn(r.broker)) {
			continue
		}
		if best.broker == nil || p.compareDonors(part, r, best) > 0 {
			best = r
		}
	}
	return best.broker
}

// compareDonors is positive if the goals gain more from moving a than from moving b.
func (p *planner) compareDonors(part *partition, a, b replica) int {
	needsRelief := func(r replica) bool { return r.dir != NoDir && r.dirs[r.dir].needsRelief() }
	return cmp.Or(
		oneIf(part.wasOn(b.broker))-oneIf(part.wasOn(a.broker)),
		part.rackMates(a.broker, a.broker)-part.rackMates(b.broker, b.broker),
		oneIf(needsRelief(a))-oneIf(needsRelief(b)),
		part.topic.countOn(a.broker)-part.topic.countOn(b.broker),
		p.compareLoad(part.bytes, a.broker, b.broker),
	)
}

// rackMates returns the number of healthy replicas that the one on from would share to's rack with.
func (part *partition) rackMates(from, to *broker) int {
	mates := 0
	for _, r := range part.now {
		if r.rack == to.rack && r.broker != from && !part.isLost(r.broker) {
			mates++
		}
	}
	return mates
}

// keepsRacks reports whether a step leaves the replicas at least as evenly divided among racks. It
// rejects turning 2+2 into 3+1, where the loss of a rack would leave a single replica.
func (part *partition) keepsRacks(from, to *broker) bool {
	if from.rack == to.rack {
		return true
	}
	mates := part.rackMates(from, to)
	return mates == 0 || mates <= part.rackMates(from, from)
}

func (part *partition) isInRack(rack int) bool {
	return slices.ContainsFunc(part.now, func(r replica) bool { return r.rack == rack })
}

// findRackCrossings marks the brokers and topics that have a replica which may change its rack.
// With as many racks as replicas none may, and balancing skips most pairs of brokers.
func (p *planner) findRackCrossings() {
	for _, b := range p.brokers {
		b.crossesRacks = false
	}
	for _, t := range p.topics {
		t.crossesRacks = false
	}
	racks := p.roomiestOfRacks(low)
	for part := range p.largestFirst() {
		for _, r := range part.now {
			if r.crossesRacks && part.topic.crossesRacks {
				continue
			}
			canEnter := func(b *broker) bool { return b.rack != r.rack && part.keepsRacks(r.broker, b) }
			if slices.ContainsFunc(racks, canEnter) {
				r.crossesRacks = true
				part.topic.crossesRacks = true
			}
		}
	}
}

// reaches is false if racks keep all of a broker's replicas from another.
func (b *broker) reaches(to *broker) bool { return b.crossesRacks || b.rack == to.rack }

// rackObstacle returns why a partition that could be in more racks is not.
func (p *planner) rackObstacle(part *partition) Cause {
	cause := NoBroker
	for _, b := range p.open {
		if part.isInRack(b.rack) || !b.accepts(part) {
			continue
		}
		if b.fits(part, high) {
			return IsPinned
		}
		cause = NoSpace
	}
	return cause
}
