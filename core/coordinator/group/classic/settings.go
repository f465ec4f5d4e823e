package classic

// Settings holds the broker settings of the classic protocol, named as in Kafka.
type Settings struct {
	// GroupMinSessionTimeoutMs and GroupMaxSessionTimeoutMs are the inclusive bounds of a member's
	// session timeout (group.min.session.timeout.ms, group.max.session.timeout.ms).
	GroupMinSessionTimeoutMs int32
	GroupMaxSessionTimeoutMs int32
	// GroupInitialRebalanceDelayMs is how long a group that was empty waits for further
	// members after the first (group.initial.rebalance.delay.ms).
	GroupInitialRebalanceDelayMs int32
	// GroupMaxSize limits the number of members (group.max.size).
	GroupMaxSize int32
}

// DefaultSettings returns Kafka's defaults.
func DefaultSettings() Settings { //sim:unreached only tests use the defaults
	return Settings{
		GroupMinSessionTimeoutMs:     6000,
		GroupMaxSessionTimeoutMs:     1800000,
		GroupInitialRebalanceDelayMs: 3000,
		GroupMaxSize:                 1<<31 - 1,
	}
}

const (
	// newMemberJoinTimeoutMs limits how long a member's first JoinGroup can be pending. The member
	// cannot heartbeat yet, so a crash would otherwise go unnoticed. Kafka uses the same value.
	newMemberJoinTimeoutMs = 5 * 60 * 1000
	// pendingMembersMax limits a group's pending member IDs. Each lives for a session timeout, so a
	// client that keeps requesting IDs could otherwise exhaust memory. Normal use needs at most one
	// per member.
	pendingMembersMax = 100_000
)
