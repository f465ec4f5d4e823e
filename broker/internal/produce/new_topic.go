package produce

import "odradek/core/task"

// One node may tell a client who leads a new partition before the leader has opened it. The
// leader's refusal would cost the client a pause, and some clients give up at it. So a Produce or a
// ListOffsets that may have come too early waits for the metadata that its node has received and
// not applied yet, and is tried once more. Where there are none, as for a topic that nobody has
// made, it does not wait.

// shouldRetry reports whether a Produce whose legs are home gets its second try. Nothing of it was
// appended, and no later request of its connection has begun, which it would follow in the log.
func (p *produce) shouldRetry() bool {
	for i := range p.entries {
		e := &p.entries[i]
		if e.reachedLeader || !p.handler.partitions.MetadataMayLag(e.id, p.response.Partitions[i].Error) {
			return false
		}
	}
	return len(p.entries) > 0 && !p.retried && p.ticket.IsNewest()
}

// retry is that second try. The connection stands still until it is answered.
func (s *Handler) retry(p *produce) {
	session := p.ticket.Session
	p.retried = true
	session.PauseUntilIdle()
	s.World.Loop.Spawn("Produce that came early", func(t *task.Task) {
		s.cluster.AwaitReceivedMetadata(t)
		s.untrackTimeout(p)
		if p.responded || session.Closed || s.Stopping { // the sweep answers what is overdue
			s.recycleProduce(p)
			return
		}
		p.resetEntries()
		p.collect()
		s.sendLegs(p)
	})
}
