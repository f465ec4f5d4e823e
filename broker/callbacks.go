package broker

import (
	"odradek/broker/internal/kraft"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

// callbacks lets a component call the components that are constructed after it, which it cannot
// reference directly. It is a separate type so that these methods are not part of Shard's API.
type callbacks struct{ shard *Shard }

// ControllerImage implements authorize.Cluster.
func (c callbacks) ControllerImage() *image.Image { return c.shard.cluster.ControllerImage() }

// Dispatch implements session.Dispatcher.
func (c callbacks) Dispatch(k session.Ticket, r *session.RawRequest) { c.shard.dispatch(k, r) }

// Disconnected implements session.Dispatcher.
func (c callbacks) Disconnected(id kafka.BrokerID) { c.shard.cluster.BrokerDisconnected(id) }

// EnqueueImage implements kraft.Host.
func (c callbacks) EnqueueImage(update kraft.ImageUpdate) { c.shard.enqueueImage(update) }

// AwaitDisqualified implements kraft.Host.
func (c callbacks) AwaitDisqualified(t *task.Task) { c.shard.replication.AwaitDisqualified(t) }

// BecameLeader implements partitions.Observer.
func (c callbacks) BecameLeader(p *partitions.Hosted) {
	c.shard.replication.AddToISRSweep(p)
	c.shard.router.BecameLeader(p)
}

// LostLeadership implements partitions.Observer.
func (c callbacks) LostLeadership(p *partitions.Hosted) { c.shard.router.LostLeadership(p) }

// MayLead implements partitions.Observer.
func (c callbacks) MayLead(p *partitions.Hosted, metadata *image.Partition) bool {
	return c.shard.tiering.MayLead(p, metadata)
}

// Prefix implements replication.Tiering.
func (c callbacks) Prefix(t *task.Task, p *partitions.Hosted, from kafka.Offset, latest bool) (
	log.RemotePrefix, error) {
	return c.shard.tiering.Prefix(t, p, from, latest)
}

// AssignmentChanged implements partitions.Observer.
func (c callbacks) AssignmentChanged(p *partitions.Hosted) {
	c.shard.replication.AssignmentChanged(p)
}

// Removed implements partitions.Observer.
func (c callbacks) Removed(p *partitions.Hosted) {
	c.shard.fetch.ClearState(p)
	c.shard.replication.ClearState(p)
	c.shard.tiering.ClearState(p)
}

// Reassigned implements partitions.Observer.
func (c callbacks) Reassigned(p *partitions.Hosted, stray storage.Stray, handedOver bool) {
	c.shard.replication.RetireReassigned(p, stray, handedOver)
}

// UpdateFetchers implements partitions.Observer.
func (c callbacks) UpdateFetchers() { c.shard.replication.UpdateFetchers() }

// ReportReadError implements partitions.Observer.
func (c callbacks) ReportReadError(p *partitions.Hosted, err error) {
	c.shard.replication.ReportReadError(p, err)
}
