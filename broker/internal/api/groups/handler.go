package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/dial"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/base/budget"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/share"
	"odradek/core/coordinator/group/streams"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// Metadata is the part of cluster.Manager that this package uses.
type Metadata interface {
	AwaitMetadataApplied(t *task.Task) (changed bool)
	SendToController(t *task.Task, caller *kafka.Caller, q kmsg.Request) kmsg.Response
}

// Dependencies are the components that a Handler uses.
type Dependencies struct {
	Router     *coordination.Router
	Cluster    Metadata
	Partitions *partitions.Table
	Persister  Persister
	Dialer     dial.Brokers
}

// Handler serves the group and offset APIs of a shard.
type Handler struct {
	*shard.Context
	shards     shard.Siblings[*Handler]
	router     *coordination.Router
	cluster    Metadata
	partitions *partitions.Table
	persister  Persister

	// memberIDs outlives each coordinator, so that a reloaded one never repeats a member ID.
	memberIDs      env.Random
	groupConfigs   configCache[consumer.GroupConfig]
	shareConfigs   configCache[share.Settings]
	streamsConfigs configCache[streams.Settings]
	topicVersions  topicVersions
	racks          map[kafka.BrokerID]string
	topicHashes    consumer.TopicHashes
	subscriptions  subscriptions
	// deleting counts the deletions of each topic name whose offsets are still being removed.
	deleting map[string]int
	// creations maps the internal topics of streams groups to the error of a recent creation attempt,
	// or to "" while the creation is in flight.
	creations map[string]string
	// shareOperations has the running operation of each share group that this shard coordinates.
	shareOperations map[string]*shareLock
	// leaders reads end offsets from other brokers.
	leaders endOffsetChannel
}

// New returns the Handler of a shard.
func New(ctx *shard.Context, d Dependencies) *Handler {
	h := &Handler{Context: ctx, router: d.Router, cluster: d.Cluster, partitions: d.Partitions,
		persister: d.Persister, shareOperations: map[string]*shareLock{},
		leaders:   newEndOffsetChannel(ctx, d.Dialer),
		deleting:  map[string]int{},
		creations: map[string]string{},
		memberIDs: ctx.World.Random.Fork("member ids")}
	h.topicHashes.Account = ctx.Budget.Open(budget.Responses)
	h.shards = shard.Register(ctx, h)
	h.router.Kinds.Group = coordination.Kind{
		Topic:    kafka.ConsumerOffsetsTopic,
		Creation: controller.OffsetsTopicRequest,
		Options:  h.groupCoordinatorOptions,
		Reject:   group.RejectWrite,
	}
	return h
}

// AddRoutes registers the handlers of this package.
func (h *Handler) AddRoutes(routes session.Routes) {
	session.Route(routes, h.offsetFetch)
	session.Route(routes, h.joinGroup)
	session.Route(routes, h.heartbeat)
	session.Route(routes, h.leaveGroup)
	session.Route(routes, h.syncGroup)
	session.Route(routes, h.describeGroups)
	session.Route(routes, h.listGroups)
	session.Route(routes, h.deleteGroups)
	session.Route(routes, h.offsetDelete)
	session.Route(routes, h.consumerGroupHeartbeat)
	session.Route(routes, h.consumerGroupDescribe)
	session.Route(routes, h.shareGroupHeartbeat)
	session.Route(routes, h.shareGroupDescribe)
	session.Route(routes, h.describeShareGroupOffsets)
	session.Route(routes, h.alterShareGroupOffsets)
	session.Route(routes, h.deleteShareGroupOffsets)
	session.Route(routes, h.streamsGroupHeartbeat)
	session.Route(routes, h.streamsGroupDescribe)
	session.Route(routes, h.streamsDescriptionUpdate)
}

// Receive handles a message from another shard and reports whether it was for this package.
func (h *Handler) Receive(message any) bool {
	switch m := message.(type) {
	case *commit:
		m.begin(h)
	case commitDone:
		m.commit.finish()
	default:
		return false
	}
	return true
}
