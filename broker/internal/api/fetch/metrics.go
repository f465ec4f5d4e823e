package fetch

import (
	"odradek/core/kafka"
	"odradek/core/stats"
	"odradek/core/wire"
)

// count records the metrics for each partition of the response.
func (f *fetch) count(r runner) {
	if f.ticket.Session.Closed {
		return
	}
	h := f.handler
	follower := f.request.ReplicaID >= 0
	api := h.Counters.Requests.Of(wire.KeyFetch)
	api.CountError(f.reply.response.Error)
	if follower {
		f.ticket.CountAsFollower()
	}
	for i := range f.entries {
		r.pace(1)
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
