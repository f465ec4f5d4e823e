package placement

import (
	"slices"

	"odradek/core/kafka"
)

// Claims lists the brokers that are entitled to a replica of a partition, most senior first. It
// starts with the original replicas, which the partition had before it lost one, in their order.
// The substitutes that were lost in turn follow. A claim that has ended is kafka.NoBroker.
//
// A replica only ever passes from a substitute to a more senior broker, so the returns end.
type Claims []kafka.BrokerID

// Owed returns the brokers that lack a replica to which they are entitled, most senior first.
func (c Claims) Owed(replicas []kafka.BrokerID) (owed []kafka.BrokerID) {
	for _, id := range c {
		if id == kafka.NoBroker || slices.Contains(replicas, id) {
			continue
		}
		yields := func(holder kafka.BrokerID) bool { return c.yields(holder, id, len(replicas)) }
		if slices.ContainsFunc(replicas, yields) {
			owed = append(owed, id)
		}
	}
	return owed
}

// yields reports whether a holder is a substitute, and junior to a claimant.
func (c Claims) yields(holder, claimant kafka.BrokerID, factor int) bool {
	return c.rank(holder) >= factor && c.rank(holder) > c.rank(claimant)
}

// rank returns the position of a broker's claim, or the next one if it has none.
func (c Claims) rank(id kafka.BrokerID) int {
	if at := slices.Index(c, id); at >= 0 {
		return at
	}
	return len(c)
}

// returnReplicas gives replicas back to the brokers that lost them, with their original positions.
// It runs after all other goals, which would redirect or reorder these moves.
func (p *planner) returnReplicas() {
	for part := range p.largestFirst() {
		if len(part.Claims) == 0 || part.Freedom != Movable {
			continue
		}
		if p.Scope >= Repair && part.reason == "" {
			p.returnOne(part)
		}
		// A repair may also have chosen a broker that is owed the replica.
		isBack := func(r replica) bool {
			return !part.wasOn(r.broker) && part.Claims.rank(r.ID) < len(part.now)
		}
		if slices.ContainsFunc(part.now, isBack) {
			part.restoreOrder()
		}
	}
}

// returnOne moves a replica to the most senior broker that can take it. Others wait for a later
// plan.
func (p *planner) returnOne(part *partition) {
	for _, id := range part.Returned {
		at := slices.IndexFunc(p.open, func(b *broker) bool { return b.ID == id })
		if at < 0 {
			continue
		}
		to := p.open[at]
		if from := part.substituteFor(to); from != nil && to.accepts(part) && to.fits(part, low) {
			p.move(part, from, to, ForReturn)
			return
		}
	}
}

// substituteFor returns the broker that should give its replica to a claimant, or nil. That is the
// most junior one whose move harms no rack diversity, and among equals the one with most replicas.
func (part *partition) substituteFor(to *broker) (best *broker) {
	claims := part.Claims
	for _, r := range part.now {
		if !claims.yields(r.ID, to.ID, len(part.now)) || !part.keepsRacks(r.broker, to) {
			continue
		}
		if best == nil || claims.rank(r.ID) > claims.rank(best.ID) {
			best = r.broker
		} else if claims.rank(r.ID) == claims.rank(best.ID) && r.replicas > best.replicas {
			best = r.broker
		}
	}
	return best
}

// restoreOrder puts the original replicas in their original positions.
func (part *partition) restoreOrder() {
	for seat, id := range part.Claims[:min(len(part.Claims), len(part.now))] {
		if at := slices.IndexFunc(part.now, func(r replica) bool { return r.ID == id }); at >= 0 {
			part.swap(seat, at)
		}
	}
}
