package kraft

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/broker/internal/dial"
	"odradek/broker/internal/membership"
	"odradek/broker/internal/quotas"
	"odradek/broker/internal/session"
	"odradek/controller/quorum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/record"
	"odradek/core/nodefile"
	"odradek/core/protocol/dirstate"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica/storage"
)

// Timekeeper is the part of timekeeper.Keeper that this package uses.
type Timekeeper interface {
	Start(*task.Task, *quorum.Quorum)
	DisagreeingVoters() dirstate.WrongClocks
	AddToHeartbeat(*kmsg.BrokerHeartbeatRequest)
	ReadHeartbeat(*kmsg.BrokerHeartbeatRequest)
}

// Scrubber is the part of partitions.Scrubber that this package uses.
type Scrubber interface {
	CountScrubbed(bytes int)
	ScrubLog(t *task.Task, id kafka.TopicPartition, l *log.Log, report func(from, end kafka.Offset,
		err error))
	Enabled() bool
}

// Listener is the part of session.Server that this package uses.
type Listener interface {
	ListenAsController() error
	DisconnectClients()
}

// Host is the shard that applies the metadata.
type Host interface {
	// EnqueueImage queues an update. The shard calls Manager.ReportApplied when it has applied it.
	EnqueueImage(update ImageUpdate)
	// AwaitDisqualified waits until the node's corrupt replicas can no longer be elected.
	AwaitDisqualified(t *task.Task)
}

// Manager runs the node's cluster membership and metadata on shard 0. On other shards it is
// stateless and forwards calls to shard 0.
type Manager struct {
	*shard.Context
	shards   shard.Siblings[*Manager]
	host     Host
	store    *storage.Store
	member   *membership.Member
	dialer   *dial.Dialer
	access   *authorize.Control
	quotas   *quotas.Manager
	scrubber Scrubber
	sessions Listener

	storeFailing func() bool
	timekeeper   Timekeeper

	metadataLog       *metadataLog
	metadataLoader    *metadataLoader
	metadataSnapshots *metadataSnapshots
	// repairingMetadata is set while a snapshot replaces a corrupt part of the metadata log.
	repairingMetadata bool
	snapshotsReplaced int64
	recovery          metadataRecovery

	// quorum is nil on a node without cluster settings.
	quorum  *quorum.Quorum
	history quorumHistory
	// voterLoopStarted is set once voterLoop runs.
	voterLoopStarted bool
	// registered is the broker epoch of this process, or -1.
	registered kafka.BrokerEpoch
	epochFile  *nodefile.File
	// leaving is set once a controlled shutdown has begun.
	leaving bool
	// activePeers are the connections to the active controller, or to a former one.
	activePeers [channelCount]activePeer

	// controller is nil unless this node is the active controller. The fields below hold controller
	// state that must survive when it is replaced.
	controller *activeController
	// firstUsers are the SCRAM credentials of a new cluster.
	firstUsers []*record.UserScramCredentialRecord
	// clients admits one client request to the controller. Its holder may use topicIDs on a worker.
	clients  task.Lock
	topicIDs env.Random
	// growthRejections counts the requests that failed with errMetadataFull.
	growthRejections int64
	// reservedIDs are the node IDs given to joining nodes.
	reservedIDs []reservedID
	resignation resignation
	progress    metadataProgress
}

// Dependencies are the components that a Manager uses.
type Dependencies struct {
	Host     Host
	Store    *storage.Store
	Member   *membership.Member
	Dialer   *dial.Dialer
	Access   *authorize.Control
	Quotas   *quotas.Manager
	Scrubber Scrubber
	Sessions Listener
	// StoreFailing reports whether the active controller cannot maintain remote storage.
	StoreFailing func() bool
	Timekeeper   Timekeeper
}

// New returns the Manager of a shard.
func New(ctx *shard.Context, d Dependencies,
	firstUsers []*record.UserScramCredentialRecord) *Manager {
	m := &Manager{Context: ctx, host: d.Host, store: d.Store, member: d.Member, dialer: d.Dialer,
		access: d.Access, quotas: d.Quotas, scrubber: d.Scrubber, sessions: d.Sessions,
		storeFailing: d.StoreFailing, timekeeper: d.Timekeeper, firstUsers: firstUsers, registered: -1,
		topicIDs: ctx.World.Random.Fork("topic ids")}
	m.shards = shard.Register(ctx, m)
	d.Store.OnDirFailed(m.recordFailedDir)
	return m
}

// AddRoutes registers the handlers of this package.
func (m *Manager) AddRoutes(routes session.Routes) {
	session.Route(routes, m.listPartitionReassignments)
	session.Route(routes, m.describeQuorum)
	session.Route(routes, m.addRaftVoter)
	session.Route(routes, m.removeRaftVoter)
	session.Route(routes, m.updateRaftVoter)
	session.Route(routes, m.vote)
	session.Route(routes, m.beginQuorumEpoch)
	session.Route(routes, m.endQuorumEpoch)
	session.Route(routes, m.fetchSnapshot)
	session.Route(routes, m.envelope)
	for _, key := range []int16{wire.KeyAlterPartition, wire.KeyBrokerRegistration,
		wire.KeyBrokerHeartbeat, wire.KeyAllocateProducerIDs, wire.KeyControllerRegistration,
		wire.KeyAssignReplicasToDirs} {
		routes[key] = m.handleBrokerRequest
	}
}

// Receive handles a message from another shard and reports whether it was for this package.
func (m *Manager) Receive(message any) bool {
	switch msg := message.(type) {
	case ImageUpdate:
		m.host.EnqueueImage(msg)
	case imageApplied:
		m.metadataLoader.appliedBy(msg)
	default:
		return false
	}
	return true
}
