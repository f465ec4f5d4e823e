package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/broker/internal/session"
	"odradek/broker/internal/shard"
	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// Controller is the part of cluster.Manager that this package uses.
type Controller interface {
	SendToController(t *task.Task, caller *kafka.Caller, q kmsg.Request) (response kmsg.Response)
	DescribeControllers(t *task.Task, body *kmsg.DescribeClusterRequest) kmsg.Response
}

// Handler serves the administrative APIs of a shard.
type Handler struct {
	*shard.Context
	shards     shard.Siblings[*Handler]
	partitions *partitions.Table
	cluster    Controller

	// keystores is nil without TLS.
	keystores Keystores
	logging   logging
}

// New returns the Handler of a shard.
func New(ctx *shard.Context, table *partitions.Table, cluster Controller, keystores Keystores,
	setLogLevel func(env.Level)) *Handler {
	s := &Handler{Context: ctx, partitions: table, cluster: cluster, keystores: keystores,
		logging: logging{setLevel: setLogLevel}}
	s.shards = shard.Register(ctx, s)
	return s
}

// AddRoutes registers the handlers of this package.
func (s *Handler) AddRoutes(routes session.Routes) {
	session.Route(routes, s.deleteRecords)
	session.Route(routes, s.describeACLs)
	session.Route(routes, s.createACLs)
	session.Route(routes, s.deleteACLs)
	session.Route(routes, s.describeConfigs)
	session.Route(routes, s.incrementalAlterConfigs)
	session.Route(routes, s.describeClientQuotas)
	session.Route(routes, s.alterClientQuotas)
	session.Route(routes, s.describeUserSCRAMCredentials)
	session.Route(routes, s.describeCluster)
	session.Route(routes, s.describeProducers)
	session.Route(routes, s.listConfigResources)
	session.Route(routes, s.describeTopicPartitions)
	for key := wire.KeyCreateDelegationToken; key <= wire.KeyDescribeDelegationToken; key++ {
		routes[key] = s.delegationTokens
	}
	// The other requests that change metadata are forwarded unchanged.
	for _, decision := range controller.Decisions() {
		if _, served := wire.Lookup(decision.Key); served && routes[decision.Key] == nil {
			routes[decision.Key] = s.forward
		}
	}
}

// forward sends a client's request to the active controller and returns the response.
func (s *Handler) forward(t *task.Task, q *session.Request) kmsg.Response {
	if s.keystores != nil && s.Node.TLSListeners() != nil { //sim:unreached it has no TLS
		return s.forwardWithTLS(t, q)
	}
	return s.cluster.SendToController(t, q.Caller, q.Body)
}
