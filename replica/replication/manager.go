package replication

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/ledger"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/peer"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

// Dialer is the part of dial.Dialer that this package uses.
type Dialer interface {
	NewBrokerPeer(address env.Address, clientID string) *peer.Peer
}

// Controller is the part of cluster.Manager that this package uses.
type Controller interface {
	AlterPartition(t *task.Task, q *kmsg.AlterPartitionRequest,
		timeout time.Duration) (response kmsg.Response)
	SendLogReports(t *task.Task, q *kmsg.AlterPartitionRequest, timeout time.Duration)
	ControllerIsKafka(t *task.Task) bool
}

// Scrubber is the part of partitions.Scrubber that this package uses.
type Scrubber interface {
	VerifiesReads() bool
}

// Tiering is the part of tiering.Manager that this package uses.
type Tiering interface {
	Prefix(t *task.Task, h *partitions.Hosted, from kafka.Offset, latest bool) (
		log.RemotePrefix, error)
}

// Manager replicates the partitions of a shard: it runs the follower fetchers, maintains the ISR of
// the partitions that the node leads, and repairs corrupt replicas.
type Manager struct {
	*shard.Context
	shards     shard.Siblings[*Manager]
	store      *storage.Store
	partitions *partitions.Table
	dialer     Dialer
	cluster    Controller
	scrubber   Scrubber
	tiering    Tiering

	// states has the state of each hosted partition; see partitions.StateOf.
	states []*partition
	// fetchers has one fetcher for each leader.
	fetchers []*fetcher
	// caughtUp are the partitions whose ISR needs a check; isrCheckDue signals an addition.
	caughtUp    []*partition
	isrCheckDue task.Signal
	// mayLag are the partitions of the next ISR sweep, each at most once.
	mayLag []*partition
	// followerThrottle and leaderThrottle are the follower and leader replication throttles.
	followerThrottle, leaderThrottle throttle
	// healingMoves are those of the ledger, and moveThrottles has the ones that this broker leads.
	healingMoves  []ledger.Move
	moveThrottles map[kafka.TopicPartition]*moveThrottle

	// forks counts the calls of NoteFork.
	forks int

	repairs repairs
	// verifications limits the concurrent verifications of a leader's log. It is separate from
	// repairs, because a verification may wait for a leader's repair.
	verifications task.Semaphore
	// pacedVerifications limits those that read at the healer's rate, and may take hours. pacedUntil
	// is when that rate allows the node's next read, and is used only on shard 0.
	pacedVerifications task.Semaphore
	pacedUntil         kafka.Instant
	// bootstraps limits the followers that read their starting state from remote storage.
	bootstraps task.Semaphore
	// disqualifying are the corrupt replicas that are being reported to the controller.
	disqualifying []kafka.TopicPartition
	// cannotDisqualify is set while the controller does not support disqualification.
	cannotDisqualify bool
	// reportsLogs is set while reportLogs runs, and reportsDue signals a partition without a leader.
	reportsLogs bool
	reportsDue  task.Signal
}

// Dependencies are the components that a Manager uses.
type Dependencies struct {
	Store      *storage.Store
	Partitions *partitions.Table
	Dialer     Dialer
	Cluster    Controller
	Scrubber   Scrubber
	Tiering    Tiering
}

// New returns the Manager of a shard.
func New(ctx *shard.Context, d Dependencies) *Manager {
	m := &Manager{Context: ctx, store: d.Store, partitions: d.Partitions, dialer: d.Dialer,
		cluster: d.Cluster, scrubber: d.Scrubber, tiering: d.Tiering}
	m.shards = shard.Register(ctx, m)
	m.repairs.limit.SetLimit(concurrentRepairsMax)
	m.verifications.SetLimit(concurrentRepairsMax)
	m.pacedVerifications.SetLimit(concurrentRepairsMax)
	m.bootstraps.SetLimit(concurrentRepairsMax)
	return m
}
