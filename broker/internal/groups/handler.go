package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/dial"
	"odradek/broker/internal/partitions"
	"odradek/broker/internal/session"
	"odradek/broker/internal/shard"
	"odradek/controller"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/share"
	"odradek/core/coordinator/group/streams"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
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
	// creations has the internal topics of streams groups that are being created (""), or the error of
	// a recent attempt.
	creations map[string]string
	// shareOperations has the running operation of each share group that this shard coordinates.
	shareOperations map[string]*shareOperation
	// leaders reads end offsets from other brokers.
	leaders endOffsetChannel
}

// New returns the Handler of a shard.
func New(ctx *shard.Context, d Dependencies) *Handler {
	s := &Handler{Context: ctx, router: d.Router, cluster: d.Cluster, partitions: d.Partitions,
		persister: d.Persister, shareOperations: map[string]*shareOperation{},
		leaders:   newEndOffsetChannel(ctx, d.Dialer),
		creations: map[string]string{},
		memberIDs: ctx.World.Random.Fork("member ids")}
	s.shards = shard.Register(ctx, s)
	s.router.Kinds.Group = coordination.Kind{
		Topic:    kafka.ConsumerOffsetsTopic,
		Creation: controller.OffsetsTopicRequest,
		Options:  s.groupCoordinatorOptions,
		Reject: func(q kmsg.Request, code kafka.ErrorCode) kmsg.Response {
			return group.Refuse(q, group.WriteError(q, code))
		},
	}
	return s
}

// AddRoutes registers the handlers of this package.
func (s *Handler) AddRoutes(routes session.Routes) {
	session.Route(routes, s.offsetFetch)
	session.Route(routes, s.joinGroup)
	session.Route(routes, s.heartbeat)
	session.Route(routes, s.leaveGroup)
	session.Route(routes, s.syncGroup)
	session.Route(routes, s.describeGroups)
	session.Route(routes, s.listGroups)
	session.Route(routes, s.deleteGroups)
	session.Route(routes, s.offsetDelete)
	session.Route(routes, s.consumerGroupHeartbeat)
	session.Route(routes, s.consumerGroupDescribe)
	session.Route(routes, s.shareGroupHeartbeat)
	session.Route(routes, s.shareGroupDescribe)
	session.Route(routes, s.describeShareGroupOffsets)
	session.Route(routes, s.alterShareGroupOffsets)
	session.Route(routes, s.deleteShareGroupOffsets)
	session.Route(routes, s.streamsGroupHeartbeat)
	session.Route(routes, s.streamsGroupDescribe)
}

// Receive handles a message from another shard and reports whether it was for this package.
func (s *Handler) Receive(message any) bool {
	switch m := message.(type) {
	case *commit:
		m.begin(s)
	case commitDone:
		m.commit.finish()
	default:
		return false
	}
	return true
}
