package recordjson

import (
	"errors"

	"odradek/core/base/units"
	"odradek/core/coordinator/txn/record"
)

// decodeTransaction is the InternalDecoder of __transaction_state.
func decodeTransaction(key, value []byte) (*InternalRecord, error) {
	parsed, err := record.Parse(key, value)
	switch {
	case errors.Is(err, record.ErrUnknown):
		return nil, nil
	case err != nil:
		return nil, err
	}
	out := &InternalRecord{Type: "TransactionLog", Key: Object{{"transactionalId", parsed.ID}}}
	if v := parsed.Value; v != nil {
		out.Value = Object{{"transactionStatus", v.State.String()},
			{"producerId", int64(v.ProducerID)}, {"producerEpoch", int64(v.Epoch)},
			{"transactionPartitions", byTopic(v.Partitions)},
			{"transactionTimeoutMs", int64(v.TimeoutMs)},
			{"transactionStartTimestampMs", units.Timestamp(v.Begun)},
			{"transactionLastUpdateTimestampMs", units.Timestamp(v.Updated)},
			{"previousProducerId", int64(v.PreviousProducerID)},
			{"nextProducerId", int64(v.NextProducerID)},
			{"clientTransactionVersion", int64(v.Version)}}
	}
	return out, nil
}

// byTopic groups sorted partitions by topic.
func byTopic(partitions []record.Partition) []any {
	topics := []any{}
	var ids []any
	for i, p := range partitions {
		ids = append(ids, int64(p.Partition))
		if i+1 == len(partitions) || partitions[i+1].Topic != p.Topic {
			topics, ids = append(topics, Object{{"topic", p.Topic}, {"partitionIds", ids}}), nil
		}
	}
	return topics
}
