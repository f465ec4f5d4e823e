package produce

import "odradek/core/task"

// A client can learn a new partition's leader from another node before the leader has opened the
// partition. An error would cost a retry backoff, and is fatal to some clients. So Produce and
// ListOffsets wait until the node has applied the metadata it has received, and retry once. They do
// not wait if no metadata is pending, as for a topic that was never created.
// A Fetch never waits. A request that does not wait gets a retriable error, as in Apache Kafka.

// shouldRetry reports whether to retry a request whose legs have returned. A retry is safe only if
// nothing was appended and no later request of the connection has started. Otherwise the retry
// could reorder batches.
func (p *produce) shouldRetry() bool {
	for i := range p.entries {
		e := &p.entries[i]
		if e.reachedLeader || !p.handler.partitions.MetadataMayLag(e.id, p.response.Partitions[i].Error) {
			return false
		}
	}
	return len(p.entries) > 0 && !p.retried && p.ticket.IsNewest()
}

// retry runs the request again after the metadata is applied. The connection is paused until the
// response.
func (h *Handler) retry(p *produce) {
	session := p.ticket.Session
	p.retried = true
	session.PauseUntilIdle()
	loop := h.World.Loop
	deadline := loop.Now().Plus(p.timeout)
	timer := loop.NewTimer(p.respond) // with the errors of the first attempt
	if p.request.Acks != 0 {
		timer.Set(max(deadline, loop.Now().Plus(sweepInterval)))
	}
	loop.Spawn("Produce that came early", func(t *task.Task) {
		h.cluster.AwaitReceivedMetadata(t)
		timer.Stop()
		if p.responded || session.Closed || h.Stopping {
			h.recycleProduce(p)
			return
		}
		p.timeout = max(0, deadline.Since(t.Now()))
		p.resetEntries()
		p.collect()
		h.sendLegs(p)
	})
}
