package placement

// substitutesMax limits the partitions that are tried in place of one move.
const substitutesMax = 64

// trim cancels the balancing moves that later steps have made unnecessary, and replaces others with
// cheaper ones. It reports whether it changed the plan.
func (p *planner) trim() bool {
	before := p.steps
	for part := range p.largestFirst() {
		if part.reason == "" || part.bytes <= p.band.cheapBytes {
			continue
		}
		for _, origin := range part.before {
			for _, r := range part.now {
				isMove := origin.Role == Open && !part.wasOn(r.broker)
				if isMove && p.canBalance(part, r.broker, origin.broker) {
					p.cancel(part, origin.broker, r.broker)
				}
			}
		}
	}
	return p.steps != before
}

// cancel takes back the move of a replica, if no goal suffers or a cheaper move can stand in.
func (p *planner) cancel(part *partition, origin, target *broker) {
	slack := p.band.slack(target, origin)
	if part.bytes <= slack && part.keepsSpread(target, origin) {
		p.move(part, target, origin, part.reason)
		return
	}
	candidates := part.topic.partitions
	candidates = candidates[firstOfSize(candidates, part.bytes-slack):]
	for _, other := range candidates[:min(len(candidates), substitutesMax)] {
		if !origin.holds(other) || other.cost(origin, target) >= part.bytes {
			continue
		}
		if other.bytes-part.bytes <= p.band.slack(origin, target) && p.canBalance(other, origin, target) {
			reason := ForSpread
			if part.reason == ForBytes {
				reason = ForBytes
			}
			p.move(other, origin, target, reason)
			p.move(part, target, origin, reason)
			return
		}
	}
}
