package transactions

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/dial"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/txn"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// Controller is the part of cluster.Manager that this package uses.
type Controller interface {
	SendToController(t *task.Task, caller *kafka.Caller, q kmsg.Request) (response kmsg.Response)
	AwaitMetadataApplied(t *task.Task) (changed bool)
}

// Handler serves the transaction APIs of a shard, and writes and sends transaction markers.
type Handler struct {
	*shard.Context
	shards     shard.Siblings[*Handler]
	partitions *partitions.Table
	router     *coordination.Router
	cluster    Controller

	// producerIDs is the rest of this shard's block of producer IDs.
	producerIDs producerIDs
	// refill is the result of the request for the next block, while that is in flight.
	refill *refill
	// endings report the transactions completed here, by a hash of the transactional ID.
	endings [256]endings
	// verifying has the verifications that wait to be sent. A key is present while its task runs.
	verifying     map[verificationKey]*pendingRequest
	markers       dial.Channel[markerItem, markerResult]
	verifications dial.Channel[verificationItem, verificationResult]
}

// Dependencies are the components that a Handler uses.
type Dependencies struct {
	Partitions *partitions.Table
	Router     *coordination.Router
	Dialer     dial.Brokers
	Cluster    Controller
}

// New returns the Handler of a shard.
func New(ctx *shard.Context, d Dependencies) *Handler {
	h := &Handler{Context: ctx, partitions: d.Partitions, router: d.Router,
		cluster: d.Cluster, verifying: map[verificationKey]*pendingRequest{}}
	h.markers = dial.NewChannel(ctx, d.Dialer, h.markerProtocol())
	h.verifications = dial.NewChannel(ctx, d.Dialer, verificationProtocol())
	h.shards = shard.Register(ctx, h)
	h.router.Kinds.Transaction = coordination.Kind{
		Topic:    kafka.TransactionStateTopic,
		Creation: controller.TransactionTopicRequest,
		Options:  h.transactionCoordinatorOptions,
		Reject: func(q kmsg.Request, code kafka.ErrorCode) kmsg.Response {
			return txn.Reject(q, group.WriteError(q, code))
		},
	}
	return h
}

// AddRoutes registers the handlers of this package.
func (h *Handler) AddRoutes(routes session.Routes) {
	session.Route(routes, h.initProducerID)
	session.Route(routes, h.addPartitionsToTxn)
	session.Route(routes, h.addOffsetsToTxn)
	session.Route(routes, h.endTxn)
	session.Route(routes, h.writeTxnMarkers)
	session.Route(routes, h.txnOffsetCommit)
	session.Route(routes, h.describeTransactions)
	session.Route(routes, h.listTransactions)
}
