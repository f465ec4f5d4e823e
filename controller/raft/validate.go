package raft

import (
	"math"

	"odradek/core/kafka"
)

// epochMax is the highest epoch accepted from a peer. It leaves room for further elections, so
// that no message makes the epoch overflow.
const epochMax = math.MaxInt32 - 1<<20

// plausible reports whether a peer can have this epoch and leader.
func plausible(epoch kafka.LeaderEpoch, leader kafka.BrokerID) bool {
	return epoch <= epochMax && leader >= kafka.NoBroker
}

// violation returns the reason why a leader's Fetch response must not be applied, or "". The caller
// must ensure that the fetch offset is still the end of the local log. A violation means that the
// leader's log has a different history from this node's.
func (n *Node) violation(a *Response) string {
	// After a restart the high watermark is unknown, but snapshots hold only committed records.
	committed := max(n.highWatermark, n.Log.Snapshot().End)
	switch {
	case a.Snapshot != nil:
		if a.Snapshot.End < max(committed, 1) || a.Snapshot.Epoch < 0 ||
			a.Snapshot.Epoch > n.state.Epoch {
			return "its snapshot lacks committed records or has an invalid epoch"
		}
	case a.Diverging != nil:
		if n.divergesAt(*a.Diverging) < committed {
			return "its log lacks committed records"
		}
	default:
		last := n.Log.Durable()
		for _, b := range a.Batches {
			if b.Epoch < last.Epoch || b.End <= last.End {
				return "its batches are out of order"
			}
			last = b
		}
	}
	return ""
}
