package fetch

import (
	"odradek/broker/internal/replication"
	"odradek/core/kafka"
	"odradek/replica"
)

// A consumer may read from a follower, which gives what it knows to be committed (KIP-392). It need
// not choose one: with replica.selector.class the leader sends it to a replica in its rack, by an
// answer without records, and it comes back when that one does not serve it.
//
//	consumer in rack b -- Fetch --> leader in rack a:   read from node 2
//	                   -- Fetch --> node 2 in rack b:   records up to the high watermark there

// followerReadVersionMin is the version of Fetch from which on consumers know that followers serve them.
const followerReadVersionMin = 11

// allowFollowerReads enters what a request allows, and what a leader has to know for it.
func (f *fetch) allowFollowerReads(limits *fetchLimits) {
	cluster := f.handler.Node.Cluster
	if cluster == nil || limits.follower != kafka.NoBroker ||
		f.raw.Header.Version < followerReadVersionMin {
		return
	}
	limits.repairs = f.request.ReplicaID == replication.RepairReplicaID
	if limits.anyReplica = true; cluster.NearbyReads {
		limits.rack = string(f.request.RackID)
	}
}

// serves reports whether the partition is read here: by anybody if this broker leads it, and by
// some consumers if it follows. A log that is being cut is not read.
func (h *partition) serves(limits *fetchLimits) bool {
	return h.Leads() || limits.anyReplica && h.Role() == replica.Follower && !h.Truncating
}

// selectReadReplica finds a replica in a consumer's rack, as its leader: one that is in sync and has
// the offset, and of several the one that has most. The leader's own rack comes first.
func (h *partition) selectReadReplica(e *fetchEntry, rack string) bool {
	img, best := h.handler.Image, kafka.NoOffset
	in := func(id kafka.BrokerID) bool {
		b := img.Broker(id)
		return b != nil && b.Active() && b.Rack != nil && *b.Rack == rack
	}
	if !h.Leads() || in(h.handler.Node.NodeID) {
		return false
	}
	for _, id := range h.ISR() {
		start, end, known := h.FollowerLog(id)
		if known && in(id) && e.offset >= start && e.offset <= end && end > best {
			e.outcome.redirected, e.outcome.preferred, best = true, id, end
		}
	}
	return e.outcome.redirected
}
