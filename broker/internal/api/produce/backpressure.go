package produce

import (
	"errors"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// leaveWindow removes the request immediately from its connection's backpressure window, which
// limits the bytes that are not replicated yet.
func (p *produce) leaveWindow() {
	if p.sample.Bytes > 0 {
		p.ticket.Session.MoveWindow(0, p.sample)
	}
}

// appendedBatch identifies a batch, which is replicated once the high watermark exceeds baseOffset.
type appendedBatch struct {
	id         kafka.TopicPartition
	baseOffset kafka.Offset
}

// leaveWindowWhenReplicated removes the request from the window once the ISR has its batches. All
// legs must have returned.
func (p *produce) leaveWindowWhenReplicated() {
	if p.sample.Bytes == 0 || p.request.Acks == -1 {
		p.leaveWindow()
		return
	}
	h := p.handler
	session := p.ticket.Session
	sample := p.sample
	byShard := make([][]appendedBatch, len(p.legs))
	for i := range p.entries {
		e, outcome := &p.entries[i], &p.response.Partitions[i]
		if outcome.Error == kafka.None {
			byShard[e.shard] = append(byShard[e.shard], appendedBatch{e.id, outcome.BaseOffset})
		}
	}
	h.World.Loop.Spawn("await replication", func(t *task.Task) {
		for shard, batches := range byShard {
			if len(batches) > 0 {
				h.shards.On(t, shard, "await replication", func(t *task.Task, owner *Handler) {
					owner.awaitReplicated(t, batches)
				})
			}
		}
		session.MoveWindow(0, sample)
	})
}

// awaitReplicated waits until the healthy followers have replicated the batches.
func (h *Handler) awaitReplicated(t *task.Task, batches []appendedBatch) {
	lag := kafka.Milliseconds(h.Node.Cluster.LagMs)
	recheck := session.WindowHorizon(lag) / 2
	for _, b := range batches {
		hosted := h.partitions.Get(b.id)
		end := b.baseOffset + 1
		for hosted != nil && hosted.Replicating(t.Now(), end, lag) {
			err := hosted.AwaitAcknowledged(t, end, t.Now().Plus(recheck))
			if !errors.Is(err, task.ErrDeadline) {
				break
			}
		}
	}
}
