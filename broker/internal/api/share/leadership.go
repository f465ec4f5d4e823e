package share

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/task"
)

// Record locks are not stored, so a deposed leader could deliver records that were already
// acknowledged at its successor. In a cluster, a fetch therefore first confirms that this broker
// still leads: it acquires records only after the success of a state write that began after the
// request arrived.
//
// That write fails once a new leader has read the state, because the read fences older leader
// epochs. A deposed share coordinator, which may have missed that read, cannot commit the write
// either. Any write qualifies, whether for the request's own acknowledgements or for another
// request.

// confirmation identifies the state write that must succeed before an entry may acquire records in
// the current fetch.
type confirmation struct {
	of    *partition
	write uint64
}

// requestConfirmation starts an empty state write if the entry's partition has records to deliver
// and no write that would confirm the leadership has begun yet.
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
