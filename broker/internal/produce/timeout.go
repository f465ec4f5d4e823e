package produce

import (
	"slices"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// A Produce whose time is over is answered with REQUEST_TIMED_OUT for what is not
// acknowledged by then, and with the base offset where that was appended, as
// Kafka does: the client may look there. The appends stand.
//
// What a leg on another shard has come to belongs to that shard. It keeps a list of
// its remoteLegs, and tells the connection's shard when their time is over. The message
// comes before the leg itself, so that the request is still there.

const (
	// produceSweepInterval is how often unanswered requests are looked at for
	// time-outs; nothing is looked at while there are none.
	produceSweepInterval = 250 * time.Millisecond
	// unlisted is the place of a leg that is not in the list.
	unlisted = -1
)

// sweepProduces answers the requests whose time is over, and tells other shards of
// theirs. They are kept until their legs are home.
func (s *Handler) sweepProduces() {
	now := s.World.Loop.Now()
	for p := s.oldestProduce; p != nil; {
		next := p.next
		p.respondIfOverdue(now)
		p = next
	}
	for _, leg := range s.remoteLegs {
		if !leg.timeoutSent && leg.produce.request.Acks != 0 && leg.deadline <= now {
			leg.timeoutSent = true
			s.World.Shards.Send(leg.produce.handler.Index(), legTimedOut{leg, leg.outcomes()})
		}
	}
	if s.needsSweep() {
		s.produceSweep.Set(now.Plus(produceSweepInterval))
	}
}

// needsSweep reports whether anything waits that may become overdue.
func (s *Handler) needsSweep() bool { return s.oldestProduce != nil || len(s.remoteLegs) > 0 }

// scheduleSweep is called before something begins to wait.
func (s *Handler) scheduleSweep() {
	if !s.needsSweep() {
		s.produceSweep.Set(s.World.Loop.Now().Plus(produceSweepInterval))
	}
}

// isOverdue reports whether a request is to be answered with what there is. With
// acks=0 there is nothing to answer, and whether to hang up is known only when the
// legs are home.
func (p *produce) isOverdue(now kafka.Instant) bool {
	return p.request.Acks != 0 && p.deadline <= now
}

// respondIfOverdue answers once it is known what every leg has come to.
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

// respondTimedOut answers although legs are still away. It makes a response of its
// own, as theirs goes on.
func (p *produce) respondTimedOut() {
	p.responded = true
	p.leaveWindow()
	var response wire.ProduceResponse
	for t := range p.request.Topics {
		topic := &p.request.Topics[t]
		if len(topic.Partitions) == 0 {
			continue // as in collect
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

// lateOutcome is what is known of an entry when the time is over.
type lateOutcome struct {
	pending   bool
	partition wire.ProduceResponsePartition
}

// outcome is what is known of an entry. Those of a leg that is away on another
// shard are not looked at, but what that shard told of them.
func (p *produce) outcome(entry int) lateOutcome {
	e := &p.entries[entry]
	if e.id == (kafka.TopicPartition{}) || e.shard == p.handler.Index() || p.legs[e.shard].returned {
		return lateOutcome{e.pending, p.response.Partitions[entry]}
	}
	leg := &p.legs[e.shard]
	return leg.late[slices.Index(leg.entries, entry)]
}

// outcomes is a copy of what a leg has come to, in the order of its entries.
func (leg *produceLeg) outcomes() []lateOutcome {
	all := make([]lateOutcome, len(leg.entries))
	for i, entry := range leg.entries {
		all[i] = lateOutcome{leg.produce.entries[entry].pending,
			leg.produce.response.Partitions[entry]}
	}
	return all
}

// legTimedOut tells a leg's own shard what it has come to, while it is still away.
type legTimedOut struct {
	leg      *produceLeg
	outcomes []lateOutcome
}

func (m legTimedOut) arrive() {
	assert.That(!m.leg.returned, "what is told of a leg comes before it")
	m.leg.late = m.outcomes
	m.leg.produce.respondIfOverdue(m.leg.produce.handler.World.Loop.Now())
}

// listRemoteLeg lists a leg of another shard's request, which waits here.
func (s *Handler) listRemoteLeg(leg *produceLeg) {
	assert.That(leg.index == unlisted, "a leg is listed once")
	s.scheduleSweep()
	timeout := time.Duration(leg.produce.request.TimeoutMillis) * time.Millisecond
	leg.deadline = s.World.Loop.Now().Plus(timeout)
	leg.index = len(s.remoteLegs)
	s.remoteLegs = append(s.remoteLegs, leg)
}

// unlistRemoteLeg takes a leg off the list, if it is there.
func (s *Handler) unlistRemoteLeg(leg *produceLeg) {
	if leg.index == unlisted {
		return
	}
	last := len(s.remoteLegs) - 1
	moved := s.remoteLegs[last]
	s.remoteLegs[leg.index], moved.index = moved, leg.index
	s.remoteLegs[last] = nil
	s.remoteLegs = s.remoteLegs[:last]
	leg.index = unlisted
	if !s.needsSweep() {
		s.produceSweep.Stop()
	}
}

func (s *Handler) trackTimeout(p *produce) {
	s.scheduleSweep()
	p.prev, p.next = s.newestProduce, nil
	if s.newestProduce != nil {
		s.newestProduce.next = p
	} else {
		s.oldestProduce = p
	}
	s.newestProduce = p
}

func (s *Handler) untrackTimeout(p *produce) {
	if p.prev == nil && s.oldestProduce != p {
		return // it never had to wait
	}
	if p.prev != nil {
		p.prev.next = p.next
	} else {
		s.oldestProduce = p.next
	}
	if p.next != nil {
		p.next.prev = p.prev
	} else {
		s.newestProduce = p.prev
	}
	p.prev, p.next = nil, nil
	if !s.needsSweep() {
		s.produceSweep.Stop()
	}
}
