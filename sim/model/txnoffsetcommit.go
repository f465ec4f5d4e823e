package model

import (
	"cmp"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// txnOffsetCommit commits offsets that count when a transaction is committed. It is an OffsetCommit
// but for these:
//
//   - The partition of __consumer_offsets enters the transaction as that of a Produce does: by
//     itself since version 5, before that by AddOffsetsToTxn.
//   - A producer need not be a member of the group. One that says it is may commit while the group
//     rebalances (KIP-447).
func (k *Kafka) txnOffsetCommit(x *Exchange, q *kmsg.TxnOffsetCommitRequest) kmsg.Response {
	plain := plainCommit(q)
	c := committing{k: k, x: x, q: plain, within: k.transactionOf(q.ProducerID)}
	c.may = func(topics []kmsg.OffsetCommitRequestTopic) kafka.ErrorCode {
		seen, answered := told[committedInTransaction](x.Seen, topics[0].Topic, kafka.TopicID{},
			topics[0].Partitions[0].Partition)
		code := kafka.ErrorCode(seen.ErrorCode)
		switch {
		case q.Group == "":
			return kafka.ErrInvalidGroupID
		case answered && isElsewhere(seen.ErrorCode) && !k.Broker.Coordinates:
			return code
		}
		if refused := k.enterOffsets(x, q, answered, code); refused != kafka.None || x.Enters {
			return cmp.Or(refused, kafka.ErrRequestTimedOut) // nothing is committed
		}
		refused := k.mayCommitInTransaction(plain, topics)
		if refused == kafka.None {
			c.within.commits(k.offsetsPartition(q.Group), q.ProducerEpoch)
		}
		return refused
	}
	answer := kmsg.NewPtrTxnOffsetCommitResponse()
	for _, t := range c.answer().Topics {
		one := kmsg.NewTxnOffsetCommitResponseTopic()
		one.Topic = t.Topic
		for _, p := range t.Partitions {
			one.Partitions = append(one.Partitions, committedInTransaction(p))
		}
		answer.Topics = append(answer.Topics, one)
	}
	if q.Group != "" && !k.follows(q.Group) {
		return x.Seen
	}
	asSeen(answer, x.Seen)
	return answer
}

type committedInTransaction = kmsg.TxnOffsetCommitResponseTopicPartition

// plainCommit is the same commit without a transaction.
func plainCommit(q *kmsg.TxnOffsetCommitRequest) *kmsg.OffsetCommitRequest {
	plain := kmsg.NewPtrOffsetCommitRequest()
	plain.Version, plain.Group, plain.Generation = 9, q.Group, q.Generation
	plain.MemberID, plain.InstanceID = q.MemberID, q.InstanceID
	for _, t := range q.Topics {
		one := kmsg.NewOffsetCommitRequestTopic()
		one.Topic = t.Topic
		for _, p := range t.Partitions {
			to := kmsg.NewOffsetCommitRequestTopicPartition()
			to.Partition, to.Offset, to.LeaderEpoch, to.Metadata = p.Partition, p.Offset, p.LeaderEpoch,
				p.Metadata
			one.Partitions = append(one.Partitions, to)
		}
		plain.Topics = append(plain.Topics, one)
	}
	return plain
}

// transactionOf finds the transactional id that a producer has.
func (k *Kafka) transactionOf(producer int64) *Transaction {
	for _, t := range k.Transactions {
		if t.Producer == producer {
			return t
		}
	}
	return nil
}

// commits takes in that a transaction has committed offsets in a partition of __consumer_offsets.
func (t *Transaction) commits(p TopicPartition, epoch int16) {
	if t.CommittedEpoch = epoch; !slices.Contains(t.Committed, p) {
		t.Committed = append(t.Committed, p)
	}
}

// enterOffsets has the group's partition enter the transaction, unless the producer has written
// there in it.
func (k *Kafka) enterOffsets(x *Exchange, q *kmsg.TxnOffsetCommitRequest, answered bool,
	seen kafka.ErrorCode) kafka.ErrorCode {
	if q.Version < 5 && !k.verifies() {
		return kafka.None
	}
	place := k.offsetsPartition(q.Group)
	t := k.transactionOf(q.ProducerID)
	if t != nil && t.CommittedEpoch == q.ProducerEpoch && slices.Contains(t.Committed, place) {
		if !t.prepared() || !answered || seen == kafka.None {
			return kafka.None
		}
		k.told(t, place)
	}
	if answered &&
		k.isOvertaken(x, q.TransactionalID, place, q.ProducerEpoch, q.Version >= 5, seen) {
		return kafka.ErrInvalidTxnState
	}
	code := k.enter(x, entering{id: q.TransactionalID, producer: q.ProducerID, epoch: q.ProducerEpoch,
		places: []TopicPartition{place}, add: q.Version >= 5, answered: answered, seen: seen})
	switch {
	case code == kafka.ErrProducerFenced:
		return kafka.ErrInvalidProducerEpoch
	case code == kafka.ErrTransactionAbortable && q.Version <= 3:
		return kafka.ErrInvalidTxnState
	}
	return code
}

// mayCommitInTransaction says whether the group takes a producer's commit.
func (k *Kafka) mayCommitInTransaction(q *kmsg.OffsetCommitRequest,
	topics []kmsg.OffsetCommitRequestTopic) kafka.ErrorCode {
	g := k.group(q.Group)
	nobody := q.Generation < 0 && q.MemberID == "" && q.InstanceID == nil
	switch {
	case g == nil && q.Generation >= 0:
		return kafka.ErrIllegalGeneration
	case nobody, g == nil:
		return kafka.None
	case g.Consumers != nil:
		code := g.Consumers.mayCommit(q, k.partsOf(q, topics))
		if code == kafka.ErrStaleMemberEpoch {
			return kafka.ErrIllegalGeneration
		}
		return code
	case q.Generation < 0 && g.State == Empty:
		return kafka.None
	}
	if code := g.known(q.MemberID, q.InstanceID); code != kafka.None {
		return code
	}
	if q.Generation != g.Generation {
		return kafka.ErrIllegalGeneration
	}
	return kafka.None
}
