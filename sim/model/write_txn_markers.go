package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// writeTxnMarkers writes transaction markers without consulting the coordinator:
//  1. The partition must exist.
//  2. A negative producer ID is INVALID_PRODUCER_ID_MAPPING.
//  3. A stale producer epoch is INVALID_PRODUCER_EPOCH. With transaction.version 2, the marker's
//     epoch must exceed that of the open transaction.
//  4. A coordinator epoch below that of the producer's last marker is
//     TRANSACTION_COORDINATOR_FENCED.
//
// The marker is written even if no transaction is open. The response has one entry per producer and
// partition.
func (k *Kafka) writeTxnMarkers(x *Exchange, q *kmsg.WriteTxnMarkersRequest) kmsg.Response {
	response := kmsg.NewPtrWriteTxnMarkersResponse()
	for i := range q.Markers {
		marker := &q.Markers[i]
		for _, requested := range marker.Topics {
			for _, number := range requested.Partitions {
				of := entry(&response.Markers, func(m *kmsg.WriteTxnMarkersResponseMarker) bool {
					return m.ProducerID == marker.ProducerID
				})
				of.ProducerID = marker.ProducerID
				topic := entry(&of.Topics, func(t *kmsg.WriteTxnMarkersResponseMarkerTopic) bool {
					return t.Topic == requested.Topic
				})
				topic.Topic = requested.Topic
				p := entry(&topic.Partitions,
					func(p *kmsg.WriteTxnMarkersResponseMarkerTopicPartition) bool {
						return p.Partition == number
					})
				p.Partition = number
				p.ErrorCode = int16(k.writeMarker(x, marker, k.topic(requested.Topic).partition(number)))
			}
		}
	}
	return response
}

// writeMarker writes a transaction marker to a partition. at is nil if the partition does not
// exist.
func (k *Kafka) writeMarker(x *Exchange, m *kmsg.WriteTxnMarkersRequestMarker,
	at *Partition) kafka.ErrorCode {
	switch {
	case at == nil:
		return kafka.ErrUnknownTopicOrPartition
	case m.ProducerID < 0:
		return kafka.ErrInvalidProducerIDMapping
	}
	log := &at.Log
	if p := log.producer(kafka.ProducerID(m.ProducerID)); p != nil {
		epoch := int16(p.Epoch)
		switch {
		case m.ProducerEpoch < epoch, m.TransactionVersion >= 2 && m.ProducerEpoch == epoch && p.Open:
			return kafka.ErrInvalidProducerEpoch
		case p.Marker != nil && m.CoordinatorEpoch < p.Marker.End.CoordinatorEpoch:
			return kafka.ErrTransactionCoordinatorFenced
		}
	}
	log.write(End{Producer: m.ProducerID, Epoch: m.ProducerEpoch, Commit: m.Committed,
		CoordinatorEpoch: m.CoordinatorEpoch, After: x.WallFrom})
	if x.Seen != nil {
		log.HighWatermark = log.End
	}
	return kafka.None
}

// entry returns the first matching element of a list, appending a zero element if there is none.
func entry[T any](list *[]T, is func(*T) bool) *T {
	for i := range *list {
		if is(&(*list)[i]) {
			return &(*list)[i]
		}
	}
	*list = append(*list, *new(T))
	return &(*list)[len(*list)-1]
}
