package placement

import (
	"cmp"
	"slices"

	"odradek/core/assert"
)

// move takes a replica from one broker to another. If from is nil, it adds a replica.
func (p *planner) move(part *partition, from, to *broker, reason Reason) {
	assert.That(!to.holds(part), "a broker has at most one replica of a partition")
	if at := position(part.before, to); at >= 0 {
		p.put(part, from, part.before[at], reason)
		return
	}
	dir, headroom := to.roomiestDir(low)
	if headroom < part.bytes {
		dir, _ = to.roomiestDir(high)
	}
	p.put(part, from, replica{to, dir}, reason)
}

// put is the only function that changes where a replica is.
func (p *planner) put(part *partition, from *broker, to replica, reason Reason) {
	assert.That(part.Freedom != Fixed, "a fixed partition does not change")
	at := position(part.now, from)
	if from == nil {
		at = len(part.now)
		part.now = append(part.now, to)
	} else {
		part.account(part.now[at], -1)
		part.now[at] = to
	}
	part.account(to, 1)
	if original := position(part.before, to.broker); original >= 0 {
		part.swap(at, original)
	}
	part.reason = moreImportant(part.reason, reason)
	if slices.Equal(part.now, part.before) {
		part.reason = ""
	}
	p.steps++
}

// account adds a replica to all totals if sign is 1, and subtracts it if sign is -1.
func (part *partition) account(r replica, sign int) {
	r.count(part, sign)
	if counts := part.topic.counts; counts != nil {
		counts[r.index] += int32(sign)
	}
	if !part.wasOn(r.broker) {
		r.arrivals += sign
		part.arrivals += int32(sign)
	}
	if r.dir != NoDir {
		dir := &r.dirs[r.dir]
		dir.finalBytes += int64(sign) * part.bytes
		if !slices.Contains(part.before, r) {
			dir.peakBytes += int64(sign) * part.bytes
		}
	}
	r.updateHeadroom()
}

func (part *partition) swap(i, j int) { part.now[i], part.now[j] = part.now[j], part.now[i] }

func (part *partition) wasOn(b *broker) bool { return position(part.before, b) >= 0 }

// moreImportant returns the reason with the higher priority. Either may be empty.
func moreImportant(a, b Reason) Reason {
	for _, reason := range Reasons() {
		if reason == a || reason == b {
			return reason
		}
	}
	return ""
}

// copies returns the number of replicas that a step adds to those that the plan copies. It is 0 if
// the step redirects a move, and -1 if it cancels one.
func (part *partition) copies(from, to *broker) int {
	if part.reason == "" {
		return 1
	}
	return oneIf(part.wasOn(from)) - oneIf(part.wasOn(to))
}

// cost returns the bytes that a step adds to the plan.
func (part *partition) cost(from, to *broker) int64 {
	return int64(part.copies(from, to)) * part.bytes
}

// accepts reports whether an Open broker may gain a replica, given enough capacity.
func (b *broker) accepts(part *partition) bool {
	if b.holds(part) {
		return false
	}
	if !part.restricted {
		return true
	}
	return !slices.Contains(part.Avoid, b.ID) && !slices.Contains(part.Lost, b.ID)
}

// canBalance reports whether a step between Open brokers is allowed, and harms neither replication
// nor racks nor disks.
func (p *planner) canBalance(part *partition, from, to *broker) bool {
	if !to.accepts(part) || !to.fits(part, low) || !part.keepsRacks(from, to) {
		return false
	}
	if part.restricted && part.isLost(from) {
		return false
	}
	movable := !part.restricted || part.Freedom == Movable
	return (p.Scope == Balance && movable) || part.copies(from, to) <= 0
}

// destination returns the broker on which a replica that must leave from serves the goals best, or
// nil if allowed rejects all. from is nil for an additional replica.
func (p *planner) destination(part *partition, from *broker, allowed func(*broker) bool) *broker {
	counts := p.countsOf(part.topic)
	var best *broker
	var bestRank rank
	clear(p.mates)
	for _, r := range part.now {
		p.mates[r.rack] += oneIf(r.broker != from && !part.isLost(r.broker))
	}
	for _, b := range p.open {
		r := rank(p.mates[b.rack]).thenIf(b.headroom[low] < part.bytes).then(int(counts[b.index]))
		better := best == nil || r < bestRank || (r == bestRank && p.compareLoad(part.bytes, b, best) < 0)
		if better && b.accepts(part) && allowed(b) {
			best, bestRank = b, r
		}
	}
	return best
}

// compareLoad orders brokers by the load that a replica of the given size affects most.
func (p *planner) compareLoad(bytes int64, a, b *broker) int {
	if a.replicas == b.replicas || (bytes > p.band.cheapBytes && a.bytes != b.bytes) {
		return cmp.Compare(a.bytes, b.bytes)
	}
	return a.replicas - b.replicas
}
