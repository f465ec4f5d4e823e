package txn

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/chance"
)

// tellLate has a partition of the open transaction hear of an end from a coordinator that was
// replaced, or whose request comes again. Either the marker is that of the transaction before, or
// an older coordinator wants to end this one. The leader knows better: it has the last marker.
func (m *txnProducer) tellLate(t *task.Task, op *chance.Stream, partition int32) {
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
	answer, ok := response.(*kmsg.WriteTxnMarkersResponse)
	if ok && len(answer.Markers) == 1 && answer.Markers[0].Topics[0].Partitions[0].ErrorCode ==
		int16(kafka.None) {
		m.Fail("%s-%d accepted a stale transaction marker for %s from coordinator epoch %d",
			transacted, partition, m.id, marker.CoordinatorEpoch)
	}
}

// ended notes in which partitions the next transaction of a new client finds the end marker of this
// one: it can't write there before.
func (m *txnProducer) ended(one *attempt, old bool) {
	for i := range m.marked {
		m.marked[i] = !old && one.counts[i] > 0
	}
}
