package produce

import (
	"slices"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// When a Produce times out, unacknowledged partitions fail with REQUEST_TIMED_OUT. As in Kafka,
// appended batches stay in the log and the response includes their base offsets.
//
// A remote leg is the part of a request that runs on a shard other than the connection's. That
// shard owns the leg's outcomes, so it tracks the leg in remoteLegs and sends a copy of the
// outcomes at the timeout. The copy arrives before the leg returns, so the request has not been
// recycled yet.

const (
	// produceSweepInterval is the interval between timeout checks. The timer runs only while requests
	// wait.
	produceSweepInterval = 250 * time.Millisecond
	// unlisted is the index of a leg that is not in remoteLegs.
	unlisted = -1
)

// sweepProduces responds to timed-out requests and reports timed-out remote legs. A request is kept
// until its legs return.
func (h *Handler) sweepProduces() {
	now := h.World.Loop.Now()
	for p := h.oldestProduce; p != nil; {
		next := p.next
		p.respondIfOverdue(now)
		p = next
	}
	for _, leg := range h.remoteLegs {
		if !leg.timeoutSent && leg.produce.request.Acks != 0 && leg.deadline <= now {
			leg.timeoutSent = true
			h.World.Shards.Send(leg.produce.handler.Index(), legTimedOut{leg, leg.outcomes()})
		}
	}
	if h.needsSweep() {
		h.produceSweep.Set(now.Plus(produceSweepInterval))
	}
}

// needsSweep reports whether any request or leg can still time out.
func (h *Handler) needsSweep() bool { return h.oldestProduce != nil || len(h.remoteLegs) > 0 }

// scheduleSweep starts the timer if it is idle. Call it before tracking a request or leg.
func (h *Handler) scheduleSweep() {
	if !h.needsSweep() {
		h.produceSweep.Set(h.World.Loop.Now().Plus(produceSweepInterval))
	}
}

// timeout returns the request's timeout. A negative one counts as 0.
func (p *produce) timeout() time.Duration {
	return time.Duration(max(0, p.request.TimeoutMillis)) * time.Millisecond
}

// isOverdue reports whether a request has timed out. acks=0 never does: it has no response, and
// only the legs' results determine whether to disconnect.
func (p *produce) isOverdue(now kafka.Instant) bool {
	return p.request.Acks != 0 && p.deadline <= now
}

// respondIfOverdue responds to a timed-out request once every leg's outcomes are known.
func (p *produce) respondIfOverdue(now kafka.Instant) {
	if p.responded || !p.isOverdue(now) {
		return
	}
	for i := range p.legs {
		leg := &p.legs[i]
		if len(leg.entries) > 0 && i != p.handler.Index() && !leg.returned && leg.late == nil {
			return
		}
	}
	p.respondTimedOut()
}

// respondTimedOut responds while legs are pending. It builds a separate response, because the legs
// still write to the original.
func (p *produce) respondTimedOut() {
	p.responded = true
	p.leaveWindow()
	var response wire.ProduceResponse
	for t := range p.request.Topics {
		topic := &p.request.Topics[t]
		if len(topic.Partitions) == 0 {
			continue // collect omits such topics too
		}
		response.AddTopic(topic.Name, topic.TopicID)
		for i := range topic.Partitions {
			outcome := response.AddPartition(topic.Partitions[i].Partition)
			late := p.outcome(len(response.Partitions) - 1)
			*outcome = late.partition
			if late.pending {
				outcome.Error = kafka.ErrRequestTimedOut
			}
		}
	}
	if p.handler.Counters != nil {
		p.count(&response)
	}
	p.send(&response)
}

// lateOutcome is the state of an entry at the timeout.
type lateOutcome struct {
	pending   bool
	partition wire.ProduceResponsePartition
}

// outcome returns the state of an entry. For a pending remote leg it reads the copy from
// legTimedOut.
func (p *produce) outcome(entry int) lateOutcome {
	e := &p.entries[entry]
	if e.id == (kafka.TopicPartition{}) || e.shard == p.handler.Index() || p.legs[e.shard].returned {
		return lateOutcome{e.pending, p.response.Partitions[entry]}
	}
	leg := &p.legs[e.shard]
	i, _ := slices.BinarySearch(leg.entries, entry)
	return leg.late[i]
}

// outcomes returns a copy of the leg's outcomes, in entry order.
func (leg *produceLeg) outcomes() []lateOutcome {
	all := make([]lateOutcome, len(leg.entries))
	for i, entry := range leg.entries {
		all[i] = lateOutcome{leg.produce.entries[entry].pending,
			leg.produce.response.Partitions[entry]}
	}
	return all
}

// legTimedOut carries a pending leg's outcomes to the connection's shard.
type legTimedOut struct {
	leg      *produceLeg
	outcomes []lateOutcome
}

func (m legTimedOut) arrive() {
	assert.That(!m.leg.returned, "a leg's timeout message arrives before the leg")
	m.leg.late = m.outcomes
	m.leg.produce.respondIfOverdue(m.leg.produce.handler.World.Loop.Now())
}

// listRemoteLeg tracks the timeout of a leg from another shard.
func (h *Handler) listRemoteLeg(leg *produceLeg) {
	assert.That(leg.index == unlisted, "a leg is listed once")
	h.scheduleSweep()
	leg.deadline = h.World.Loop.Now().Plus(leg.produce.timeout())
	leg.index = len(h.remoteLegs)
	h.remoteLegs = append(h.remoteLegs, leg)
}

// unlistRemoteLeg removes a leg from remoteLegs, if present.
func (h *Handler) unlistRemoteLeg(leg *produceLeg) {
	if leg.index == unlisted {
		return
	}
	last := len(h.remoteLegs) - 1
	moved := h.remoteLegs[last]
	h.remoteLegs[leg.index], moved.index = moved, leg.index
	h.remoteLegs[last] = nil
	h.remoteLegs = h.remoteLegs[:last]
	leg.index = unlisted
	if !h.needsSweep() {
		h.produceSweep.Stop()
	}
}

func (h *Handler) trackTimeout(p *produce) {
	h.scheduleSweep()
	p.prev, p.next = h.newestProduce, nil
	if h.newestProduce != nil {
		h.newestProduce.next = p
	} else {
		h.oldestProduce = p
	}
	h.newestProduce = p
}

func (h *Handler) untrackTimeout(p *produce) {
	if p.prev == nil && h.oldestProduce != p {
		return // the request never had to wait
	}
	if p.prev != nil {
		p.prev.next = p.next
	} else {
		h.oldestProduce = p.next
	}
	if p.next != nil {
		p.next.prev = p.prev
	} else {
		h.newestProduce = p.prev
	}
	p.prev, p.next = nil, nil
	if !h.needsSweep() {
		h.produceSweep.Stop()
	}
}
