package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// produce appends or rejects one batch per partition, independently. It checks, in order, that:
//  1. a request with transactional batches has a transactional ID, or else all partitions fail;
//  2. the topic and partition exist;
//  3. acks is -1, 0 or 1;
//  4. the records are one valid batch (accept.go);
//  5. the batch follows its producer's previous one (producers.go).
//
// The result has the batch's base offset. For a duplicate, it has the base offset of the batch
// already in the log, and LogAppendTime holds that batch's maximum timestamp.
func (k *Kafka) produce(x *Exchange, q *kmsg.ProduceRequest) kmsg.Response {
	response := kmsg.NewPtrProduceResponse()
	forbidden := hasTransactions(q) && q.TransactionID == nil
	named := occurrences{}
	for i := range q.Topics {
		requested := &q.Topics[i]
		if len(requested.Partitions) == 0 {
			continue
		}
		t, code := k.topicNamed(requested.Topic, requested.TopicID, q.Version >= 13)
		if forbidden {
			code = kafka.ErrTransactionalIDAuthorizationFailed
		}
		one := kmsg.NewProduceResponseTopic()
		one.Topic, one.TopicID = requested.Topic, requested.TopicID
		for j := range requested.Partitions {
			to := &requested.Partitions[j]
			p := kmsg.NewProduceResponseTopicPartition()
			p.Partition, p.BaseOffset, p.LogStartOffset = to.Partition, -1, -1
			switch at := t.partition(to.Partition); {
			case code != kafka.None:
				p.ErrorCode = int16(code)
			case at == nil:
				p.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
			case q.Acks < -1 || q.Acks > 1:
				p.ErrorCode = int16(kafka.ErrInvalidRequiredAcks)
			default:
				w := appending{k: k, x: x, topic: t, at: at, version: q.Version, result: &p,
					transaction: q.TransactionID}
				w.seen, w.responded = nthResultFor[produced](x.Seen, requested.Topic,
					requested.TopicID, to.Partition,

					named.count(requested.Topic, requested.TopicID, to.Partition))
				w.do(to.Records)
			}
			one.Partitions = append(one.Partitions, p)
		}
		response.Topics = append(response.Topics, one)
	}
	sortLikeObserved(response, x.Seen)
	return response
}

// hasTransactions reports whether any batch is transactional. Such batches are unauthorized without
// a transactional ID.
func hasTransactions(q *kmsg.ProduceRequest) bool {
	for i := range q.Topics {
		for _, p := range q.Topics[i].Partitions {
			if len(p.Records) >= batchHeaderBytes && p.Records[16] == 2 &&
				p.Records[22]&transactionalBit != 0 {
				return true
			}
		}
	}
	return false
}

// topicNamed finds a topic by ID or name.
func (k *Kafka) topicNamed(name string, id kafka.TopicID, byID bool) (*Topic, kafka.ErrorCode) {
	if byID {
		if t := k.topicByID(id); t != nil {
			return t, kafka.None
		}
		return nil, kafka.ErrUnknownTopicID
	}
	if t := k.topic(name); t != nil {
		return t, kafka.None
	}
	return nil, kafka.ErrUnknownTopicOrPartition
}

type produced = kmsg.ProduceResponseTopicPartition

// appending is the state for appending one batch to a partition.
type appending struct {
	k       *Kafka
	x       *Exchange
	topic   *Topic
	at      *Partition
	version int16
	// transaction is the request's transactional ID. entered is set once the coordinator has added or
	// verified the partition.
	transaction *string
	entered     bool
	// result is the expected result being built. seen is the observed one, if responded is set.
	result, seen *produced
	responded    bool
}

func (a *appending) do(records []byte) {
	log := &a.at.Log
	if a.responded && a.seen.ErrorCode == int16(kafka.None) {
		log.writeMarkersUpTo(kafka.Offset(a.seen.BaseOffset))
	}
	v := a.accept(records)
	if a.x.Enters {
		return
	}
	if v.code != kafka.None {
		a.reject(&v)
		return
	}
	b := v.batch
	duplicate, code := a.checkProducer(b)
	// The broker may have expired the producer's state. Assume so if the result would otherwise differ
	// from the observed one. For an unanswered request, assume so if the batch would otherwise not be
	// written, since the checker separately tries the state in which nothing was written.
	tryExpiry := !a.x.Silent && (code != kafka.None || duplicate != nil)
	if a.responded {
		tryExpiry = !a.matchesObserved(duplicate, code)
	}
	fits := func() bool { return !a.responded || a.matchesObserved(a.checkProducer(b)) }
	if tryExpiry && a.k.expireToFit(log, kafka.ProducerID(b.ProducerID), a.k.Peak, fits) {
		duplicate, code = a.checkProducer(b)
	}
	if code != kafka.None {
		a.reject(&verdict{code: code})
		return
	}
	a.result.LogStartOffset = int64(a.start())
	if duplicate != nil {
		if duplicate.TimeUnknown && a.responded {
			duplicate = log.learnTime(duplicate, a.seen.LogAppendTime)
		}
		a.result.BaseOffset, a.result.LogAppendTime = duplicate.FirstOffset, duplicate.MaxTimestamp
		return
	}
	b.FirstOffset = int64(log.End)
	a.result.BaseOffset = b.FirstOffset
	if b.Attributes&logAppendTimeBit != 0 {
		a.stamp(b)
	}
	b.arrived = arrival{wall: a.x.WallFrom, jumps: len(a.k.Jumps)}
	log.Batches = append(log.Batches, b)
	log.End = b.Last() + 1
	log.remember(b)
	if a.responded {
		log.Ending = slices.DeleteFunc(log.Ending,
			func(e End) bool { return e.Again && !a.k.transaction(e.Transaction).prepared() })
		log.HighWatermark = log.End // acknowledged records are readable
		log.Acknowledged = log.End
		a.k.updateRetention(a.topic, log, a.x.WallUntil)
	}
}

// matchesObserved reports whether the observed result agrees with the result of checkProducer.
func (a *appending) matchesObserved(duplicate *Batch, code kafka.ErrorCode) bool {
	if code != kafka.ErrorCode(a.seen.ErrorCode) {
		return false
	}
	return duplicate == nil || duplicate.FirstOffset == a.seen.BaseOffset
}

// stamp sets a batch's log append time, which must lie between the request and the response.
func (a *appending) stamp(b *Batch) {
	if !a.responded {
		b.TimeUnknown = true
		return
	}
	at := kafka.Timestamp(a.seen.LogAppendTime)
	if at < a.x.WallFrom || at > a.x.WallUntil {
		at = a.x.WallUntil
	}
	b.MaxTimestamp, a.result.LogAppendTime = int64(at), int64(at)
}

// start returns the log start offset.
func (a *appending) start() kafka.Offset {
	if !a.responded || a.version < 5 {
		return a.at.Log.Start
	}
	return a.at.Log.reportedStart(kafka.Offset(a.seen.LogStartOffset))
}

// reject sets an error result. It includes the log start offset unless the batch is malformed or
// too large.
func (a *appending) reject(v *verdict) {
	a.result.ErrorCode, a.result.ErrorRecords = int16(v.code), v.records
	if v.message != "" {
		a.result.ErrorMessage = &v.message
	}
	switch v.code {
	case kafka.ErrCorruptMessage, kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge:
	default:
		if !v.outright {
			a.result.LogStartOffset = int64(a.start())
		}
	}
}
