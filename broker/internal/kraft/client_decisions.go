package kraft

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/quota"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/core/wire"
)

// recordsPerElement weighs an element of a request, such as a topic, for shard.Context.Compute.
const recordsPerElement = 10

// unsharedBytesMax is how far the proposed metadata may grow before clients wait for its commit;
// see shareImage.
const unsharedBytesMax = 4 << 20

// isFromNode reports whether only nodes send a request to the controller.
func isFromNode(q kmsg.Request) bool { return wire.ForPeers(q.Key()) }

// lockFor locks the controller for a request. Clients first queue among themselves, so heartbeats,
// ISR changes and fencing wait for at most one client's decision.
func (c *activeController) lockFor(t *task.Task, q kmsg.Request) (unlock func(), locked bool) {
	if isFromNode(q) {
		return c.unlock, c.lock(t)
	}
	clients := &c.manager.clients
	clients.Acquire(t, "the decisions of other clients")
	unshared := shard.FootprintOf(c.image, kafka.NoBroker).Total() - c.sharedBytes
	if unshared > int64(c.manager.World.Limit("bytes of proposed metadata", 1, unsharedBytesMax)) {
		c.awaitCommitted(t, c.image.Provenance().LastOffset) // lock notices a loss of leadership
	}
	if !c.lock(t) {
		clients.Release()
		return nil, false
	}
	return func() {
		c.unlock()
		clients.Release()
	}, true
}

// decideRequest makes a decision without blocking the shard. A node's request may change the broker
// sessions, so it stays on the shard and yields. A client's request can run on a worker thread.
//
// Only the active controller counts controller_mutation_rate, so that quota is cluster-wide. The
// response gets the throttle time, and the client's broker then mutes the connection; see
// session.setThrottle.
func (c *activeController) decideRequest(t *task.Task, decision controller.Decision,
	caller *kafka.Caller, q kmsg.Request) (records []record.Record, response kmsg.Response) {
	m, view := c.manager, c.view()
	if isFromNode(q) {
		view.Pacer = t
		return decision.Decide(view, caller, q)
	}
	limit := m.quotas.Rules.Find(quota.Mutations, caller.Principal.Name, caller.ClientID)
	if limit != nil {
		bucket := *m.quotas.BucketOf(limit) // a copy for the worker
		view.Mutations = controller.NewMutationQuota(&bucket, t.Now(), q)
	}
	size := shard.Entries(view.Image) + recordsPerElement*shard.Elements(q, shard.WorkerRecordsMin)
	m.Compute(t, size, func() { records, response = decision.Decide(view, caller, q) })
	if limit != nil {
		m.quotas.BucketOf(limit).Charge(view.Mutations.Charged, t.Now())
		if throttle := view.Mutations.Throttle; throttle > 0 {
			response.(kmsg.SetThrottleResponse).SetThrottle(quota.Millis(throttle))
		}
	}
	return records, response
}
