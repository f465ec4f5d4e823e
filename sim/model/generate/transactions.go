package generate

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/sim/chance"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// transactionsMax is the number of transactional IDs per client. Each ID writes to its own
// partitions: if two shared a partition, the model could not know the order of their transaction
// markers.
const transactionsMax = 2

// Transactions generates a transactional producer's next request, in the protocol before or after
// KIP-890. The request initializes the producer, writes records, commits offsets, or ends the
// transaction. Some requests are unusual but legal, such as a repeated EndTxn, a stale epoch, an
// empty commit or a reinitialization.
func Transactions(draw *chance.Stream, state *model.Kafka) kmsg.Request {
	a := &Generator{draw: draw, state: state}
	p := a.transactor()
	if p.state == nil || p.state.Producer < 0 {
		return a.versioned(wire.KeyInitProducerID, a.initTransactions(&p))
	}
	switch kind := draw.Below(32); {
	case kind < 12:
		return a.versioned(wire.KeyProduce, a.writeInTransaction(&p))
	case kind < 15:
		return a.versioned(wire.KeyAddPartitionsToTxn, a.addPartitions(&p))
	case kind < 17:
		return a.versioned(wire.KeyAddOffsetsToTxn, a.addOffsets(&p))
	case kind < 20:
		return a.versioned(wire.KeyTxnOffsetCommit, a.commitInTransaction(&p))
	case kind < 27:
		q := kmsg.NewPtrEndTxnRequest()
		q.TransactionalID, q.ProducerID, q.ProducerEpoch = p.id, p.producer, p.epoch
		q.Commit = draw.OneIn(2)
		return a.versioned(wire.KeyEndTxn, q)
	case kind < 29:
		return a.versioned(wire.KeyInitProducerID, a.initTransactions(&p))
	case kind < 30:
		q := kmsg.NewPtrDescribeTransactionsRequest()
		q.TransactionalIDs = []string{p.id, a.transactor().id}
		return a.versioned(wire.KeyDescribeTransactions, q)
	}
	return a.versioned(wire.KeyListTransactions, a.listOwnTransactions())
}

// versioned picks a random supported version for a request that has none yet.
func (a *Generator) versioned(key int16, request kmsg.Request) kmsg.Request {
	for _, api := range wire.Table() {
		if api.Key == key && request.GetVersion() == 0 {
			version := api.ServedFrom + int16(a.draw.Below(uint64(api.Max-api.ServedFrom)+1))
			request.SetVersion(version)
		}
	}
	return asSent(request)
}

// transactor holds the transactional ID, producer ID and epoch that a request uses.
type transactor struct {
	number   uint64
	id       string
	producer int64
	epoch    int16
	// state is the model's state for the ID, or nil if it is not initialized.
	state *model.Transaction
}

// transactor picks one of the client's transactional producers, occasionally with a stale epoch.
func (a *Generator) transactor() transactor {
	p := transactor{number: a.draw.Below(transactionsMax), producer: 7}
	p.id = fmt.Sprint(a.state.Prefix, "transaction-", p.number)
	for _, t := range a.state.Transactions {
		if t.ID == p.id {
			p.state, p.producer, p.epoch = t, t.Producer, t.Epoch
		}
	}
	if a.draw.OneIn(12) {
		p.epoch = max(0, p.epoch-1)
	}
	return p
}

// initTransactions generates an InitProducerId, as a new producer or as an existing one that bumps
// its epoch (KIP-360).
func (a *Generator) initTransactions(p *transactor) kmsg.Request {
	q := kmsg.NewPtrInitProducerIDRequest()
	q.TransactionalID = &p.id
	q.TransactionTimeoutMillis = oneOf(a.draw, []int32{60_000, 60_000, 60_000, 1000, 200})
	if a.draw.OneIn(24) {
		q.TransactionTimeoutMillis = oneOf(a.draw, []int32{0, -1, 1 << 30})
	}
	if p.state != nil && p.state.Producer >= 0 && a.draw.OneIn(2) {
		q.ProducerID, q.ProducerEpoch = p.producer, p.epoch
	}
	return q
}

// ownPartitions returns the partitions reserved for a transactional ID.
func (a *Generator) ownPartitions(p *transactor) (own []targetPartition) {
	for _, t := range a.state.Topics {
		for _, one := range t.Partitions {
			if chance.Combine(chance.Text(t.Name), uint64(one.Number))%transactionsMax == p.number {
				own = append(own, targetPartition{t.Name, t.ID, int32(one.Number), &one.Log})
			}
		}
	}
	return own
}

// writeInTransaction generates a transactional Produce to one or two partitions.
func (a *Generator) writeInTransaction(p *transactor) kmsg.Request {
	q := kmsg.NewPtrProduceRequest()
	q.Acks, q.TimeoutMillis, q.TransactionID = -1, 10_000, &p.id
	q.Version = 3 + int16(a.draw.Below(11))
	if a.draw.OneIn(2) {
		q.Version = 12 + int16(a.draw.Below(2))
	}
	own := a.ownPartitions(p)
	for range min(1+a.draw.Below(2), uint64(len(own))) {
		i := a.draw.Below(uint64(len(own)))
		at := own[i]
		own = append(own[:i:i], own[i+1:]...)
		one, to := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
		one.Topic, one.TopicID = at.topic, at.id
		to.Partition, to.Records = at.partition, a.transactionalBatch(p, at.log)
		one.Partitions = append(one.Partitions, to)
		q.Topics = append(q.Topics, one)
	}
	return q
}

// transactionalBatch generates the producer's next batch for a log, or occasionally resends its
// last.
func (a *Generator) transactionalBatch(p *transactor, log *model.Log) []byte {
	const transactional = 1 << 4
	b := kmsg.RecordBatch{PartitionLeaderEpoch: -1, Magic: 2, Attributes: transactional,
		ProducerID: p.producer, ProducerEpoch: p.epoch}
	for _, known := range log.Producers {
		if n := len(known.Newest); known.ID == kafka.ProducerID(p.producer) &&
			known.Epoch == kafka.ProducerEpoch(p.epoch) && n > 0 {
			last := known.Newest[n-1]
			if a.draw.OneIn(12) {
				return last.Whole
			}
			b.FirstSequence = last.FirstSequence + last.LastOffsetDelta + 1
		}
	}
	if a.draw.OneIn(24) {
		b.FirstSequence++
	}
	b.FirstTimestamp = int64(a.state.Now)
	b.MaxTimestamp = b.FirstTimestamp
	for range 1 + a.draw.Below(3) {
		record := a.record(b.NumRecords)
		record.TimestampDelta64, record.Key = 0, fmt.Append(nil, "key-", a.draw.Below(keysMax))
		record.Length = 0
		// subtract the length field itself, which is one byte while Length is 0
		record.Length = int32(len(record.AppendTo(nil)) - 1)
		b.Records = record.AppendTo(b.Records)
		b.NumRecords++
	}
	b.LastOffsetDelta = b.NumRecords - 1
	return seal(&b)
}

// addPartitions generates an AddPartitionsToTxn that adds a partition, as clients do, or verifies
// it, as brokers do.
func (a *Generator) addPartitions(p *transactor) kmsg.Request {
	q := kmsg.NewPtrAddPartitionsToTxnRequest()
	own := a.ownPartitions(p)
	topic := kmsg.NewAddPartitionsToTxnRequestTopic()
	topic.Topic, topic.Partitions = a.state.Prefix+"none", []int32{0}
	if len(own) > 0 && !a.draw.OneIn(16) {
		at := oneOf(a.draw, own)
		topic.Topic, topic.Partitions = at.topic, []int32{at.partition}
	}
	q.TransactionalID, q.ProducerID, q.ProducerEpoch = p.id, p.producer, p.epoch
	q.Topics = append(q.Topics, topic)
	q.Version = 1 + int16(a.draw.Below(3))
	if a.draw.OneIn(6) {
		q.Version = 4 + int16(a.draw.Below(2))
		one := kmsg.NewAddPartitionsToTxnRequestTransaction()
		one.TransactionalID, one.ProducerID, one.ProducerEpoch = p.id, p.producer, p.epoch
		one.VerifyOnly = true
		one.Topics = append(one.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic(topic))
		q.Transactions = append(q.Transactions, one)
	}
	return q
}

func (a *Generator) addOffsets(p *transactor) kmsg.Request {
	q := kmsg.NewPtrAddOffsetsToTxnRequest()
	q.TransactionalID, q.ProducerID, q.ProducerEpoch = p.id, p.producer, p.epoch
	q.Group = a.anyGroupName()
	return q
}

// commitInTransaction generates a TxnOffsetCommit, as a group member or a non-member.
func (a *Generator) commitInTransaction(p *transactor) kmsg.Request {
	plain := a.offsetCommit().(*kmsg.OffsetCommitRequest)
	q := kmsg.NewPtrTxnOffsetCommitRequest()
	q.TransactionalID, q.ProducerID, q.ProducerEpoch = p.id, p.producer, p.epoch
	q.Group, q.Generation = plain.Group, plain.Generation
	q.MemberID, q.InstanceID = plain.MemberID, plain.InstanceID
	for _, t := range plain.Topics {
		one := kmsg.NewTxnOffsetCommitRequestTopic()
		one.Topic, one.TopicID = t.Topic, t.TopicID
		for _, p := range t.Partitions {
			to := kmsg.NewTxnOffsetCommitRequestTopicPartition()
			to.Partition, to.Offset, to.LeaderEpoch, to.Metadata = p.Partition, p.Offset, p.LeaderEpoch,
				p.Metadata
			one.Partitions = append(one.Partitions, to)
		}
		q.Topics = append(q.Topics, one)
	}
	return q
}

// listOwnTransactions generates a ListTransactions with random filters.
func (a *Generator) listOwnTransactions() kmsg.Request {
	q := kmsg.NewPtrListTransactionsRequest()
	if a.draw.OneIn(2) {
		q.StateFilters = []string{oneOf(a.draw, []string{"Empty", "Ongoing", "CompleteCommit",
			"CompleteAbort", "PrepareAbort", "ongoing"})}
	}
	if a.draw.OneIn(4) {
		q.ProducerIDFilters = []int64{a.transactor().producer}
	}
	if a.draw.OneIn(4) {
		q.DurationFilterMillis = int64(a.draw.Below(1000))
	}
	if a.draw.OneIn(3) {
		pattern := a.state.Prefix + oneOf(a.draw, []string{".*", "transaction-1", "transaction"})
		q.TransactionalIDPattern = &pattern
	}
	return q
}
