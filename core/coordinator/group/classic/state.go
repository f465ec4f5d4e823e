package classic

// State is the state of a classic group.
type State int8

// Group states, named as in Kafka.
const (
	// Empty means that the group has no members. It may have committed offsets.
	Empty State = iota
	// PreparingRebalance means that the group is waiting for its members to rejoin.
	PreparingRebalance
	// CompletingRebalance means that the members are waiting for the leader's assignment.
	CompletingRebalance
	// Stable means that every member's assignment is available.
	Stable
	// Dead is reported for a group that does not exist. No Group enters this state.
	Dead
)

// String returns the state name reported by DescribeGroups.
func (s State) String() string {
	switch s {
	case Empty:
		return "Empty"
	case PreparingRebalance:
		return "PreparingRebalance"
	case CompletingRebalance:
		return "CompletingRebalance"
	case Stable:
		return "Stable"
	}
	return "Dead"
}

// mayFollow reports whether the transition from previous to s is valid.
func (s State) mayFollow(previous State) bool {
	switch s {
	case Empty:
		return previous == PreparingRebalance
	case PreparingRebalance:
		return previous == Empty || previous == CompletingRebalance || previous == Stable
	case CompletingRebalance:
		return previous == PreparingRebalance
	case Stable:
		return previous == CompletingRebalance
	}
	return false
}
