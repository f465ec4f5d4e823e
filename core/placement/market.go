package placement

import "slices"

const (
	// fairPrice is the price of a trade in which every copied byte is needed.
	fairPrice = 100
	// markupPercent is by how much a price may exceed another and count as similar.
	markupPercent = 20
	// costPerGainMax rejects a trade that copies much to gain little.
	costPerGainMax = 10
	// volumeDivisor defines the fraction of the mean that a market must be able to shift.
	volumeDivisor = 200
	// swapReplicasMax is the size of a broker above which swaps are considered only if no single move
	// has a fair price.
	swapReplicasMax = 400
)

// market has the trades that shift bytes from a heavy broker to a light one.
type market struct {
	*planner
	heavy, light *broker
	// offers can go from heavy to light.
	offers []*partition
	// returns can go the other way. Under a topic are its partitions, and under nil those that can
	// move without harm to the spread.
	returns map[*topic]*returns
	best    trade
	// gainMax is the highest gain that rate has found for the current offer, at any price.
	gainMax int64
}

// returns has the partitions whose step cancels a move, those whose step is free, and all.
type returns [3][]*partition

// trade moves one replica to the light broker, and possibly a smaller one back.
type trade struct {
	out, back *partition
	// gain is the needed part of the bytes that the trade shifts. It is 0 for a rejected trade.
	gain int64
	// price is the bytes that the trade adds to the plan, in percent of the gain.
	price int64
}

// newMarket returns nil if there is no trade.
func (p *planner) newMarket(heavy, light *broker) *market {
	m := &market{planner: p, heavy: heavy, light: light}
	for part := range p.heldBy(heavy, p.band.tinyBytes+1) {
		if p.canBalance(part, heavy, light) {
			m.offers = append(m.offers, part)
		}
	}
	if len(m.offers) == 0 {
		return nil
	}
	if heavy.replicas > swapReplicasMax && m.findBest() && m.best.price <= fairPrice {
		return m
	}
	m.collectReturns()
	if !m.findBest() {
		return nil
	}
	return m
}

// findBest sets the best trade, and reports whether all trades together would make a difference.
func (m *market) findBest() bool {
	var volume int64
	for _, part := range m.offers {
		m.gainMax = 0
		m.best = better(m.best, m.bestWith(part))
		volume += m.gainMax
	}
	return volume > 0 && volume >= min(m.wanted(), m.band.mean/volumeDivisor)
}

// collectReturns finds the partitions that are small enough to be swapped for an offer.
func (m *market) collectReturns() {
	loose := &returns{}
	m.returns = map[*topic]*returns{nil: loose}
	var smallest, largest int64
	for _, out := range slices.Backward(m.offers) {
		if _, known := m.returns[out.topic]; !known && len(out.topic.ranks) > 1 {
			m.returns[out.topic] = m.returnsOfTopic(out)
		}
		if out.keepsSpread(m.heavy, m.light) {
			smallest = out.bytes
			largest = max(largest, out.bytes)
		}
	}
	for part := range m.heldBy(m.light, max(m.band.tinyBytes, smallest-m.gap())+1) {
		if part.bytes >= largest {
			break
		}
		if part.keepsSpread(m.light, m.heavy) && m.canBalance(part, m.light, m.heavy) {
			loose.add(part, part.copies(m.light, m.heavy))
		}
	}
}

// returnsOfTopic returns what can be swapped for the largest offer of a topic, or nil.
func (m *market) returnsOfTopic(out *partition) *returns {
	var found *returns
	for _, rank := range out.topic.ranks {
		if rank >= out.rank {
			break
		}
		part := &m.partitions[rank]
		if !m.light.holdsRank(rank) || !m.canBalance(part, m.light, m.heavy) {
			continue
		}
		if found == nil {
			found = &returns{}
		}
		found.add(part, part.copies(m.light, m.heavy))
	}
	return found
}

func (r *returns) add(part *partition, copies int) {
	for i := copies + 1; i < len(r); i++ {
		r[i] = append(r[i], part)
	}
}

// trade makes the best trade, and more at a similar price, which saves a large cluster from
// building a market for each. It leaves most of the gap, for which other partners may be better.
func (m *market) trade() {
	endBytes := m.light.bytes + min(m.wanted(), m.gap()/4)
	priceMax := percentOf(m.best.price, 100+markupPercent)
	m.apply(m.best)
	for _, part := range slices.Backward(m.offers) {
		if m.light.bytes >= endBytes {
			return
		}
		if !m.canBalance(part, m.heavy, m.light) {
			continue
		}
		if t := m.bestWith(part); t.gain > 0 && t.price <= priceMax {
			m.apply(t)
		}
	}
}

func (m *market) apply(t trade) {
	reason := ForBytes
	if t.back != nil {
		if t.back.reason == ForSpread && t.back.topic == t.out.topic {
			reason = ForSpread // t.out does its job instead
		}
		m.move(t.back, m.light, m.heavy, ForBytes)
		m.returns[nil].remove(t.back)
		m.returns[t.back.topic].remove(t.back)
	}
	m.move(t.out, m.heavy, m.light, reason)
}

func (r *returns) remove(part *partition) {
	if r == nil {
		return
	}
	for i, list := range r {
		if at := slices.Index(list, part); at >= 0 {
			r[i] = slices.Delete(list, at, at+1)
		}
	}
}

func (m *market) gap() int64 { return m.heavy.bytes - m.light.bytes }

// wanted returns the bytes that should shift.
func (m *market) wanted() int64 {
	return min(m.gap()/2, max(m.band.surplus(m.heavy), m.band.deficit(m.light)))
}

// bestWith returns the best trade for an offer. A swap within a topic never harms its spread.
func (m *market) bestWith(out *partition) trade {
	best := m.bestSwap(out, m.returns[out.topic])
	if out.keepsSpread(m.heavy, m.light) {
		best = better(m.rate(out, nil), best)
		best = better(best, m.bestSwap(out, m.returns[nil]))
	}
	return best
}

// bestSwap tries the partitions whose sizes are next to the ideal one.
func (m *market) bestSwap(out *partition, candidates *returns) trade {
	var best trade
	if candidates == nil {
		return best
	}
	for _, list := range candidates {
		at := firstOfSize(list, out.bytes-m.wanted())
		for _, back := range list[max(at-1, 0):min(at+1, len(list))] {
			t := m.rate(out, back)
			if t.gain == 0 || !m.heavy.fits(back, low) {
				continue
			}
			if back.topic == out.topic || back.keepsSpread(m.light, m.heavy) {
				best = better(best, t)
			}
		}
	}
	return best
}

func (m *market) rate(out, back *partition) trade {
	shift := out.bytes
	cost := out.cost(m.heavy, m.light)
	if back != nil {
		shift -= back.bytes
		cost += back.cost(m.light, m.heavy)
	}
	// Beyond half of the gap, the two brokers move apart again.
	progress := min(shift, m.gap()-shift)
	gain := min(progress, m.wanted())
	if gain <= 0 || progress <= m.band.tinyBytes || progress < cost/costPerGainMax {
		return trade{}
	}
	price := scale(max(cost, 0), fairPrice, gain)
	optional := m.band.tolerates(m.heavy.bytes) && m.band.tolerates(m.light.bytes)
	if optional && price > fairPrice+markupPercent {
		return trade{}
	}
	m.gainMax = max(m.gainMax, gain)
	return trade{out: out, back: back, gain: gain, price: price}
}

// better returns the trade with the lower price, then that with the higher gain, and otherwise a.
func better(a, b trade) trade {
	if b.gain == 0 {
		return a
	}
	if a.gain == 0 || b.price < a.price || (b.price == a.price && b.gain > a.gain) {
		return b
	}
	return a
}
