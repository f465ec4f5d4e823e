package model

import (
	"reflect"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

type (
	addedTransaction = kmsg.AddPartitionsToTxnRequestTransaction
	addedTopic       = kmsg.AddPartitionsToTxnResponseTransactionTopic
	addedPartition   = kmsg.AddPartitionsToTxnResponseTransactionTopicPartition
)

// addPartitionsToTxn adds partitions to a transaction, and begins one if none is open. Up to
// version 3 the request comes from a client and names one transaction. Later versions come from a
// broker, may name several, and may ask only to verify the partitions. The results are:
//  1. If a client names __consumer_offsets: TOPIC_AUTHORIZATION_FAILED.
//  2. If a partition does not exist: UNKNOWN_TOPIC_OR_PARTITION.
//  3. After either error, the other partitions get OPERATION_NOT_ATTEMPTED.
//  4. Otherwise all partitions get the result of Kafka.addOrVerify.
func (k *Kafka) addPartitionsToTxn(x *Exchange,
	q *kmsg.AddPartitionsToTxnRequest) kmsg.Response {
	response := kmsg.NewPtrAddPartitionsToTxnResponse()
	seen, responded := x.Seen.(*kmsg.AddPartitionsToTxnResponse)
	if !responded {
		seen = response
	}
	if q.Version >= 4 {
		for i := range q.Transactions {
			one := kmsg.NewAddPartitionsToTxnResponseTransaction()
			one.TransactionalID = q.Transactions[i].TransactionalID
			code := kafka.None
			if i < len(seen.Transactions) {
				code = firstCode(seen.Transactions[i].Topics)
			}
			one.Topics = k.addPartitions(x, &q.Transactions[i], false, responded, code)
			response.Transactions = append(response.Transactions, one)
		}
		return response
	}
	one := addedTransaction{TransactionalID: q.TransactionalID, ProducerID: q.ProducerID,
		ProducerEpoch: q.ProducerEpoch}
	for _, t := range q.Topics {
		one.Topics = append(one.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic(t))
	}
	for _, t := range k.addPartitions(x, &one, true, responded, firstCode(seen.Topics)) {
		topic := kmsg.NewAddPartitionsToTxnResponseTopic()
		topic.Topic = t.Topic
		for _, p := range t.Partitions {
			p.ErrorCode = int16(legacyFencingCode(kafka.ErrorCode(p.ErrorCode), q.Version < 2))
			topic.Partitions = append(topic.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition(p))
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

// firstCode returns the error code of the first partition in a response.
func firstCode(topics any) kafka.ErrorCode {
	for all, i := reflect.ValueOf(topics), 0; i < all.Len(); i++ {
		if partitions := all.Index(i).FieldByName("Partitions"); partitions.Len() > 0 {
			return kafka.ErrorCode(partitions.Index(0).FieldByName("ErrorCode").Int())
		}
	}
	return kafka.None
}

// addPartitions handles one transaction of the request. client is set if a client sent the request,
// and responded if a response arrived. seen is the error code of the transaction's first partition
// in that response.
func (k *Kafka) addPartitions(x *Exchange, q *addedTransaction, client, responded bool,
	seen kafka.ErrorCode) []addedTopic {
	var partitions []TopicPartition
	rejected := false
	topics := partitionResults(q, func(p TopicPartition) kafka.ErrorCode {
		partitions = append(partitions, p)
		switch {
		case client && p.Topic == kafka.ConsumerOffsetsTopic:
			rejected = true
			return kafka.ErrTopicAuthorizationFailed
		case k.topic(p.Topic).partition(p.Partition) == nil:
			rejected = true
			return kafka.ErrUnknownTopicOrPartition
		}
		return kafka.ErrOperationNotAttempted
	})
	if rejected {
		return topics
	}
	requested := partitionAddition{id: q.TransactionalID, producer: q.ProducerID,
		epoch: q.ProducerEpoch, partitions: partitions, add: !q.VerifyOnly,
		responded: responded, seen: seen}
	code := k.addOrVerify(x, requested)
	return partitionResults(q, func(p TopicPartition) kafka.ErrorCode {
		if code == kafka.ErrTransactionAbortable && k.transaction(q.TransactionalID).has(p) {
			return kafka.None
		}
		return code
	})
}

// partitionResults returns a result for each requested partition. It calls code to get each
// result's error code.
func partitionResults(q *addedTransaction,
	code func(TopicPartition) kafka.ErrorCode) (all []addedTopic) {
	for _, t := range q.Topics {
		topic := kmsg.NewAddPartitionsToTxnResponseTransactionTopic()
		topic.Topic = t.Topic
		for _, number := range t.Partitions {
			p := addedPartition{Partition: number}
			p.ErrorCode = int16(code(TopicPartition{t.Topic, number}))
			topic.Partitions = append(topic.Partitions, p)
		}
		all = append(all, topic)
	}
	return all
}
