package fetch

import (
	"odradek/core/kafka"
	"odradek/core/stats"
	"odradek/core/task"
	"odradek/core/wire"
)

// count records the metrics for each partition of the response.
func (f *fetch) count(t *task.Task) {
	if f.ticket.Session.Closed {
		return
	}
	h, follower := f.handler, f.request.ReplicaID >= 0
	api := h.Counters.Requests.Of(wire.KeyFetch)
	if api.CountError(f.response.Error); follower {
		f.ticket.CountAsFollower()
	}
	for i := range f.entries {
		pace(t)
		e := &f.entries[i]
		h.partitions.CountTraffic(e.id.Topic, stats.Fetches, 1)
		switch {
		case e.outcome.code != kafka.None:
			h.partitions.CountTraffic(e.id.Topic, stats.FailedFetches, 1)
			api.CountError(e.outcome.code)
		case follower:
			h.Counters.Traffic[stats.ReplicationBytesOut] += e.outcome.bytes()
		default:
			h.partitions.CountTraffic(e.id.Topic, stats.BytesOut, e.outcome.bytes())
		}
	}
}
