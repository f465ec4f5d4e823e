package replication

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/task"
)

// commitPollMs is the first wait of a follower that expects its high watermark to advance.
const commitPollMs = 5

// commitPoll is the backoff of that wait.
type commitPoll struct {
	// ends is the sum of the log end offsets at the last fetch. New records reset the backoff.
	ends   kafka.Offset
	waitMs int64
}

// maxWaitMs is how long the leader may hold the next fetch. A leader completes a fetch for new
// records but not for a new high watermark. So where consumers read from followers, a follower with
// uncommitted records polls; otherwise they see the last record replica.fetch.wait.max.ms late.
func (f *fetcher) maxWaitMs() int64 {
	cluster := f.manager.Node.Cluster
	if !cluster.NearbyReads {
		return cluster.FetchWaitMs
	}
	ends, uncommitted := kafka.Offset(0), false
	for _, hosted := range f.followed {
		ends += hosted.Log.LogEndOffset()
		uncommitted = uncommitted || hosted.HighWatermark() < hosted.Log.LogEndOffset()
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

// awaitLogStarts waits until new log start offsets are durable, so the next fetch reports them.
// A DeleteRecords request at the leader waits for that.
func (f *fetcher) awaitLogStarts(t *task.Task, followed []*partition) {
	if slices.ContainsFunc(followed, func(h *partition) bool {
		return h.Log.FlushedStartOffset() < h.Log.LogStartOffset()
	}) {
		journal := f.manager.store.Journal
		_ = journal.Await(t, journal.Appended(), kafka.Never) // a failed journal halts the node
	}
}
