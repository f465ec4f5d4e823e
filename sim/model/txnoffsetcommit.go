package model

import (
	"cmp"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// txnOffsetCommit commits offsets that take effect when the transaction commits. It differs from
// OffsetCommit in two ways:
//   - The __consumer_offsets partition must be in the transaction, as for Produce. It is added
//     implicitly from version 5, and by AddOffsetsToTxn before that.
//   - The producer need not be a group member. A member may commit during a rebalance (KIP-447).
//
// Version 6 has the topic IDs and the errors of OffsetCommit version 10 (KIP-1319).
func (k *Kafka) txnOffsetCommit(x *Exchange, q *kmsg.TxnOffsetCommitRequest) kmsg.Response {
	plain := plainCommit(q)
	c := committing{k: k, x: x, q: plain, within: k.transactionOf(q.ProducerID)}
	c.validate = func(topics []kmsg.OffsetCommitRequestTopic) kafka.ErrorCode {
		seen, responded := resultFor[committedInTransaction](x.Seen, topics[0].Topic, topics[0].TopicID,
			topics[0].Partitions[0].Partition)
		code := kafka.ErrorCode(seen.ErrorCode)
		switch {
		case q.Group == "":
			return kafka.ErrInvalidGroupID
		case responded && isCoordinatorError(seen.ErrorCode) && !k.Broker.Coordinates:
			return code
		}
		if errorCode := k.checkOffsetsPartition(x, q, responded, code); errorCode != kafka.None ||
			x.Enters {
			// If x.Enters is set, only the partition is to be added. Return an arbitrary error so that the
			// offsets are not committed.
			return cmp.Or(errorCode, kafka.ErrRequestTimedOut)
		}
		errorCode := k.mayCommitInTransaction(plain, topics)
		if errorCode == kafka.None {
			c.within.recordCommit(k.offsetsPartition(q.Group), q.ProducerEpoch)
		}
		return errorCode
	}
	response := kmsg.NewPtrTxnOffsetCommitResponse()
	for _, t := range c.run().Topics {
		one := kmsg.NewTxnOffsetCommitResponseTopic()
		one.Topic, one.TopicID = t.Topic, t.TopicID
		for _, p := range t.Partitions {
			one.Partitions = append(one.Partitions, committedInTransaction(p))
		}
		response.Topics = append(response.Topics, one)
	}
	if q.Group != "" && !k.tracks(q.Group) {
		return x.Seen
	}
	sortLikeObserved(response, x.Seen)
	return response
}

type committedInTransaction = kmsg.TxnOffsetCommitResponseTopicPartition

// plainCommit converts a TxnOffsetCommit to an OffsetCommit.
func plainCommit(q *kmsg.TxnOffsetCommitRequest) *kmsg.OffsetCommitRequest {
	plain := kmsg.NewPtrOffsetCommitRequest()
	plain.Version, plain.Group, plain.Generation = 9, q.Group, q.Generation
	plain.MemberID, plain.InstanceID = q.MemberID, q.InstanceID
	if q.Version >= 6 {
		plain.Version = 10
	}
	for _, t := range q.Topics {
		one := kmsg.NewOffsetCommitRequestTopic()
		one.Topic, one.TopicID = t.Topic, t.TopicID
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

// transactionOf returns the transaction with the given producer ID, or nil.
func (k *Kafka) transactionOf(producer int64) *Transaction {
	for _, t := range k.Transactions {
		if t.Producer == producer {
			return t
		}
	}
	return nil
}

// recordCommit records that the transaction has committed offsets to a __consumer_offsets
// partition.
func (t *Transaction) recordCommit(p TopicPartition, epoch int16) {
	if t.CommittedEpoch = epoch; !slices.Contains(t.Committed, p) {
		t.Committed = append(t.Committed, p)
	}
}

// checkOffsetsPartition adds or verifies the group's offsets partition, unless the transaction has
// already written to it.
func (k *Kafka) checkOffsetsPartition(x *Exchange, q *kmsg.TxnOffsetCommitRequest, responded bool,
	seen kafka.ErrorCode) kafka.ErrorCode {
	if q.Version < 5 && !k.verifies() {
		return kafka.None
	}
	place := k.offsetsPartition(q.Group)
	t := k.transactionOf(q.ProducerID)
	if t != nil && t.CommittedEpoch == q.ProducerEpoch && slices.Contains(t.Committed, place) {
		if !t.prepared() || !responded || seen == kafka.None {
			return kafka.None
		}
		k.applyMarker(t, place)
	}
	if responded &&
		k.markerArrivedDuringCheck(x, q.TransactionalID, place, q.ProducerEpoch, q.Version >= 5, seen) {
		return kafka.ErrInvalidTxnState
	}
	code := k.addOrVerify(x, partitionAddition{id: q.TransactionalID, producer: q.ProducerID,
		epoch: q.ProducerEpoch, partitions: []TopicPartition{place}, add: q.Version >= 5,
		responded: responded, seen: seen})
	switch {
	case code == kafka.ErrProducerFenced:
		return kafka.ErrInvalidProducerEpoch
	case code == kafka.ErrTransactionAbortable && q.Version <= 3:
		return kafka.ErrInvalidTxnState
	}
	return code
}

// mayCommitInTransaction validates a transactional committer against the group.
func (k *Kafka) mayCommitInTransaction(q *kmsg.OffsetCommitRequest,
	topics []kmsg.OffsetCommitRequestTopic) kafka.ErrorCode {
	g := k.group(q.Group)
	anonymous := q.Generation < 0 && q.MemberID == "" && q.InstanceID == nil
	switch {
	case g == nil && q.Generation >= 0 && q.Version >= 10:
		return kafka.ErrGroupIDNotFound
	case g == nil && q.Generation >= 0:
		return kafka.ErrIllegalGeneration
	case anonymous, g == nil:
		return kafka.None
	case g.Consumers != nil:
		code := g.Consumers.mayCommit(q, k.partsOf(q, topics))
		if code == kafka.ErrStaleMemberEpoch && q.Version < 10 {
			return kafka.ErrIllegalGeneration
		}
		return code
	case q.Generation < 0 && g.State == Empty:
		return kafka.None
	}
	if code := g.validateMember(q.MemberID, q.InstanceID); code != kafka.None {
		return code
	}
	if q.Generation != g.Generation {
		return kafka.ErrIllegalGeneration
	}
	return kafka.None
}
