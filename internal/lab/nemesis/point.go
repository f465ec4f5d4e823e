package nemesis

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/lab/bridge"
)

// Point is a class of requests that can trigger a fault.
type Point string

// The points.
const (
	Produce   Point = "produce"
	Fetch     Point = "fetch"     // a response counts only if it has records
	Commit    Point = "commit"    // offsets, also in a transaction, or a queue's acknowledgements
	EndTxn    Point = "endtxn"    // the commit or abort of a transaction
	Rebalance Point = "rebalance" // SyncGroup, or a heartbeat that joins or confirms an assignment
)

var points = []Point{Produce, Fetch, Commit, EndTxn, Rebalance}

// pointOf returns the point that a request or its response has reached, or "".
func pointOf(x *bridge.Exchange) Point {
	switch r := x.Request.(type) {
	case *kmsg.ProduceRequest:
		return Produce
	case *kmsg.OffsetCommitRequest, *kmsg.TxnOffsetCommitRequest, *kmsg.ShareAcknowledgeRequest:
		return Commit
	case *kmsg.EndTxnRequest:
		return EndTxn
	case *kmsg.FetchRequest:
		return Fetch.when(x.Response == nil || hasRecords(x))
	case *kmsg.ShareFetchRequest:
		if x.Response != nil && hasRecords(x) {
			return Fetch
		}
		if acknowledges(r) {
			return Commit
		}
		return Fetch.when(x.Response == nil)
	case *kmsg.SyncGroupRequest:
		return Rebalance
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return Rebalance.when(r.MemberEpoch == 0 || r.Topics != nil)
	case *kmsg.ShareGroupHeartbeatRequest:
		return Rebalance.when(r.MemberEpoch == 0)
	case *kmsg.StreamsGroupHeartbeatRequest:
		return Rebalance.when(r.MemberEpoch == 0 || r.ActiveTasks != nil)
	}
	return ""
}

func (p Point) when(reached bool) Point {
	if reached {
		return p
	}
	return ""
}

func hasRecords(x *bridge.Exchange) bool {
	for _, f := range x.Fetched() {
		if len(f.Batches) > 0 {
			return true
		}
	}
	return false
}

func acknowledges(r *kmsg.ShareFetchRequest) bool {
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			if len(p.AcknowledgementBatches) > 0 {
				return true
			}
		}
	}
	return false
}
