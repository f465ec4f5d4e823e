package txn

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/chance"
)

// sendStaleMarker sends a partition of the open transaction a stale marker: a duplicate from the
// previous transaction, or one from a deposed coordinator. The leader must detect that from its
// last marker.
func (m *txnProducer) sendStaleMarker(t *task.Task, op *chance.Stream, partition int32) {
	q := kmsg.NewPtrWriteTxnMarkersRequest()
	q.SetVersion(2)
	marker := kmsg.NewWriteTxnMarkersRequestMarker()
	marker.ProducerID, marker.Committed = int64(m.producer), op.OneIn(2)
	marker.ProducerEpoch, marker.CoordinatorEpoch = int16(m.epoch), math.MaxInt32
	marker.TransactionVersion = 2
	if op.OneIn(2) {
		marker.ProducerEpoch, marker.CoordinatorEpoch = int16(m.epoch)+1, -1
	}
	marker.Topics = []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: transacted,
		Partitions: []int32{partition}}}
	q.Markers = append(q.Markers, marker)
	_, response := m.CallLeader(t, m.shared.transactedPartition(partition), q)
	reply, ok := response.(*kmsg.WriteTxnMarkersResponse)
	if ok && len(reply.Markers) == 1 && reply.Markers[0].Topics[0].Partitions[0].ErrorCode ==
		int16(kafka.None) {
		m.Fail("%s-%d accepted a stale transaction marker for %s from coordinator epoch %d",
			transacted, partition, m.id, marker.CoordinatorEpoch)
	}
}

// ended records the partitions that must have this transaction's marker before a KIP-890 client's
// next transaction can write to them.
func (m *txnProducer) ended(one *attempt, old bool) {
	for i := range m.marked {
		m.marked[i] = !old && one.counts[i] > 0
	}
}
