package healer

import (
	"slices"
	"time"

	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

// The maximum time between steps while moves run, and otherwise.
const (
	busyStep = 100 * time.Millisecond
	idleStep = time.Second
)

// Healer is the state of one active controller.
type Healer struct {
	log   env.Log
	trace env.Trace
	began kafka.Instant

	// state is the cluster as of the last step.
	*state
	reports map[kafka.BrokerID]*report
	// returnedAt has when each broker last became active, or directory came online, in this term.
	returnedAt map[ledger.Place]kafka.Instant
	// stalledAt has when each broker last had a stalled directory in this term.
	stalledAt map[kafka.BrokerID]kafka.Instant
	// manual are the reported replicas that await their pin.
	manual []kafka.TopicPartition

	pausedUntil kafka.Instant
	// changedAt is the last time that a broker stopped or started, or an operator moved a partition.
	// relabelledAt is the last change of a rack, or Never.
	changedAt, relabelledAt kafka.Instant

	// plan is nil until the first Job has finished.
	plan *plan
	// revision counts the events that outdate a plan, other than changes of the state.
	revision int
	// unevenSince is the time since which all plans have only evened out bytes, or Never.
	unevenSince kafka.Instant

	// moves mirrors the ledger. arrived has the completed moves that reports may not reflect yet.
	moves, arrived []*move
	backoffs       []backoff
	// failing lists the topics whose last move has failed, in the order of those failures.
	failing []kafka.TopicID
	history history
}

// Voter is a member of the quorum other than the leader.
type Voter struct {
	ID kafka.BrokerID
	// Heard is the time of its last fetch.
	Heard kafka.Instant
}

// New returns the healer of a new active controller.
func New(v controller.View, log env.Log, trace env.Trace) *Healer {
	h := &Healer{log: log, trace: trace, began: v.Now, changedAt: v.Now,
		relabelledAt: kafka.Never, unevenSince: kafka.Never,
		reports:    map[kafka.BrokerID]*report{},
		stalledAt:  map[kafka.BrokerID]kafka.Instant{},
		returnedAt: map[ledger.Place]kafka.Instant{}}
	h.history.totals = map[total]int64{}
	h.state = h.readState(v, nil)
	h.pausedUntil = v.Now.Plus(h.pause)
	if len(h.unsupported) == 0 {
		h.absences = ledger.Absences(v.Image)
	}
	for _, entry := range ledger.Moves(v.Image) {
		h.track(entry, v)
	}
	return h
}

// Step returns the next records to propose. The caller must hold the controller's lock until it has
// proposed them. If that fails, a later step or plan repeats them.
func (h *Healer) Step(v controller.View, voters []Voter) []record.Record {
	before := h.state
	h.state = h.readState(v, voters)
	h.timeAbsences(before)
	h.noteStalls()
	h.dropExpired()
	records := slices.Concat(h.storeAbsences(), h.countDownPause(), h.deleteSettledDebts())
	// Each of these sees the image from before the step, so only one may change partitions or marks.
	changes := h.updateMarks()
	if len(changes) == 0 {
		changes = h.superviseMoves()
	}
	if len(changes) == 0 {
		changes = h.startMoves()
	}
	h.logChanges()
	return append(records, changes...)
}

// Wait returns the time until the next step.
func (h *Healer) Wait() time.Duration {
	if len(h.moves) > 0 || (h.mayMove() && h.plan.hasWork()) {
		return busyStep
	}
	return min(h.Interval, idleStep)
}

// mayMove reports whether any move may start.
func (h *Healer) mayMove() bool { return h.plan != nil && h.executes() && !h.isPaused() }

func (h *Healer) isPaused() bool { return h.Now < h.pausedUntil || len(h.massFailure) > 0 }

// isStarting reports whether a new controller still waits to hear from all brokers.
func (h *Healer) isStarting() bool {
	if h.Mode == healingconfig.Off {
		return false // they do not report
	}
	return h.plan == nil && h.Now.Since(h.began) < h.reportAgeMax() && !h.hasAllReports()
}

// timeToSettle returns how long rack repairs and balancing must still wait.
func (h *Healer) timeToSettle() time.Duration {
	wait := max(h.settleTime()-h.Now.Since(h.changedAt), 0)
	if h.relabelledAt != kafka.Never {
		wait = max(wait, h.delay-h.Now.Since(h.relabelledAt))
	}
	for _, a := range h.absences {
		if h.Image.ReplicaCount(a.Broker) > 0 {
			wait = max(wait, h.delay-a.Elapsed)
		}
	}
	return wait
}

func (h *Healer) dropExpired() {
	h.arrived = slices.DeleteFunc(h.arrived,
		func(m *move) bool { return h.Now.Since(m.endedAt) > 2*h.reportAgeMax() })
	h.backoffs = slices.DeleteFunc(h.backoffs, func(b backoff) bool { return h.Now >= b.until })
}

// summary returns the overall state.
func (h *Healer) summary(hasObstacles bool) healing.State {
	switch {
	case h.Mode == healingconfig.Off:
		return healing.Off
	case h.isPaused():
		return healing.Paused
	case len(h.moves) > 0:
		return healing.Moving
	case h.plan == nil:
		return healing.Starting
	case h.plan.size() > 0 && !h.executes():
		return healing.Proposing
	case h.plan.size() > 0 || h.timeToSettle() > 0 || h.plan.deferred || h.plan.returnsIn > 0:
		return healing.Waiting
	case h.plan.wasUsed || h.isPlanOutdated():
		return healing.Waiting // for the next plan
	case hasObstacles:
		return healing.Blocked
	}
	return healing.Idle
}
