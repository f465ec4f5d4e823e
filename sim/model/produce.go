package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// produce writes one batch to each partition, or refuses it, each on its own. The questions are, in
// this order:
//
//  1. are transactions allowed, if there are any? This is for the whole request
//  2. is there such a topic and partition?
//  3. is acks one of -1, 0 and 1?
//  4. are the bytes one batch that the topic takes? See accept.go.
//  5. does the batch follow what its producer has written before? See producers.go.
//
// What is written is told with its first offset; a batch that was sent again with the offset that
// it has, and with its greatest timestamp as if that were a LogAppendTime.
func (k *Kafka) produce(x *Exchange, q *kmsg.ProduceRequest) kmsg.Response {
	answer := kmsg.NewPtrProduceResponse()
	forbidden := hasTransactions(q) && q.TransactionID == nil
	named := mentions{}
	for i := range q.Topics {
		asked := &q.Topics[i]
		if len(asked.Partitions) == 0 {
			continue
		}
		t, code := k.topicNamed(asked.Topic, asked.TopicID, q.Version >= 13)
		if forbidden {
			code = kafka.ErrTransactionalIDAuthorizationFailed
		}
		one := kmsg.NewProduceResponseTopic()
		one.Topic, one.TopicID = asked.Topic, asked.TopicID
		for j := range asked.Partitions {
			to := &asked.Partitions[j]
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
				w := appending{k: k, x: x, topic: t, at: at, version: q.Version, answer: &p,
					transaction: q.TransactionID}
				w.seen, w.answered = toldAgain[produced](x.Seen, asked.Topic, asked.TopicID, to.Partition,
					named.count(asked.Topic, asked.TopicID, to.Partition))
				w.do(to.Records)
			}
			one.Partitions = append(one.Partitions, p)
		}
		answer.Topics = append(answer.Topics, one)
	}
	asSeen(answer, x.Seen)
	return answer
}

// hasTransactions reports whether any batch belongs to a transaction. Nobody is authorized to write
// those without a transactional id.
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

// topicNamed finds a topic by its id or its name.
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

// appending is one batch on its way into a partition.
type appending struct {
	k       *Kafka
	x       *Exchange
	topic   *Topic
	at      *Partition
	version int16
	// transaction is the transactional id of the request. entered is set when a batch was let into
	// its transaction.
	transaction *string
	entered     bool
	// answer is to be filled in; seen is what came, if it was answered.
	answer, seen *produced
	answered     bool
}

func (w *appending) do(records []byte) {
	log := &w.at.Log
	if w.answered && w.seen.ErrorCode == int16(kafka.None) {
		log.reaches(kafka.Offset(w.seen.BaseOffset))
	}
	v := w.accept(records)
	if w.x.Enters {
		return
	}
	if v.code != kafka.None {
		w.refuse(&v)
		return
	}
	b := v.batch
	again, code := w.checkProducer(b)
	// Whether a lost request was done is open; if it was, the batch has been written.
	otherwise := !w.x.Silent && (code != kafka.None || again != nil)
	if w.answered {
		otherwise = !w.isAsSeen(again, code)
	}
	fits := func() bool { return !w.answered || w.isAsSeen(w.checkProducer(b)) }
	if otherwise && w.k.forgetUntil(log, kafka.ProducerID(b.ProducerID), w.k.Peak, fits) {
		again, code = w.checkProducer(b)
	}
	if code != kafka.None {
		w.refuse(&verdict{code: code})
		return
	}
	w.answer.LogStartOffset = int64(w.start())
	if again != nil {
		if again.TimeUnknown && w.answered {
			again = log.learnTime(again, w.seen.LogAppendTime)
		}
		w.answer.BaseOffset, w.answer.LogAppendTime = again.FirstOffset, again.MaxTimestamp
		return
	}
	b.FirstOffset = int64(log.End)
	w.answer.BaseOffset = b.FirstOffset
	if b.Attributes&logAppendTimeBit != 0 {
		w.stamp(b)
	}
	log.Batches = append(log.Batches, b)
	log.End = b.Last() + 1
	log.remember(b)
	if w.answered {
		log.Ending = slices.DeleteFunc(log.Ending,
			func(e End) bool { return e.Again && !w.k.transaction(e.Transaction).prepared() })
		log.HighWatermark = log.End // what is acknowledged can be read
		log.Acknowledged = log.End
		w.k.agesAtOnce(w.topic, log, w.x.WallUntil)
	}
}

// isAsSeen reports whether the answer agrees with what checkProducer says.
func (w *appending) isAsSeen(again *Batch, code kafka.ErrorCode) bool {
	if code != kafka.ErrorCode(w.seen.ErrorCode) {
		return false
	}
	return again == nil || again.FirstOffset == w.seen.BaseOffset
}

// stamp gives a batch the time at which the broker has written it: some time between the question
// and the answer.
func (w *appending) stamp(b *Batch) {
	if !w.answered {
		b.TimeUnknown = true
		return
	}
	at := kafka.Timestamp(w.seen.LogAppendTime)
	if at < w.x.WallFrom || at > w.x.WallUntil {
		at = w.x.WallUntil
	}
	b.MaxTimestamp, w.answer.LogAppendTime = int64(at), int64(at)
}

// start is the first offset of the partition.
func (w *appending) start() kafka.Offset {
	if !w.answered || w.version < 5 {
		return w.at.Log.Start
	}
	return w.at.Log.toldStart(kafka.Offset(w.seen.LogStartOffset))
}

// refuse answers with an error. The log's start is told with it, unless the bytes themselves are
// bad.
func (w *appending) refuse(v *verdict) {
	w.answer.ErrorCode, w.answer.ErrorRecords = int16(v.code), v.records
	if v.message != "" {
		w.answer.ErrorMessage = &v.message
	}
	switch v.code {
	case kafka.ErrCorruptMessage, kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge:
	default:
		if !v.outright {
			w.answer.LogStartOffset = int64(w.start())
		}
	}
}
