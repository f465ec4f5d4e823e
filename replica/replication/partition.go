package replication

import (
	"odradek/core/kafka"
	"odradek/replica"
	"odradek/replica/partitions"
)

// partition is a hosted partition with the state that this package keeps for it.
type partition struct {
	*partitions.Hosted
	manager *Manager
	// health is the replica's corruption state; see repair.go.
	health health
	// sweep is nil until the partition first enters the ISR sweep.
	sweep *sweepEntry
	// isrCheckQueued is set while the partition is in Manager.caughtUp.
	isrCheckQueued bool
	// joins delays ISR expansions after the controller has rejected one.
	joins joinBackoff
	// inDoubt is the last proposal that was sent with an unknown outcome.
	inDoubt *replica.Proposal
	// fetcher is nil unless the replica is a follower.
	fetcher *fetcher
	// unwatchStart ends watchLogStart. It is valid while there is a fetcher.
	unwatchStart func()
	// followed is the leader epoch under which the partition is being fetched.
	followed kafka.LeaderEpoch
	// matched is set once a leader has found no divergence in the log.
	matched bool
	// uncheckedBelow is above the leader epoch of the last truncation, with variant.Rules.MatchOnce.
	uncheckedBelow kafka.LeaderEpoch
	// leaderStart is the leader's log start offset at the last resetLog.
	leaderStart kafka.Offset
	bootstrap   bootstrap
	// nextImpairedFetch is when a follower in a full or stalled directory fetches again.
	nextImpairedFetch kafka.Instant
}

// stateOf returns this package's state for a hosted partition, or nil if hosted is nil.
func (m *Manager) stateOf(hosted *partitions.Hosted) *partition {
	if hosted == nil {
		return nil
	}
	p := partitions.StateOf(&m.states, hosted)
	if p.Hosted == nil {
		*p = partition{Hosted: hosted, manager: m, followed: kafka.NoLeaderEpoch}
	}
	return p
}

// ClearState deletes this package's state for a removed partition.
func (m *Manager) ClearState(hosted *partitions.Hosted) { partitions.ClearState(m.states, hosted) }

// get returns a partition, or nil if it is not open on this shard.
func (m *Manager) get(id kafka.TopicPartition) *partition { return m.stateOf(m.partitions.Get(id)) }
