package clients

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// sendStaleMarker sends a stale transaction marker to a partition of the open transaction. The
// marker is a duplicate from the previous transaction, or comes from a deposed coordinator. The
// leader must reject it, based on the last marker that it has written.
func (p *txnProducer) sendStaleMarker(t *task.Task, op *chance.Stream, partition int32) {
	q := kmsg.NewPtrWriteTxnMarkersRequest()
	q.SetVersion(2)
	marker := kmsg.NewWriteTxnMarkersRequestMarker()
	marker.ProducerID, marker.Committed = int64(p.producer), op.OneIn(2)
	marker.ProducerEpoch, marker.CoordinatorEpoch = int16(p.epoch), math.MaxInt32
	marker.TransactionVersion = 2
	// A producer that expires between two transactions loses its coordinator epoch, as in Kafka.
	if op.OneIn(2) && !p.Run.Shape.IsShort(config.ProducerIDExpirationMs) {
		marker.ProducerEpoch, marker.CoordinatorEpoch = int16(p.epoch)+1, -1
	}
	marker.Topics = []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: transacted,
		Partitions: []int32{partition}}}
	q.Markers = append(q.Markers, marker)
	reply, ok := harness.Request(t, p.Client.Leader(t, p.shared.transactedPartition(partition)), q)
	if ok && len(reply.Markers) == 1 && reply.Markers[0].Topics[0].Partitions[0].ErrorCode ==
		int16(kafka.None) {
		p.Violation("P-CoordinatorFenced", "A partition rejects the markers of a former coordinator.",
			"%s-%d accepted a stale transaction marker for %s from coordinator epoch %d",
			transacted, partition, p.id, marker.CoordinatorEpoch)
	}
}

// recordMarkers records in p.marked which partitions the ended transaction wrote to. With the new
// protocol (KIP-890), each of these partitions must have the transaction's marker before it accepts
// the next transaction's records. The old protocol has no such guarantee, so p.marked is cleared.
func (p *txnProducer) recordMarkers(one *attempt, old bool) {
	for i := range p.marked {
		p.marked[i] = !old && one.counts[i] > 0
	}
}
