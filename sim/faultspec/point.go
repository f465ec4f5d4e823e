package faultspec

import "github.com/twmb/franz-go/pkg/kmsg"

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

// PointOf returns the point that a request or its response has reached, or "". response may be nil.
func PointOf(request kmsg.Request, response kmsg.Response) Point {
	switch r := request.(type) {
	case *kmsg.ProduceRequest:
		return Produce
	case *kmsg.OffsetCommitRequest, *kmsg.TxnOffsetCommitRequest, *kmsg.ShareAcknowledgeRequest:
		return Commit
	case *kmsg.EndTxnRequest:
		return EndTxn
	case *kmsg.FetchRequest:
		return Fetch.when(response == nil || hasRecords(response))
	case *kmsg.ShareFetchRequest:
		if response != nil && hasRecords(response) {
			return Fetch
		}
		if acknowledges(r) {
			return Commit
		}
		return Fetch.when(response == nil)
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

func hasRecords(response kmsg.Response) bool {
	bytes := 0
	switch r := response.(type) {
	case *kmsg.FetchResponse:
		for _, topic := range r.Topics {
			for _, p := range topic.Partitions {
				bytes += len(p.RecordBatches)
			}
		}
	case *kmsg.ShareFetchResponse:
		for _, topic := range r.Topics {
			for _, p := range topic.Partitions {
				bytes += len(p.Records)
			}
		}
	}
	return bytes > 0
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
