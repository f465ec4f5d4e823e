package placement

import (
	"cmp"
	"math"
	"slices"
)

const (
	// reliefPercentMin is the share of a directory that a relief must free if it cannot succeed.
	reliefPercentMin = 1
	// overshootPercent is how much more than necessary a relief moves to save further moves.
	overshootPercent = 5
)

// relief has the replicas that are to leave a directory.
type relief struct {
	source     replica
	partitions []*partition
}

// relieveDisks takes nearly full directories down to the low watermark.
func (p *planner) relieveDisks() {
	p.repeat(func() { p.relieve(true) })
	p.repeat(func() { p.relieve(false) })
}

// relieve moves replicas out of directories, either within their brokers or to other brokers. The
// fullest directory always goes next, so that they share destinations that cannot take everything.
func (p *planner) relieve(local bool) {
	var reliefs []*relief
	for _, b := range p.brokers {
		for i := range b.dirs {
			if partitions := p.evictions(replica{b, i}, local); len(partitions) > 0 {
				reliefs = append(reliefs, &relief{replica{b, i}, partitions})
			}
		}
	}
	for len(reliefs) > 0 {
		r := slices.MaxFunc(reliefs, func(a, b *relief) int { return cmp.Compare(a.usage(), b.usage()) })
		p.evict(r.partitions[0], r.source.broker, local)
		r.partitions = r.partitions[1:]
		reliefs = slices.DeleteFunc(reliefs, func(r *relief) bool { return len(r.partitions) == 0 })
	}
}

// usage is in parts per million.
func (r *relief) usage() int64 {
	dir := &r.source.dirs[r.source.dir]
	return scale(max(dir.finalBytes, 0), 1_000_000, dir.TotalBytes)
}

func (p *planner) movesLocally(b *broker) bool { return p.LocalMoves && b.Role == Open }

// evictions returns the partitions that should leave a directory.
func (p *planner) evictions(source replica, local bool) []*partition {
	dir := &source.dirs[source.dir]
	if !dir.needsRelief() || (local && !p.movesLocally(source.broker)) {
		return nil
	}
	held := p.heldIn(source)
	excess := dir.excess(totalBytes(held))
	if excess <= 0 {
		return nil
	}
	racks := p.roomiestOfRacks(low)
	candidates := slices.DeleteFunc(held, func(part *partition) bool {
		stays := part.Freedom != Movable && part.wasOn(source.broker)
		return stays || !p.canEvict(part, source.broker, local, racks)
	})
	if available := totalBytes(candidates); available < excess && !dir.isWorthFreeing(available) {
		return nil
	}
	return cover(candidates, excess)
}

// heldIn returns the partitions that have data in a directory.
func (p *planner) heldIn(source replica) []*partition {
	var held []*partition
	for part := range p.heldBy(source.broker, 1) {
		if slices.Contains(part.now, source) {
			held = append(held, part)
		}
	}
	return held
}

// excess returns the bytes that should leave. If other files put the low watermark out of reach,
// the replicas keep half of the space below the high one. If there is none, no move would help.
func (d *directory) excess(replicaBytes int64) int64 {
	otherBytes := d.finalBytes - replicaBytes
	switch {
	case otherBytes <= d.limit[low]:
		return d.finalBytes - d.limit[low]
	case otherBytes <= d.limit[high]:
		return replicaBytes - (d.limit[high]-otherBytes)/2
	}
	return 0
}

// isWorthFreeing reports whether the bytes make a difference, although they are not the excess.
func (d *directory) isWorthFreeing(bytes int64) bool {
	aboveHigh := d.finalBytes - d.limit[high]
	return (aboveHigh > 0 && bytes >= aboveHigh) || bytes >= percentOf(d.TotalBytes, reliefPercentMin)
}

// canEvict reports whether a replica has somewhere to go. racks is from roomiestOfRacks.
func (p *planner) canEvict(part *partition, from *broker, local bool, racks []*broker) bool {
	if part.isLost(from) {
		return false
	}
	if local {
		_, headroom := from.roomiestDir(low)
		return part.bytes <= headroom
	}
	suits := func(b *broker) bool { return part.bytes <= b.headroom[low] && part.keepsRacks(from, b) }
	return slices.ContainsFunc(racks, suits) && slices.ContainsFunc(p.open, func(b *broker) bool {
		return suits(b) && b.accepts(part) && b.fits(part, low)
	})
}

// evict moves a replica out of its directory, unless earlier moves have taken its destinations.
func (p *planner) evict(part *partition, from *broker, local bool) {
	if local {
		if dir, headroom := from.roomiestDir(low); headroom >= part.bytes {
			p.put(part, from, replica{from, dir}, ForDisk)
		}
		return
	}
	to := p.destination(part, from, func(b *broker) bool {
		return b.fits(part, low) && part.keepsRacks(from, b)
	})
	if to != nil {
		p.move(part, from, to, ForDisk)
	}
}

// cover returns partitions that add up to little more than the given bytes, largest first, or all
// if they are too few. It takes each one that leaves a remainder, and tries each other as the last.
func cover(candidates []*partition, bytes int64) []*partition {
	var taken []*partition
	var last *partition
	count := 0
	overshoot := int64(math.MaxInt64)
	remainder := bytes
	for _, part := range slices.Backward(candidates) {
		if part.bytes < remainder {
			taken = append(taken, part)
			remainder -= part.bytes
		} else if part.bytes-remainder < overshoot {
			count, last = len(taken), part
			overshoot = part.bytes - remainder
		}
		if overshoot <= percentOf(bytes, overshootPercent) {
			break
		}
	}
	if last == nil {
		return taken
	}
	return append(taken[:count], last)
}

func totalBytes(list []*partition) int64 {
	var total int64
	for _, part := range list {
		total += part.bytes
	}
	return total
}

// diskObstacle returns why a directory stays above the high watermark.
func (p *planner) diskObstacle(source replica) Cause {
	held := p.heldIn(source)
	if source.dirs[source.dir].excess(totalBytes(held)) <= 0 {
		return NoSpace
	}
	from := source.broker
	racks := p.roomiestOfRacks(low)
	cause := NoBroker
	for _, part := range held {
		if part.Freedom == Pinned {
			locally := p.movesLocally(from) && p.canEvict(part, from, true, racks)
			if locally || p.canEvict(part, from, false, racks) {
				return IsPinned
			}
		}
		suits := func(b *broker) bool { return b.accepts(part) && part.keepsRacks(from, b) }
		if cause == NoBroker && slices.ContainsFunc(p.open, suits) {
			cause = NoSpace
		}
	}
	return cause
}
