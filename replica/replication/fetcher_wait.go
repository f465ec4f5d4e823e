package replication

import "odradek/core/kafka"

// commitPollMs is the initial maximum wait of a fetch while the follower expects its high watermark
// to advance.
const commitPollMs = 5

// commitPoll is the backoff state of the short fetches that poll for a new high watermark; see
// maxWaitMs.
type commitPoll struct {
	// ends is the sum of the log end offsets of the partitions that had uncommitted records at the
	// last fetch. If the sum changes, the backoff is reset.
	ends   kafka.Offset
	waitMs int64
}

// maxWaitMs returns how long the leader may hold the next fetch. A leader completes a fetch for new
// records but not for a new high watermark. If consumers read from followers, a follower with
// uncommitted records therefore polls with a short wait. Otherwise consumers would see the last
// record replica.fetch.wait.max.ms late.
func (f *fetcher) maxWaitMs() int64 {
	cluster := f.manager.Node.Cluster
	if !cluster.NearbyReads {
		return cluster.FetchWaitMs
	}
	ends, uncommitted := kafka.Offset(0), false
	for _, e := range f.session.changed {
		if h := f.partition(e.id); h != nil && h.awaitsCommit() {
			ends, uncommitted = ends+h.Log.LogEndOffset(), true
		}
	}
	if !uncommitted {
		return cluster.FetchWaitMs
	}
	if ends != f.poll.ends {
		f.poll = commitPoll{ends: ends}
	}
	f.poll.waitMs = min(max(commitPollMs, 2*f.poll.waitMs), cluster.FetchWaitMs)
	return f.poll.waitMs
}

// awaitsCommit reports whether the follower polls for the partition's high watermark.
func (p *partition) awaitsCommit() bool {
	return p.manager.Node.Cluster.NearbyReads && p.HighWatermark() < p.Log.LogEndOffset()
}
