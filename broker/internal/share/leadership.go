package share

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/task"
)

// Record locks are not stored, so a deposed leader could deliver records that were already
// acknowledged at its successor. In a cluster, a fetch therefore first confirms the leadership: it
// acquires records only after a state write that began after the request arrived. The successor's
// first read fences that write, and a deposed coordinator cannot commit it. Any write qualifies,
// whether for the request's own acknowledgements or for another request.

// confirmation is the state write that an entry needs in the current fetch.
type confirmation struct {
	of    *partition
	write uint64
}

// requestConfirmation starts an empty state write if the entry has records and no write that
// confirms the leadership has begun.
func (r *request) requestConfirmation(e *entry) {
	p := e.partition
	if p.handler.Node.Cluster == nil {
		return
	}
	if e.confirmation.of != p {
		e.confirmation = confirmation{p, p.writes.begun + 1}
		i, found := slices.BinarySearchFunc(r.acks, e.id,
			func(a ack, id kafka.TopicPartition) int { return a.id.Compare(id) })
		if found && r.acks[i].partition == p {
			e.confirmation.write = r.acks[i].write
		}
	}
	if p.writes.begun < e.confirmation.write {
		if p.refresh(); p.hasRecords() {
			p.state.RequestWrite()
		}
		p.settle()
	}
}

// awaitConfirmation reports whether the entry may acquire records.
func (r *request) awaitConfirmation(t *task.Task, e *entry, deadline kafka.Instant) bool {
	r.requestConfirmation(e)
	p, write := e.partition, e.confirmation.write
	if p.writes.done >= write {
		return true
	}
	return p.hasRecords() && p.awaitWrite(t, write, deadline) == kafka.None && e.isUsable()
}

// hasRecords reports whether a fetch could acquire records.
func (p *partition) hasRecords() bool {
	next, ok := p.state.Next(1)
	return ok && next.First < p.fetchLimit()
}
