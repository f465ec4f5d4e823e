package walltime

import (
	"time"

	"odradek/core/kafka"
)

// Source is the origin of a baseline. The values are stored.
type Source uint8

const (
	// NoSource means that the node is new.
	NoSource Source = iota
	// Inferred is the time of the last metadata record. The node may have run long after it.
	Inferred
	// Recorded is the time that the previous process stored last.
	Recorded
	// Observed is a time that this process has trusted.
	Observed
)

// Arbiter is the state machine that decides on a node's system clock. Each Check elects a time,
// which on a standalone node is that of the system clock, and then applies the first matching rule:
//
//	too few nodes respond                        keep the verdict, unless the clock has stepped
//	no time has a majority                       Disputed
//	this node is new, and older ones undecided   Unconfirmed
//	the elected time matches the baseline        keep the baseline
//	it is earlier than the baseline              accept it, because that deletes nothing
//	it has been stable for the probation         accept it
//	it agrees with the baseline                  Trusted, but data expires by the baseline
//	another node already trusts it               accept it
//	otherwise                                    Probation
//
// A system clock that disagrees with the elected time is Wrong.
type Arbiter struct {
	verdict Verdict
	source  Source
	// candidate is the time on probation, and candidateSince is kafka.Never if there is none.
	candidate      Origin
	candidateSince kafka.Instant
	// elected is the result of the last election or, in a dispute, another node's clock.
	elected Origin
}

// NewArbiter returns the Arbiter of a starting node.
func NewArbiter(baseline Origin, source Source) *Arbiter {
	known := source != NoSource
	return &Arbiter{source: source, candidateSince: kafka.Never, verdict: Verdict{Status: Unconfirmed,
		Baseline: baseline, Earliest: baseline, HasBaseline: known,
		Estimate: baseline, HasEstimate: known}}
}

// Verdict returns the result of the last Check.
func (j *Arbiter) Verdict() Verdict { return j.verdict }

// Source returns the source of the baseline.
func (j *Arbiter) Source() Source { return j.source }

// ProbationStart returns when the current probation began, or kafka.Never.
func (j *Arbiter) ProbationStart() kafka.Instant { return j.candidateSince }

// ErrorMs returns how far a clock is ahead of the time that this node compares clocks with.
func (j *Arbiter) ErrorMs(system Origin) int64 {
	switch v := &j.verdict; {
	case v.Status.Disagrees():
		return int64(system - j.elected)
	case v.HasBaseline:
		return int64(system - v.Earliest)
	}
	return 0
}

// Reading returns this node's response to a poll, without its gaps.
func (j *Arbiter) Reading(system Origin) Reading {
	status, _ := j.verdict.apply(system)
	return Reading{System: system, Status: status, Steady: j.continues(system),
		HasHistory: j.source >= Recorded}
}

// Change describes how a Check affects the node's Gaps.
type Change struct {
	// StepMs is the size of an accepted step, or 0.
	StepMs int64
	// Sponsor is set if a starting node has taken the time from a running one, whose gaps it must
	// adopt: the node's own downtime is no gap in the cluster's time.
	Sponsor *Reading
}

// Check updates the verdict.
func (j *Arbiter) Check(now kafka.Instant, system Origin, p *Poll, probation time.Duration) Change {
	v := &j.verdict
	// The nodes that have contradicted this one may be the ones that are missing.
	lostWitnesses := v.Status.Disagrees() && len(p.Readings) == 0 && p.Abstained < p.Requests
	if !p.hasQuorum() || lostWitnesses {
		v.Status, _ = v.apply(system)
		return Change{}
	}
	v.Witnessed = len(p.Readings) > 0
	v.HasEstimate = true
	tolerance := DriftMax
	if v.Status.Disagrees() {
		tolerance /= 2 // a clock at the limit must not move leadership back and forth
	}
	elected, ok := p.elect(j.Reading(system), tolerance)
	if !ok {
		v.Status = Disputed
		v.Estimate = p.latest(system)
		j.elected = p.Readings[0].System
		j.candidateSince = kafka.Never
		return Change{}
	}
	isOutvoted := !system.within(tolerance, elected)
	if !isOutvoted {
		elected = system
	}
	j.elected = elected
	if j.source < Recorded && p.awaitsSponsor(elected) {
		// As a sponsor, this node would end the others' probation and erase their gaps.
		v.Status = Unconfirmed
		v.Estimate = elected
		return Change{}
	}
	change := j.consider(now, p, probation)
	v.Earliest = p.earliest(v.Baseline)
	v.Status = Trusted
	v.Estimate = v.Baseline
	if !j.continues(elected) {
		v.Status = Probation
		v.Estimate = max(elected, v.Baseline)
	}
	if isOutvoted {
		v.Status = Wrong
	}
	return change
}

// consider moves the baseline to the elected time, unless that is on probation.
func (j *Arbiter) consider(now kafka.Instant, p *Poll, probation time.Duration) (change Change) {
	baseline := j.verdict.Baseline
	isStarting := j.source != Observed
	sponsor := p.sponsor(j.elected)
	isEarlier := j.elected < baseline && !j.elected.isUnset()
	isSponsored := sponsor != nil && !j.continues(j.elected)
	switch {
	case !isStarting && j.elected.Matches(baseline):
		j.candidateSince = kafka.Never
		return change
	case isStarting && sponsor != nil:
		change.Sponsor = sponsor
	case j.source == NoSource, isStarting && j.continues(j.elected):
	case j.source == Inferred && support(p.Readings, j.elected, DriftMax) > 0:
	case !isEarlier && !isSponsored && j.stableFor(now) < probation:
		return change
	case j.source != Inferred:
		change.StepMs = int64(j.elected - baseline)
	}
	j.verdict.Baseline = j.elected
	j.verdict.HasBaseline = true
	j.source = Observed
	j.candidateSince = kafka.Never
	return change
}

// continues reports whether a clock agrees with the baseline.
func (j *Arbiter) continues(clock Origin) bool {
	return j.source != NoSource && clock.Agrees(j.verdict.Baseline)
}

// stableFor puts the elected time on probation, and returns how long it has been so.
func (j *Arbiter) stableFor(now kafka.Instant) time.Duration {
	if j.candidateSince == kafka.Never || !j.elected.Matches(j.candidate) {
		j.candidate = j.elected
		j.candidateSince = now
	}
	return now.Since(j.candidateSince)
}
