package campaign

import "odradek/core/kafka"

// checkCommitted looks into the brokers when one has acknowledged a batch: the batch is below the
// high watermark. From outside, an early acknowledgement only shows if the broker crashes before
// the commit. Runs in which a restart may lose records are left out.
func (p *idempotent) checkCommitted(s *stream, base kafka.Offset) {
	if v := p.run.invariants; v != nil {
		v.lookAtAcknowledged(s.topic.partition(s.partition), base)
		return
	}
	if shape := p.run.shape; shape.background || shape.bitRot {
		return
	}
	for _, shard := range p.run.cluster.nodes[0].Shards() {
		r := shard.Replica(s.topic.partition(s.partition))
		if r != nil && r.Leads() && r.HighWatermark() <= base {
			p.complain("%s-%d: offset %d is acknowledged, and the high watermark is %d", s.topic.name,
				s.partition, base, r.HighWatermark())
		}
	}
}
