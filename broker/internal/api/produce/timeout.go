package produce

import (
	"slices"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/replica/partitions"
)

// When a Produce times out, unacknowledged partitions fail with REQUEST_TIMED_OUT. As in Kafka,
// appended batches stay in the log and the response includes their base offsets. Queued batches are
// still appended. acks=0 never times out, because it has no response.
//
// A leg's shard owns its outcomes, so that shard detects the timeout and reports a copy of them.
// The connection's shard responds once every leg has returned or reported.

const (
	// sweepInterval is the interval between timeout checks. The timer runs only while legs wait.
	sweepInterval = 250 * time.Millisecond
	// timedOutBytesMax limits a shard's queued requests that have timed out. The in-flight limit of a
	// connection no longer counts them.
	timedOutBytesMax = 64 << 20
)

// sweepLegs reports the legs that have timed out.
func (h *Handler) sweepLegs() {
	now := h.World.Loop.Now()
	h.sweep.Set(now.Plus(sweepInterval))
	for _, leg := range h.tracked {
		if leg.isOverdue(now) {
			leg.timedOut = true
			if leg.isQueued() {
				h.timedOutBytes += leg.produce.bodyBytes
			}
			leg.report(legTimedOut{leg, leg.outcomes()})
		}
		leg.interruptIfFutile()
	}
}

// isOverdue reports whether the leg has a timeout to report.
func (leg *produceLeg) isOverdue(now kafka.Instant) bool {
	return !leg.timedOut && leg.produce.request.Acks != 0 && leg.deadline <= now
}

// mayWait reports whether the leg may begin or continue a wait. If not, it discards the entry.
func (leg *produceLeg) mayWait() bool {
	return !leg.timedOut || leg.handler.timedOutBytes <= timedOutBytesMax
}

// discardEntry drops the next entry of a leg that has timed out. The client has to retry it anyway.
func (leg *produceLeg) discardEntry(hosted *partitions.Hosted) {
	b := headerOf(leg.nextEntry().records)
	if b != nil && b.ProducerID() >= 0 && !hosted.Log.KnowsProducer(b.ProducerID()) {
		leg.handler.noteRejection(hosted, b)
	}
	leg.failEntry(kafka.ErrRequestTimedOut, "")
}

// outcomes returns a copy of the leg's outcomes, in entry order.
func (leg *produceLeg) outcomes() []wire.ProduceResponsePartition {
	p := leg.produce
	all := make([]wire.ProduceResponsePartition, len(leg.entries))
	for i, entry := range leg.entries {
		all[i] = p.response.Partitions[entry]
		if p.entries[entry].pending {
			all[i].Error = kafka.ErrRequestTimedOut
		}
	}
	return all
}

type legTimedOut struct {
	leg      *produceLeg
	outcomes []wire.ProduceResponsePartition
}

func (m legTimedOut) arrive() {
	p := m.leg.produce
	m.leg.late = m.outcomes
	p.lateLegs++
	assert.That(p.lateLegs <= p.pendingLegs, "a leg reports its timeout once, before it returns")
	p.respondIfTimedOut()
}

// respondIfTimedOut responds if all pending legs have timed out. It builds a separate response,
// because those legs still write to the original.
func (p *produce) respondIfTimedOut() {
	if p.responded || p.lateLegs < p.pendingLegs {
		return
	}
	p.responded = true
	p.leaveWindow()
	response := wire.ProduceResponse{Topics: p.response.Topics}
	for i := range p.entries {
		leg := &p.legs[p.entries[i].shard]
		if at, found := slices.BinarySearch(leg.entries, i); found && leg.late != nil {
			response.Partitions = append(response.Partitions, leg.late[at])
		} else {
			response.Partitions = append(response.Partitions, p.response.Partitions[i])
		}
	}
	if p.handler.Counters != nil {
		p.count(&response)
	}
	p.send(&response)
}

// trackTimeout adds a leg to those that sweepLegs checks.
func (h *Handler) trackTimeout(leg *produceLeg) {
	now := h.World.Loop.Now()
	if len(h.tracked) == 0 {
		h.sweep.Set(now.Plus(sweepInterval))
	}
	leg.deadline = now.Plus(leg.produce.timeout)
	leg.index = len(h.tracked)
	h.tracked = append(h.tracked, leg)
}

func (h *Handler) untrackTimeout(leg *produceLeg) {
	assert.That(h.tracked[leg.index] == leg, "a leg that has waited is tracked")
	last := len(h.tracked) - 1
	moved := h.tracked[last]
	moved.index = leg.index
	h.tracked[leg.index] = moved
	h.tracked[last] = nil
	h.tracked = h.tracked[:last]
	if last == 0 {
		h.sweep.Stop()
	}
}
