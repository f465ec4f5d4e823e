package task

import (
	"encoding/base64"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/extension"
)

// The sink's thread may read the session, because the loop waits for each call, or ends.

// Witness implements extension.WorkerEvidence.
func (s *sinkSession) Witness(partition connect.TopicPartition, next int64) string {
	p := gateway.TopicPartition(partition)
	raw := s.continuities[p].encode(s.positions[s.index[p]].TopicID, next)
	return base64.RawStdEncoding.EncodeToString(raw)
}

// GapEnd implements extension.WorkerEvidence.
func (s *sinkSession) GapEnd(p connect.TopicPartition) int64 {
	return s.continuities[gateway.TopicPartition(p)].gapEnd
}

// LogStart implements extension.WorkerEvidence.
func (s *sinkSession) LogStart(p connect.TopicPartition) (int64, error) {
	partitions := []gateway.TopicPartition{gateway.TopicPartition(p)}
	starts, err := s.gateway.ListOffsets(gateway.LogStartOffset, partitions)
	if err != nil {
		return 0, err
	}
	return starts[0], nil
}

// takeTargetWitnesses prefers the witnesses of a target that is ahead of the group.
func (s *sinkSession) takeTargetWitnesses(chosen []connect.SinkOffset) {
	keeper, ok := s.writer.sink.(extension.EvidenceKeeper)
	if !ok {
		return
	}
	for _, o := range chosen {
		p := gateway.TopicPartition(o.TopicPartition)
		c := s.continuities[p]
		// Text that cannot be decoded gives the zero witness.
		raw, _ := base64.RawStdEncoding.DecodeString(keeper.StoredWitness(o.TopicPartition))
		w, _ := decodeWitness(raw, o.TopicID, o.Offset)
		if o.Offset > s.position(p) && w.Next > c.Next {
			group := c.witness
			c.witness = w
			c.widen(group, s.position(p))
			c.groupOffset = new(max(s.position(p), 0))
		}
	}
}
