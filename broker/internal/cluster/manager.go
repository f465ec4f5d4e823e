package cluster

import (
	"odradek/broker/internal/access"
	"odradek/broker/internal/dial"
	"odradek/broker/internal/membership"
	"odradek/broker/internal/nodefile"
	"odradek/broker/internal/quotas"
	"odradek/broker/internal/session"
	"odradek/broker/internal/shard"
	"odradek/broker/internal/storage"
	"odradek/broker/quorum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/core/wire"
)

// Scrubber is the part of scrub.Scrubber that this package uses.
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

// Host is the shard that acts on the metadata.
type Host interface {
	// EnqueueImage queues an update. The shard calls Manager.ReportApplied when it has applied it.
	EnqueueImage(update ImageUpdate)
	// AwaitDisqualified waits until the node's corrupt replicas can no longer be elected.
	AwaitDisqualified(t *task.Task)
}

// Manager runs the node's part in the cluster on shard 0. On the other shards it has no state, and
// passes calls on to shard 0.
type Manager struct {
	*shard.Context
	shards   shard.Siblings[*Manager]
	host     Host
	store    *storage.Store
	member   *membership.Member
	dialer   *dial.Dialer
	access   *access.Control
	quotas   *quotas.Manager
	scrubber Scrubber
	sessions Listener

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

	// controller is nil unless this node is the active controller. The fields below outlive it.
	controller *activeController
	// firstUsers are the SCRAM credentials of a new cluster.
	firstUsers []*record.UserScramCredentialRecord
	topicIDs   env.Random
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
	Access   *access.Control
	Quotas   *quotas.Manager
	Scrubber Scrubber
	Sessions Listener
}

// New returns the Manager of a shard.
func New(ctx *shard.Context, d Dependencies,
	firstUsers []*record.UserScramCredentialRecord) *Manager {
	s := &Manager{Context: ctx, host: d.Host, store: d.Store, member: d.Member, dialer: d.Dialer,
		access: d.Access, quotas: d.Quotas, scrubber: d.Scrubber, sessions: d.Sessions,
		firstUsers: firstUsers, registered: -1, topicIDs: ctx.World.Random.Fork("topic ids")}
	s.shards = shard.Register(ctx, s)
	d.Store.OnDirFailed(s.recordFailedDir)
	return s
}

// AddRoutes registers the handlers of this package.
func (s *Manager) AddRoutes(routes session.Routes) {
	session.Route(routes, s.listPartitionReassignments)
	session.Route(routes, s.describeQuorum)
	session.Route(routes, s.addRaftVoter)
	session.Route(routes, s.removeRaftVoter)
	session.Route(routes, s.updateRaftVoter)
	session.Route(routes, s.vote)
	session.Route(routes, s.beginQuorumEpoch)
	session.Route(routes, s.endQuorumEpoch)
	session.Route(routes, s.fetchSnapshot)
	session.Route(routes, s.envelope)
	for _, key := range []int16{wire.KeyAlterPartition, wire.KeyBrokerRegistration,
		wire.KeyBrokerHeartbeat, wire.KeyAllocateProducerIDs, wire.KeyControllerRegistration,
		wire.KeyAssignReplicasToDirs} {
		routes[key] = s.handleBrokerRequest
	}
}

// Receive handles a message from another shard and reports whether it was for this package.
func (s *Manager) Receive(message any) bool {
	switch m := message.(type) {
	case ImageUpdate:
		s.host.EnqueueImage(m)
	case imageApplied:
		s.metadataLoader.appliedBy(m)
	default:
		return false
	}
	return true
}
