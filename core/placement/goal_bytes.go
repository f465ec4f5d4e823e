package placement

import (
	"cmp"
	"slices"
)

// searchedReplicasMax is the number of replicas after which the search for a partner only samples
// the remaining ones. Otherwise, a large cluster that cannot be balanced would try every pair.
const searchedReplicasMax = 10_000

// comparedReplicasMax ends the search for a better partner, once one has been found and this many
// replicas have been examined. A small cluster compares all partners, and a large one few.
const comparedReplicasMax = 4000

// balanceBytes brings the Open brokers near the mean. The broker that is furthest from it trades
// with the partner that offers the lowest price.
func (p *planner) balanceBytes() {
	stuck := make([]bool, len(p.brokers))
	for b := p.furthest(stuck); b != nil; b = p.furthest(stuck) {
		if m := p.bestMarket(b, stuck); m != nil {
			m.trade()
		} else {
			stuck[b.index] = true
		}
	}
}

// furthest returns the broker that needs a trade most, or nil.
func (p *planner) furthest(stuck []bool) *broker {
	var worst *broker
	worstDeviation := p.band.aim
	for _, b := range p.open {
		b.strayed = b.strayed || !p.band.tolerates(b.bytes) || !p.band.tolerates(b.before.Bytes)
		deviation := p.band.deviation(b.bytes)
		if b.strayed && !stuck[b.index] && deviation > worstDeviation {
			worst, worstDeviation = b, deviation
		}
	}
	return worst
}

// bestMarket returns the market with the best trade for a broker, or nil if it has none.
func (p *planner) bestMarket(b *broker, stuck []bool) *market {
	isHeavy := b.bytes > p.band.mean
	partners := slices.Clone(p.open)
	slices.SortStableFunc(partners, func(a, b *broker) int { return cmp.Compare(a.bytes, b.bytes) })
	if !isHeavy {
		slices.Reverse(partners)
	}
	var best *market
	compared := 0
	skip, stride := 0, 1
	for _, partner := range partners {
		heavy, light := b, partner
		if !isHeavy {
			heavy, light = partner, b
		}
		canTrade := heavy.reaches(light) && light.headroom[low] > p.band.tinyBytes
		if stuck[partner.index] || !canTrade || !p.areFarApart(heavy, light) {
			continue
		}
		if skip > 0 {
			skip--
			continue
		}
		m := p.newMarket(heavy, light)
		if m != nil && (best == nil || m.best.price < best.best.price) {
			best = m
		}
		compared += heavy.replicas + light.replicas
		if best != nil && compared > comparedReplicasMax {
			break
		}
		if compared > searchedReplicasMax {
			skip = stride
			stride *= 3
		}
	}
	return best
}

// areFarApart reports whether two brokers differ enough to trade. Racks and small disks can keep
// both outside the tolerance on the same side, and it then applies to their difference.
func (p *planner) areFarApart(heavy, light *broker) bool {
	gap := heavy.bytes - light.bytes
	bothHeavy := light.bytes-p.band.mean > p.band.tolerance
	bothLight := p.band.mean-heavy.bytes > p.band.tolerance
	if bothHeavy || bothLight {
		return gap > max(percentOf(heavy.bytes, tolerancePercent), p.NegligibleBytes)
	}
	return gap > max(2*(p.band.tolerance-p.band.aim), p.NegligibleBytes)
}
