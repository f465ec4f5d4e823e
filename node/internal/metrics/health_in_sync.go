package metrics

import (
	"context"
	"fmt"
	"slices"

	"odradek/broker"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// NotInSync returns why a rolling restart must wait for this node, or "". s may be nil.
func (s *ShardHealth) NotInSync(ctx context.Context, self kafka.BrokerID) string {
	if reason := s.NotReady(ctx); reason != "" {
		return reason
	}
	count, err := s.OutOfSync(ctx, self)
	switch {
	case err != nil:
		return "shard 0 is not responding"
	case count > 0:
		return fmt.Sprintf("replicas outside the ISR: %d", count)
	}
	return ""
}

// OutOfSync counts the node's replicas that have to rejoin their ISR. It scans the immutable
// metadata image on the caller's thread.
func (s *ShardHealth) OutOfSync(ctx context.Context, self kafka.BrokerID) (count int, _ error) {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	img, err := callShard(ctx, s, func(first *broker.Shard, done func(*image.Image)) {
		done(first.Metadata())
	})
	if err != nil {
		return 0, err
	}
	for topic := range img.Topics() {
		for _, p := range topic.Partitions() {
			if outOfSync(p, self) {
				count++
			}
		}
	}
	return count, nil
}

// outOfSync reports whether the node's replica of p has to rejoin the ISR. It ignores a partition
// without a leader, which may be waiting for another node to start. It also ignores a replica that
// a reassignment is adding, because availability does not depend on that replica yet.
func outOfSync(p *image.Partition, self kafka.BrokerID) bool {
	return p.Leader != kafka.NoBroker && slices.Contains(p.Replicas, self) &&
		!slices.Contains(p.ISR, self) && !slices.Contains(p.AddingReplicas, self)
}
