package replica

import (
	"slices"

	"odradek/core/kafka"
)

// OutOfSync lists the assigned replicas, other than this one, that are not in the ISR.
func (r *Replica) OutOfSync() (ids []kafka.BrokerID) {
	for i := range r.followers {
		if id := r.followers[i].id; !slices.Contains(r.isr, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// HoldsTombstones reports whether compaction must keep tombstones and transaction markers because
// another replica may lack committed records. A follower decides from the ISR alone. A leader also
// checks the followers' fetch offsets, because the ISR in its metadata may be stale.
func (r *Replica) HoldsTombstones() bool {
	return slices.ContainsFunc(r.followers, func(f follower) bool {
		return !slices.Contains(r.isr, f.id) || r.role == Leader && f.end < r.highWatermark
	})
}

// HasFetched reports whether the leader has accepted a fetch from a follower with the given broker
// epoch in the current leader epoch.
func (r *Replica) HasFetched(id kafka.BrokerID, brokerEpoch kafka.BrokerEpoch) bool {
	f := r.follower(id)
	return f != nil && f.end != kafka.NoOffset && f.brokerEpoch == brokerEpoch
}
