package sharepartition

import "odradek/core/kafka"

// Deadline returns when Expire next has work, or kafka.Never.
func (p *Partition) Deadline() kafka.Instant { return p.deadline }

// Expire ends the locks and backoffs that are due, and returns the number of expired locks.
func (p *Partition) Expire(now kafka.Instant) (locks int64) {
	if now < p.deadline {
		return 0
	}
	for i := range p.spans {
		switch s := &p.spans[i]; {
		case s.until > now:
		case s.State == Acquired:
			locks += s.Len()
			p.release(s)
			p.backOff(s, now)
		case s.delayed:
			s.delayed, s.until = false, 0
		}
	}
	p.commit()
	return locks
}

// EndSession releases the locks of a session and of the member's earlier sessions, and returns the
// number released. If the session was lost rather than closed, redelivery waits for the backoff,
// because one of the records may have crashed the consumer.
func (p *Partition) EndSession(now kafka.Instant, h *Holder, lost bool) (locks int64) {
	for i := range p.spans {
		s := &p.spans[i]
		if s.State != Acquired || s.holder.Member != h.Member || s.holder.Session > h.Session {
			continue
		}
		locks += s.Len()
		if p.release(s); lost {
			p.backOff(s, now)
		}
	}
	p.commit()
	return locks
}

// release ends a delivery that has not succeeded.
func (p *Partition) release(s *span) {
	if s.Deliveries >= p.Config.DeliveryLimit {
		p.discard(s)
	} else {
		s.transition(Available)
	}
}

func (p *Partition) backOff(s *span, now kafka.Instant) {
	if s.State == Available && s.Deliveries > 0 && p.Config.Backoff > 0 {
		s.delayed, s.until = true, now.Plus(p.Config.delay(s.Deliveries))
	}
}

func (p *Partition) discard(s *span) {
	if p.Config.DeadLetters {
		s.transition(Archiving)
	} else {
		s.transition(Archived)
	}
}
