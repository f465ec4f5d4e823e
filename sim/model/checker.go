package model

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// statesMax limits the tracked states. Exceeding it means that the client has lost too many
// responses.
const statesMax = 256

// triedMax is the limit on Checker.tried. Above it, the checker must be reset with Reset. Most
// clients stay within a few hundred. Without the limit, checking would get slower and slower for a
// client that never learns the outcome of some requests.
const triedMax = 5000

// Checker checks the responses that one client receives.
//
// A sequential client calls OnResponse for each request. A client with concurrent requests on
// several connections also calls Sent. Checking is then deferred until no request is in flight,
// because only then are all outcomes and their possible orders known.
type Checker struct {
	broker Broker
	// states holds all states consistent with the responses so far.
	states []*Kafka
	// open holds the in-flight requests that were passed to Sent.
	open []*Exchange
	// moments holds the events that have not been checked yet.
	moments []moment
	// lastAlive is the send time of the latest answered request, when the broker is known to have been
	// up.
	lastAlive kafka.Instant
	// aliveAtRestart is the value of lastAlive at the last broker restart.
	aliveAtRestart kafka.Instant
	// past holds the most recently checked moments, for lookBack.
	past []past
	// tried is the total number of extra states tried so far. The first state tried for each response
	// is not counted.
	tried int
	// lost is set if a response could not be checked because there were too many possible states.
	lost bool
}

// moment is one event in a client's history.
type moment struct {
	kind momentKind
	x    *Exchange
	// after and before bound the time of a restart: it came later than after and earlier than before.
	// again is set if the client received no response from the previous broker process, which may
	// therefore have done nothing.
	after, before kafka.Instant
	again         bool
	// processes is the number of broker processes started between after and before.
	processes int
	// least and most are the clock readings on either side of a clock jump, with least <= most.
	least, most kafka.Timestamp
}

type momentKind int

const (
	sent momentKind = iota
	responded
	lost
	settled
	restarted
	jumped
)

// NewChecker returns a checker for a broker on which no name starts with prefix.
func NewChecker(prefix string, broker Broker) *Checker {
	j := &Checker{broker: broker}
	j.Reset(prefix)
	return j
}

// Reset discards all state. The client continues with a new name prefix.
func (j *Checker) Reset(prefix string) {
	j.states = []*Kafka{New(prefix, j.broker)}
	j.open, j.moments, j.past, j.lost, j.tried = nil, nil, nil, false, 0
}

// Some returns one of the states that are consistent with all checked responses. The caller must
// not modify it.
func (j *Checker) Some() *Kafka { return j.states[0] }

// Copy returns an independent copy of the checker.
func (j *Checker) Copy() *Checker {
	other := &Checker{broker: j.broker, open: slices.Clone(j.open), moments: slices.Clone(j.moments),
		lastAlive: j.lastAlive, aliveAtRestart: j.aliveAtRestart}
	for _, k := range j.states {
		other.states = append(other.states, copyOf(k))
	}
	return other
}

// Open returns the number of requests in flight.
func (j *Checker) Open() int { return len(j.open) }

// Lost reports whether there are too many possible states to continue. The caller must then call
// Reset.
func (j *Checker) Lost() bool {
	return j.lost || len(j.states) > statesMax || j.tried > triedMax
}

// Sent records that a request is in flight while the client sends others.
func (j *Checker) Sent(x *Exchange) {
	j.open = append(j.open, x)
	j.moments = append(j.moments, moment{kind: sent, x: x})
}

// OnResponse records a response. An error describes a mismatch in this response or in an earlier
// one whose check was deferred. The checker then continues as if the correct response had arrived.
func (j *Checker) OnResponse(x *Exchange) error {
	j.end(x)
	j.lastAlive = max(j.lastAlive, x.Called)
	j.moments = append(j.moments, moment{kind: responded, x: x})
	return j.checkPending()
}

// OnNoResponse records a request whose response is missing or inconclusive. It may have been
// applied, may be applied later, or may never be.
func (j *Checker) OnNoResponse(x *Exchange) error {
	j.end(x)
	if x.Seen != nil {
		inDoubt := *x
		inDoubt.Seen = nil
		for i := range j.moments {
			if j.moments[i].x == x {
				j.moments[i].x = &inDoubt
			}
		}
		x = &inDoubt
	}
	j.moments = append(j.moments, moment{kind: lost, x: x})
	return j.checkPending()
}

// end removes a request from open. A request that was not passed to Sent had no concurrent
// requests, so end records its send event now.
func (j *Checker) end(x *Exchange) {
	if at := slices.Index(j.open, x); at >= 0 {
		j.open = slices.Delete(j.open, at, at+1)
		return
	}
	j.moments = append(j.moments, moment{kind: sent, x: x})
}

// Restarted records that the broker has restarted the given number of times by now.
func (j *Checker) Restarted(now kafka.Instant, processes int) error {
	j.moments = append(j.moments, moment{kind: settled}, moment{kind: restarted, after: j.lastAlive,
		before: now, again: j.aliveAtRestart == j.lastAlive, processes: processes})
	j.aliveAtRestart = j.lastAlive
	return j.checkPending()
}

// ClockJumped records that the broker's clock jumped between least and most, in either direction.
// No request may be in flight.
func (j *Checker) ClockJumped(least, most kafka.Timestamp) error {
	j.moments = append(j.moments, moment{kind: jumped, least: least, most: most})
	return j.checkPending()
}

// Settled records that the unanswered requests can no longer be applied: each has either been
// applied already or never will be.
func (j *Checker) Settled() error {
	j.moments = append(j.moments, moment{kind: settled})
	return j.checkPending()
}

// checkPending checks all pending moments, unless a request is in flight.
func (j *Checker) checkPending() error {
	if len(j.open) > 0 {
		return nil
	}
	var wrong []error
	for _, m := range j.moments {
		if j.Lost() {
			break // further checks would be slow and inconclusive
		}
		j.remember(m)
		wrong = append(wrong, j.apply(m))
	}
	j.moments = nil
	return errors.Join(wrong...)
}

// apply advances the possible states past a moment.
func (j *Checker) apply(m moment) error {
	switch m.kind {
	case sent:
		for _, k := range j.states {
			k.Late = append(k.Late, m.x)
		}
	case responded:
		return j.explain(m.x)
	case lost:
		for _, k := range j.states {
			k.Sessions, k.SessionsLost = nil, true // the client must open new sessions
		}
		parts := j.partsOf(m.x)
		for _, k := range j.states {
			if at := slices.Index(k.Late, m.x); at >= 0 {
				k.Late = slices.Replace(k.Late, at, at+1, parts...)
			}
		}
	case settled:
		s := search{}
		s.from(j.states)
		j.lost = j.lost || s.overLimit()
		var next stateSet
		for _, k := range s.reached.all {
			k.Late = nil
			next.add(k)
		}
		j.states = next.all
	case restarted:
		for i, k := range j.states {
			j.states[i] = copyOf(k)
			j.states[i].newLeaders(m.again)
			j.states[i].restarted(m.after, m.before)
			for range m.processes {
				j.states[i].reloadTransactions()
			}
		}
	case jumped:
		j.states = afterJump(j.states, m.least, m.most)
	}
	return nil
}

// afterJump returns the states after a clock jump. Data may have expired according to the higher
// clock reading, and an unanswered request may have been applied at either reading.
func afterJump(states []*Kafka, least, most kafka.Timestamp) (all []*Kafka) {
	// wider maps each unanswered request to a copy with wider clock bounds. All states must share that
	// copy, because digests compare exchanges by pointer.
	wider := map[*Exchange]*Exchange{}
	for _, k := range states {
		next := copyOf(k)
		next.observeTrough(least)
		next.Jumps = append(slices.Clip(next.Jumps), least)
		next.advanceClock(most)
		for i, x := range next.Late {
			if x.Seen != nil || x.Silent {
				continue
			}
			if wider[x] == nil {
				one := *x
				one.WallFrom, one.WallUntil = min(x.WallFrom, least), max(x.WallUntil, most)
				wider[x] = &one
			}
			next.Late[i] = wider[x]
		}
		all = append(all, next)
	}
	return all
}

// explain keeps the states that are consistent with x's response, or returns the mismatch.
func (j *Checker) explain(x *Exchange) error {
	s := search{x: x}
	s.explain(j.states)
	j.tried += max(len(s.reached.all)-1, 0)
	j.lost = j.lost || s.overLimit()
	if len(s.consistent.all) > 0 {
		j.states = s.consistent.all
		return nil
	}
	if j.lost {
		return nil
	}
	if j.lookBack(x) {
		return nil
	}
	j.past = nil
	if s.fallback != nil {
		j.states = []*Kafka{s.fallback}
	}
	for _, k := range j.states {
		k.drop(x)
	}
	if s.mismatch == "" {
		s.mismatch = "answered too early: it has to wait, and nothing can have ended that"
	}
	return fmt.Errorf("%s v%d: %s\nasked: %s", kmsg.NameForKey(x.Request.Key()),
		x.Request.GetVersion(), s.mismatch, Show(x.Request))
}
