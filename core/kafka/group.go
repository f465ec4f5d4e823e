package kafka

// Generation is the generation ID of a classic group. It increases by one with each rebalance, and
// requests with a different generation are rejected.
type Generation int32

// MemberEpoch is an epoch of a consumer group (KIP-848). The group epoch, the target assignment's
// epoch and each member's epoch share this type because they are compared with each other.
type MemberEpoch int32

// Special member epochs in heartbeat requests. Source: KIP-848.
const (
	// JoinEpoch is sent to join, or to rejoin after being fenced.
	JoinEpoch MemberEpoch = 0
	// LeaveEpoch is sent to leave.
	LeaveEpoch MemberEpoch = -1
	// StaticLeaveEpoch is sent by a static member that leaves temporarily.
	StaticLeaveEpoch MemberEpoch = -2
)
