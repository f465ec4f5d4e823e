package gateway

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Member is a member of a group that uses the classic protocol. Between joins it sends heartbeats
// in the background, also while its owner is blocked in another call.
type Member interface {
	// Join joins or rejoins the group, and blocks until the rebalance has completed. It ends the
	// previous generation, so commit before calling it. After a retriable error, call Join again.
	//
	// To request a rebalance, call Join with changed metadata. With unchanged metadata, and for a
	// restarted static member, the coordinator may return the current assignment instead.
	Join(metadata []byte) (Assignment, error)
	// StartJoin is a Join that runs in the background. The previous generation can commit until the
	// coordinator has collected all members. Call AwaitJoin regularly, and neither Join nor StartJoin
	// until it has reported the end.
	//
	// A Stable member becomes Rebalancing. It stays so after a failure, unless the coordinator has
	// removed it from the group.
	StartJoin(metadata []byte)
	// AwaitJoin waits up to timeout for the end of the join that StartJoin began, and returns its
	// result if done is true.
	AwaitJoin(timeout time.Duration) (a Assignment, done bool, err error)
	// Generation returns the latest generation that the member has entered, and its leader's member
	// ID. A join enters the generation before it receives the assignment, and a transaction can commit
	// in it from then on.
	Generation() (generation Generation, leader string)
	// Status returns the status according to the latest heartbeat, without blocking. If neither Status
	// nor Join is called for RebalanceTimeout, heartbeats may stop, so that a hung process is
	// replaced.
	Status() MemberStatus
	// Leave stops the heartbeats and makes one brief attempt to leave the group, also for a
	// static member and after an interrupted Join. The member cannot join again.
	Leave()
}

// MemberConfig configures a Member. Only InstanceID is optional.
type MemberConfig struct {
	Group      string
	InstanceID string // makes the member static (KIP-345)
	// ProtocolType and Protocol are the same for all members. With the type "consumer", tools show
	// the group's lag, and metadata and assignments must be in the consumer protocol's format.
	ProtocolType, Protocol string

	SessionTimeout    time.Duration
	RebalanceTimeout  time.Duration
	HeartbeatInterval time.Duration

	// Assign runs inside the leader's Join, and may use the Gateway. It receives the members sorted
	// by ID and returns their assignments in that order. Join returns its error. After StartJoin it
	// runs concurrently with the caller, so it must use neither the Gateway nor the caller's state.
	Assign func(members []MemberMetadata) ([][]byte, error)
}

// MemberMetadata holds the metadata that one member passed to Join.
type MemberMetadata struct {
	MemberID, InstanceID string
	Metadata             []byte
}

// Generation identifies a member in one generation of its group. It fences offset commits.
type Generation struct {
	Group, MemberID, InstanceID string
	ID                          int32
	// Renewer is optional. It lets a transaction outlast the generation in which it began.
	Renewer Renewer
}

// Renewer supplies the successor of a generation.
type Renewer interface {
	// Renew is called inside Producer.Commit when the coordinator rejects the offsets of a
	// transaction because their generation has ended. It may block. If it returns a higher generation
	// ID, the offsets are sent again with that one; otherwise the commit fails.
	Renew(ended int32) int32
}

// Commit calls send, which adds offsets to a transaction, with g and then with its renewals.
func (g Generation) Commit(send func(Generation) error) error {
	for {
		err := send(g)
		if g.Renewer == nil || !RejectedByRebalance(err) {
			return err
		}
		next := g.Renewer.Renew(g.ID)
		if next <= g.ID {
			return err
		}
		g.ID = next
	}
}

// RejectedByRebalance reports whether a commit failed because a rebalance has ended its generation.
// A commit without a transaction also fails so while the next generation awaits its assignment.
func RejectedByRebalance(err error) bool {
	return errors.Is(err, kerr.IllegalGeneration) || errors.Is(err, kerr.RebalanceInProgress)
}

// Assignment is the result of a rebalance.
type Assignment struct {
	// Generation is the new generation. If a generation ID was skipped or the member ID changed,
	// another member may have owned this member's work since the previous Join.
	Generation Generation
	Leader     bool
	Data       []byte // from the leader's Assign
}

// MemberStatus is a member's view of its group. Unless it is Stable, the caller must call Join.
type MemberStatus int

const (
	// Lost means that the member has no valid generation: it has not joined, its last Join failed,
	// or the coordinator rejected a heartbeat. If the cause is permanent, Join returns it.
	Lost MemberStatus = iota
	// Stable means that no rebalance is known. The coordinator may be unreachable.
	Stable
	// Rebalancing means that a rebalance is in progress. The member can still commit.
	Rebalancing
)
