package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica/partitions"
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
	h := &Handler{Context: ctx, partitions: table, cluster: cluster, keystores: keystores,
		logging: logging{setLevel: setLogLevel}}
	h.shards = shard.Register(ctx, h)
	return h
}

// AddRoutes registers the handlers of this package.
func (h *Handler) AddRoutes(routes session.Routes) {
	session.Route(routes, h.deleteRecords)
	session.Route(routes, h.describeACLs)
	session.Route(routes, h.createACLs)
	session.Route(routes, h.deleteACLs)
	session.Route(routes, h.describeConfigs)
	session.Route(routes, h.incrementalAlterConfigs)
	session.Route(routes, h.describeClientQuotas)
	session.Route(routes, h.alterClientQuotas)
	session.Route(routes, h.describeUserSCRAMCredentials)
	session.Route(routes, h.describeCluster)
	session.Route(routes, h.describeProducers)
	session.Route(routes, h.listConfigResources)
	session.Route(routes, h.describeTopicPartitions)
	for key := wire.KeyCreateDelegationToken; key <= wire.KeyDescribeDelegationToken; key++ {
		routes[key] = h.delegationTokens
	}
	// The other requests that change metadata are forwarded unchanged.
	for _, decision := range controller.Decisions() {
		if _, served := wire.Lookup(decision.Key); served && routes[decision.Key] == nil {
			routes[decision.Key] = h.forward
		}
	}
}

// forward sends a client's request to the active controller and returns the response.
func (h *Handler) forward(t *task.Task, q *session.Request) (response kmsg.Response) {
	complete := h.rejectCordons(q.Body)
	if h.keystores != nil && h.Node.TLSListeners() != nil { //sim:unreached the simulator has no TLS
		response = h.forwardWithTLS(t, q)
	} else {
		response = h.cluster.SendToController(t, q.Caller, q.Body)
	}
	complete(response)
	return response
}
