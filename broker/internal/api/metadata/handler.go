package metadata

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/storage"
)

// Cluster is the part of cluster.Manager that this package uses.
type Cluster interface {
	SendToController(t *task.Task, caller *kafka.Caller, q kmsg.Request) kmsg.Response
	AwaitMetadataApplied(t *task.Task) (changed bool)
}

// Handler serves the Metadata requests of a shard.
type Handler struct {
	*shard.Context
	access  *authorize.Control
	store   *storage.Store
	cluster Cluster

	// large admits one request for many topics at a time, which bounds their CPU share and memory.
	large task.Lock
	cache *cache
}

// New returns the Handler of a shard.
func New(ctx *shard.Context, control *authorize.Control, store *storage.Store, c Cluster) *Handler {
	return &Handler{Context: ctx, access: control, store: store, cluster: c, cache: newCache(ctx)}
}

// AddRoutes registers the handler of this package.
func (h *Handler) AddRoutes(routes session.Routes) { session.Route(routes, h.metadata) }
