package placement

import "slices"

// balanceCounts evens out the brokers' numbers of replicas, by moving nearly empty ones. Neither
// spread nor bytes would give a new broker any share of many small topics.
func (p *planner) balanceCounts() {
	brokers := slices.Clone(p.open)
	stuck := make([]bool, len(p.brokers))
	for {
		slices.SortStableFunc(brokers, func(a, b *broker) int { return b.replicas - a.replicas })
		at := slices.IndexFunc(brokers, func(b *broker) bool { return !stuck[b.index] })
		if at < 0 {
			return
		}
		stuck[brokers[at].index] = !p.shedReplicas(brokers[at], brokers[at+1:])
	}
}

// shedReplicas moves replicas to the last of the recipients that can take any, and reports whether
// there is one. It closes only a part of their gap, so that neither passes its final count.
func (p *planner) shedReplicas(from *broker, recipients []*broker) bool {
	for _, to := range slices.Backward(recipients) {
		gap := from.replicas - to.replicas
		if gap <= p.band.countGapMax {
			break
		}
		if to.headroom[low] < 0 || !from.reaches(to) {
			continue
		}
		moved := 0
		for part := range p.heldBy(from, 0) {
			tooLarge := part.bytes > min(p.band.cheapBytes, p.band.slack(from, to))
			if tooLarge || moved == min(gap/2, (p.band.countGapMax+1)/2) {
				break
			}
			if part.keepsSpread(from, to) && p.canBalance(part, from, to) {
				p.move(part, from, to, ForSpread)
				moved++
			}
		}
		if moved > 0 {
			return true
		}
	}
	return false
}
