package checks

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/exempt"
	"odradek/sim/internal/disturbance"
)

// fetchTime bounds a follower's round of fetching and flushing without faults, not counting the
// wait for records. It includes the backoff after a leader change.
const fetchTime = 60 * time.Millisecond

// removal is a leader's proposal to remove a follower from the ISR. It is judged when it is made,
// because the controller may receive it much later. It counts only if the controller accepts it.
type removal struct {
	follower  kafka.BrokerID
	version   kafka.PartitionEpoch
	explained bool
	found     disturbance.Entries
}

// noteProposals judges the pending ISR changes of the partitions that a node leads.
func (w *causeWatcher) noteProposals(leader *harness.Node) {
	for _, shard := range leader.Shards() {
		for id, r := range shard.Replicas() {
			proposal := r.Proposed()
			if proposal == nil {
				continue
			}
			for _, follower := range r.ISR() {
				stays := func(m replica.Member) bool { return m.ID == follower }
				if follower != leader.ID && !slices.ContainsFunc(proposal.ISR, stays) {
					p := w.partition(id)
					found, ok := w.explainLag(r, leader, w.run.Cluster.Node(follower))
					p.removals = append(p.removals, removal{follower, proposal.Version, ok, found})
				}
			}
		}
	}
}

// Exemption from isr-shrink-has-cause: If replica.lag.time.max.ms is shorter than a healthy round
// of fetching, a follower may leave the ISR whenever it has just had records to fetch, or a new
// leader.
var tightLagTimeout = exempt.New("tight-lag-timeout")

// explainLag reports whether a follower had a reason not to catch up with its leader until now.
func (w *causeWatcher) explainLag(r *replica.Replica, leader, follower *harness.Node) (
	found disturbance.Entries, ok bool) {
	settings, now := w.processes[leader].settings, w.now()
	lag := timeout{limit: kafka.Milliseconds(settings.LagMs),
		healthy: kafka.Milliseconds(settings.FetchWaitMs) + fetchTime}
	from := lag.since(now)
	p := w.partition(r.Partition)
	found = w.since(from, disturbance.All, causeNode(leader), causeNode(follower), link(leader,
		follower))
	if p.epochBegan >= from {
		// The follower cannot fetch until it has the metadata of the new leader epoch.
		found = append(found, w.During(from, now, follower)...)
	} else if starting := w.processes[follower].starting; starting >= from {
		// A restarted follower cannot fetch until it has registered.
		found = append(found, w.During(from, starting, follower)...)
	}
	if lag.limit > lag.healthy {
		ok = lag.explainedBy(found, now, now)
	} else {
		recently := now.Plus(-2*lag.limit - lag.healthy)
		wasBehind := r.HighWatermark() < r.Log.LogEndOffset() || p.grew >= recently
		ok = found.Has(disturbance.Delays|disturbance.Failures) ||
			tightLagTimeout.Excuses(w.run, wasBehind || p.epochBegan >= from)
	}
	return found, ok || w.impaired(follower, now.Plus(-lag.limit)) ||
		w.isCorrupt(r.Topic, r.Partition.Partition, follower, leader)
}
