package controller

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/walltime"
)

// A broker whose clock is wrong applies no retention, so its partitions get other leaders. It stays
// in the ISR, because replication does not depend on the clock. Once the clock is correct, the
// partitions return with the next preferred leader election. Under an Apache Kafka controller they
// do not move at all.

func (s *Sessions) hasWrongClock(id kafka.BrokerID) bool {
	return s.Impaired(id).Of(dirstate.Clock) != 0
}

// hasBetterClock reports whether a healthy ISR member can replace a leader whose clock is wrong.
func (s *Sessions) hasBetterClock(p *image.Partition) bool {
	return s.hasWrongClock(p.Leader) && slices.ContainsFunc(p.ISR, func(id kafka.BrokerID) bool {
		return s.hasReported(id) && s.stateOf(p, id) == 0 && !s.hasWrongClock(id)
	})
}

// mayRemove reports whether a token has certainly expired. One that a clock in the future has
// issued would otherwise outlive its maximum lifetime.
func (v View) mayRemove(token *record.DelegationTokenRecord) bool {
	if v.WallInDoubt {
		return false
	}
	outlived := walltime.IsFuture(token.IssueTimestamp, v.Wall) &&
		v.FutureAgeMs > int64(token.MaxTimestamp-token.IssueTimestamp)
	return outlived || token.ExpirationTimestamp < v.Wall-kafka.Timestamp(v.WallLeadMs)
}
