package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// addOffsetsToTxn adds a group's __consumer_offsets partition to a transaction.
func (k *Kafka) addOffsetsToTxn(x *Exchange, q *kmsg.AddOffsetsToTxnRequest) kmsg.Response {
	response := kmsg.NewPtrAddOffsetsToTxnResponse()
	seen, responded := x.Seen.(*kmsg.AddOffsetsToTxnResponse)
	if !responded {
		seen = response
	}
	code := kafka.ErrorCode(seen.ErrorCode)
	if code != kafka.ErrCoordinatorNotAvailable || k.Broker.Coordinates {
		code = k.addOrVerify(x, partitionAddition{id: q.TransactionalID, producer: q.ProducerID,
			epoch: q.ProducerEpoch, partitions: []TopicPartition{k.offsetsPartition(q.Group)}, add: true,
			responded: responded, seen: code})
	}
	response.ErrorCode = int16(legacyFencingCode(code, q.Version < 2))
	return response
}
