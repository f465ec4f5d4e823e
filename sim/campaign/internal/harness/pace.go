package harness

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/fault"
)

// Faults arrive faster than a cluster recovers, and a fault that hits a cluster without traffic
// tests little. So most cluster runs are paced, which means:
//   - When no writes succeed (an outage), new faults are suspended until writes have succeeded for
//     a while. The fault phase is extended by that time, and the harness ends most outages early.
//   - Most connections have short timeouts, so clients quickly abandon a dead broker.
//   - Clients run at full speed just before a fault and just after a leader change, and more slowly
//     in between, which bounds the cost of a run.
const (
	// paceInterval is the resolution at which progress is measured.
	paceInterval = 100 * time.Millisecond
	// resumeAfter is how many intervals with acknowledged writes end a suspension.
	resumeAfter = 4
	// suspendAfter is how long writes stall before faults are suspended. Until then faults overlap.
	suspendAfter = 2 * paceInterval
	// The harness normally ends an outage after shortOutage. One out of longOutageOneIn outages lasts
	// for longOutage, which exceeds the default timeouts.
	shortOutage     = 3 * paceInterval
	longOutage      = 20 * paceInterval
	longOutageOneIn = 4
	// During one out of overlapOneIn outages, faults that are triggered by state transitions or
	// messages are not suspended. This is because elections, truncations and coordinator loads mostly
	// happen during outages.
	overlapOneIn = 2
	// setupFaultTime is how long faults may delay the initial topics.
	setupFaultTime = 2 * time.Second
	// extensionMax bounds the time added to the fault phase to make up for suspensions. pacedTimeMax
	// bounds the phase's length before that addition.
	extensionMax = 2 * time.Second
	pacedTimeMax = 5 * time.Second
	// Clients run at full speed for hurryBefore before a fault and for hurryAfter after a leader
	// change. At other times their pauses are multiplied by slowdown, up to slowPauseMax.
	hurryBefore  = 15 * time.Millisecond
	hurryAfter   = 15 * time.Millisecond
	slowdown     = 10
	slowPauseMax = 60 * time.Millisecond
	// shortRequestTimeout exceeds the longest wait of a consumer's fetch. One out of longTimeoutOneIn
	// connections keeps the default timeout, client.RequestTimeout, and so receives the late responses
	// of a deposed leader.
	shortDialTimeout    = 50 * time.Millisecond
	shortRequestTimeout = 350 * time.Millisecond
	longTimeoutOneIn    = 6
)

// Activity measures how busy the clients of a run were during its fault phase.
type Activity struct {
	// Intervals is the length of the phase in units of 100 ms. BusyIntervals counts those in which a
	// write was acknowledged.
	Intervals, BusyIntervals int
	// Faults counts the scheduled faults that fired. BusyFaults counts those that fired in a busy
	// interval or in the interval after one.
	Faults, BusyFaults int
}

// pace is the state of the fault phase.
type pace struct {
	Activity
	// active is set from the start of the fault phase of a paced run.
	active bool
	// end is when the fault phase ends, or 0 before it. Suspensions extend it, but not beyond latest.
	end, latest kafka.Instant
	// followed is set once a branch has set end, and quiet if the branch has suspended the faults.
	followed, quiet bool
	// inOutage is set during RunOutage.
	inOutage bool
	// acknowledged is set once a write has succeeded in the current interval.
	acknowledged bool
	hurryUntil   kafka.Instant
	// intervalsLeft is the number of busy intervals needed to end the current suspension.
	intervalsLeft int
	// exempt holds the fault kinds that the current suspension does not cover.
	exempt fault.Set
	// stalled is the time since the last busy interval, and outage is how long the current outage may
	// last. When stalled reaches that limit, the harness ends the outage.
	stalled, outage time.Duration
	draw            chance.Stream
}

// PaceSetup allows faults to delay the creation of the initial topics for up to setupFaultTime, and
// then suspends the faults. Otherwise setup could time out and end all faults permanently, and the
// run would have no fault phase.
func (r *Run) PaceSetup() {
	if r.Shape.IsPaced() {
		r.Shape.FaultDuration = min(r.Shape.FaultDuration, pacedTimeMax)
		r.World.RunWhile(r.World.Now().Plus(setupFaultTime), func() bool { return !r.TopicsCreated })
		r.World.Plan().Suspend(disruptive())
	}
}

// RunFaults runs the fault phase.
func (r *Run) RunFaults() {
	p, plan := &r.pace, r.World.Plan()
	p.active, p.draw = r.Shape.IsPaced(), chance.New(r.Shape.Seed, "outages")
	p.end = r.World.Now().Plus(r.Shape.FaultDuration)
	p.latest = p.end.Plus(extensionMax)
	for r.World.Now() < p.end && r.World.Failure() == nil {
		if plan.Suspend(0); p.quiet {
			plan.Suspend(disruptive())
		} else if p.intervalsLeft > 0 {
			plan.Suspend(disruptive() &^ p.exempt)
			p.end = min(p.latest, p.end.Plus(paceInterval))
		}
		wasBusy, before := p.acknowledged, scheduledFired(plan)
		p.acknowledged = false
		r.World.RunUntil(min(p.end, r.World.Now().Plus(paceInterval)))
		p.count(scheduledFired(plan)-before, wasBusy)
		if p.active && p.advance() && !p.quiet {
			r.World.Relieve()
		}
	}
}

// InFaultPhase reports whether RunFaults is running.
func (r *Run) InFaultPhase() bool { return r.pace.end > 0 && !r.Healed }

// Follow makes the fault phase end after d, so that clients can expose what a branch has done. If
// quiet is set, no more random faults occur and no outage is ended early. Follow has no effect
// outside the fault phase.
func (r *Run) Follow(d time.Duration, quiet bool) {
	if !r.InFaultPhase() {
		return
	}
	p := &r.pace
	p.end = r.World.Now().Plus(d)
	p.latest, p.followed, p.quiet = p.end, true, quiet
	if r.hurry(); quiet {
		r.World.Plan().Suspend(disruptive())
	}
}

// Followed reports whether a branch has ended the fault phase.
func (r *Run) Followed() bool { return r.pace.followed }

// disruptive returns the fault kinds that a suspension covers: all except the effects of a crash,
// and the errors at call sites, which hit only one node.
func disruptive() fault.Set {
	kinds := fault.Set(0).With(fault.NodeCrashInRecovery, fault.DiskStartError)
	for _, k := range fault.All() {
		if k.Describe().Moment != fault.Crashing && k != fault.DiskErrorAtCallSite {
			kinds = kinds.With(k)
		}
	}
	return kinds
}

// scheduledFired counts the scheduled faults that have fired.
func scheduledFired(plan *fault.Plan) (fired int) {
	for k := range fault.Kinds {
		if k.Describe().Moment == fault.Scheduled {
			fired += int(plan.Tally(k).Fired)
		}
	}
	return fired
}

// count records the interval that has just ended.
func (p *pace) count(faults int, wasBusy bool) {
	p.Intervals++
	p.Faults += faults
	if p.acknowledged {
		p.BusyIntervals++
	}
	if p.acknowledged || wasBusy {
		p.BusyFaults += faults
	}
}

// advance updates the suspension after an interval, and reports whether to end the outage now.
func (p *pace) advance() (relieve bool) {
	if p.acknowledged {
		p.intervalsLeft, p.stalled = max(0, p.intervalsLeft-1), 0
		return false
	}
	if p.stalled == 0 {
		if p.exempt = 0; p.draw.OneIn(overlapOneIn) {
			p.exempt = p.exempt.With(fault.NodeAfterTransition, fault.NetworkHold)
		}
		if p.outage = shortOutage; p.draw.OneIn(longOutageOneIn) {
			p.outage = longOutage
		}
	}
	if p.stalled += paceInterval; p.stalled >= suspendAfter {
		p.intervalsLeft = resumeAfter
	}
	return p.stalled%p.outage == 0
}

// noteProgress records a response that acknowledges a write.
func (r *Run) noteProgress(response kmsg.Response) {
	produce, ok := response.(*kmsg.ProduceResponse)
	if !ok {
		return
	}
	for i := range produce.Topics {
		for j := range produce.Topics[i].Partitions {
			r.pace.acknowledged = r.pace.acknowledged || produce.Topics[i].Partitions[j].ErrorCode == 0
		}
	}
}

// hurry makes clients run at full speed for hurryAfter.
func (r *Run) hurry() { r.pace.hurryUntil = r.World.Now().Plus(hurryAfter) }

// paced stretches a client's pause, unless a fault or a leader change is near.
func (r *Run) paced(pause time.Duration) time.Duration {
	now := r.World.Now()
	if !r.pace.active || now < r.pace.hurryUntil {
		return pause
	}
	if r.pace.inOutage || (r.steady != nil && now < r.steady.earliest) {
		return max(pause, lingerPause)
	}
	slow := min(slowdown*pause, slowPauseMax)
	if r.pace.intervalsLeft == 0 {
		slow = min(slow, r.World.NextFault().Since(now)-hurryBefore)
	}
	return max(pause, slow)
}

// timeouts returns the function that chooses the timeouts of the actor's connections, or nil if the
// run is not paced.
func (a *Actor) timeouts() func() (dial, request time.Duration) {
	if !a.Run.Shape.IsPaced() {
		return nil
	}
	draw := chance.New(a.Run.Shape.Seed, "timeouts of "+a.Name)
	return func() (dial, request time.Duration) {
		if a.ShortTimeouts && !draw.OneIn(longTimeoutOneIn) {
			return shortDialTimeout, shortRequestTimeout
		}
		return shortDialTimeout, client.RequestTimeout
	}
}

// Activity returns how busy the clients were during the fault phase.
func (r *Run) Activity() Activity { return r.pace.Activity }
