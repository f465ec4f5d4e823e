package fetch

import (
	"odradek/core/kafka"
	"odradek/replica"
	"odradek/replica/replication"
)

// A consumer may fetch from a follower, up to the follower's high watermark (KIP-392). With
// replica.selector.class, the leader returns no records and names a preferred read replica in the
// consumer's rack. The consumer falls back to the leader if that replica fails.
//
//	consumer in rack b -- Fetch --> leader in rack a:   read from node 2
//	                   -- Fetch --> node 2 in rack b:   records up to its high watermark

// followerReadVersionMin is the first Fetch version that supports fetching from followers.
const followerReadVersionMin = 11

// allowFollowerReads sets the follower read options and the rack, if the request supports them.
func (f *fetch) allowFollowerReads() {
	limits := &f.limits
	cluster := f.handler.Node.Cluster
	if cluster == nil || limits.follower != kafka.NoBroker ||
		f.raw.Header.Version < followerReadVersionMin {
		return
	}
	limits.repairs = f.request.ReplicaID == replication.RepairReplicaID
	limits.salvages = limits.repairs && limits.brokerEpoch >= 0 && f.ticket.Session.MayActAsNode()
	limits.anyReplica = true
	if cluster.NearbyReads {
		limits.rack = string(f.request.RackID)
	}
}

// serves reports whether this replica may serve the fetch. A leader always may; a follower only
// with anyReplica, and not during a truncation.
func (p *partition) serves(limits *fetchLimits) bool {
	return p.Leads() || (limits.anyReplica && p.Role() == replica.Follower && !p.Truncating)
}

// selectReadReplica reports whether the leader redirects a consumer. It picks the most caught-up
// ISR member in the consumer's rack that has the offset, unless the leader itself is in that rack.
func (p *partition) selectReadReplica(e *fetchEntry, rack string) bool {
	// The leader's rack comes from its configuration. The image may show it as fenced before the
	// partition has a new leader, and an idle partition would miss that change.
	own := p.handler.Node.Rack
	if !p.Leads() || (own != nil && *own == rack) {
		return false
	}
	inRack := func(id kafka.BrokerID) bool {
		b := p.handler.Image.Broker(id)
		return b != nil && b.Active() && b.Rack != nil && *b.Rack == rack
	}
	best := kafka.NoOffset
	for _, id := range p.ISR() {
		start, end, known := p.FollowerLog(id)
		if known && inRack(id) && e.offset >= start && e.offset <= end && end > best {
			e.outcome.redirected = true
			e.outcome.preferred = id
			best = end
		}
	}
	return e.outcome.redirected
}
