package walltime

import (
	"cmp"
	"slices"
	"time"

	"odradek/core/order"
)

// Reading is what a node reports of its system clock.
type Reading struct {
	System Origin
	Status Status
	// Steady is set if the clock agrees with the node's own baseline.
	Steady bool
	// HasHistory is set if the node has ever trusted a time, and so can detect a step.
	HasHistory bool
	Gaps       Gaps
}

// Poll is the result of requesting the clocks of other nodes. It is zero on a standalone node.
type Poll struct {
	// Requests counts the requests.
	Requests int
	// Abstained counts the responses without a Reading, from Apache Kafka.
	Abstained int
	Readings  []Reading
}

// Confirms reports whether a majority trusts a time, whatever the missing responses are.
func (p *Poll) Confirms(system Origin) bool {
	return !system.isUnset() && 2*(1+support(p.Readings, system, DriftMax/2)) > 1+p.Requests
}

// hasQuorum reports whether this node and those that have responded are a majority.
func (p *Poll) hasQuorum() bool { return 2*(1+p.Abstained+len(p.Readings)) > 1+p.Requests }

// elect returns a clock that most clocks agree with: this node's, or else the earliest. An unset
// clock counts only if all are unset. Without a majority, clocks that have stepped do not count.
func (p *Poll) elect(own Reading, tolerance time.Duration) (Origin, bool) {
	all := append([]Reading{own}, p.Readings...)
	order.SortStable(all[1:], func(a, b Reading) int { return cmp.Compare(a.System, b.System) })
	if slices.ContainsFunc(all, func(r Reading) bool { return !r.System.isUnset() }) {
		all = slices.DeleteFunc(all, func(r Reading) bool { return r.System.isUnset() })
	}
	if elected, ok := majority(all, tolerance); ok {
		return elected, true
	}
	return majority(slices.DeleteFunc(all, func(r Reading) bool { return !r.Steady }), tolerance)
}

func majority(all []Reading, tolerance time.Duration) (Origin, bool) {
	for _, r := range all {
		if 2*support(all, r.System, tolerance) > len(all) {
			return r.System, true
		}
	}
	return 0, false
}

func support(all []Reading, candidate Origin, tolerance time.Duration) (votes int) {
	for _, r := range all {
		if r.System.within(tolerance, candidate) {
			votes++
		}
	}
	return votes
}

// sponsor returns the reading of a node that already trusts a time, or nil.
func (p *Poll) sponsor(elected Origin) *Reading {
	for i, r := range p.Readings {
		if r.Status == Trusted && r.System.Agrees(elected) {
			return &p.Readings[i]
		}
	}
	return nil
}

// awaitsSponsor reports whether nodes with a history have a time, but none trusts it yet.
func (p *Poll) awaitsSponsor(elected Origin) bool {
	return p.sponsor(elected) == nil && slices.ContainsFunc(p.Readings, func(r Reading) bool {
		return r.HasHistory && r.System.Agrees(elected)
	})
}

// earliest returns the minimum of the baseline and the clocks near it. Two clocks that agree with a
// third differ by up to twice DriftMax. One that is further behind must not hold back retention.
func (p *Poll) earliest(baseline Origin) Origin {
	earliest := baseline
	for _, r := range p.Readings {
		if r.System.within(2*DriftMax, baseline) {
			earliest = min(earliest, r.System)
		}
	}
	return earliest
}

func (p *Poll) latest(system Origin) Origin {
	for _, r := range p.Readings {
		system = max(system, r.System)
	}
	return system
}
