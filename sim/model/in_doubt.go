package model

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// partsOf splits an unanswered request into parts that may each have been applied or not, because a
// crash can leave only some partitions written. It returns nil if the request changes nothing that
// is modelled.
func (j *Checker) partsOf(x *Exchange) []*Exchange {
	if !mayModify(x.Request) || copyOf(j.states[0]).Respond(x) == nil {
		return nil
	}
	switch q := x.Request.(type) {
	case *kmsg.ProduceRequest:
		return partsOfProduce(x, q)
	case *kmsg.DeleteRecordsRequest:
		return partsOfDeletion(x, q)
	}
	return []*Exchange{x}
}

// with returns a copy of the exchange with another request.
func (x *Exchange) with(request kmsg.Request) *Exchange {
	part := *x
	part.Request = request
	return &part
}

func partsOfProduce(x *Exchange, q *kmsg.ProduceRequest) (parts []*Exchange) {
	if q.TransactionID == nil && hasTransactions(q) {
		return nil // the whole request is rejected
	}
	for _, topic := range q.Topics {
		for _, p := range topic.Partitions {
			part, one := *q, topic
			one.Partitions = []kmsg.ProduceRequestTopicPartition{p}
			part.Topics = []kmsg.ProduceRequestTopic{one}
			parts = append(parts, x.with(&part))
		}
	}
	return parts
}

func partsOfDeletion(x *Exchange, q *kmsg.DeleteRecordsRequest) (parts []*Exchange) {
	for _, topic := range q.Topics {
		for i, p := range topic.Partitions {
			if namedAgain(topic.Partitions[i+1:], p.Partition) {
				continue
			}
			part, one := *q, topic
			one.Partitions = []kmsg.DeleteRecordsRequestTopicPartition{p}
			part.Topics = []kmsg.DeleteRecordsRequestTopic{one}
			parts = append(parts, x.with(&part))
		}
	}
	return parts
}

// mayMatterToLogs reports whether x's response may change if the request late, which was sent but
// has not been applied yet, is applied before x. A late Produce or DeleteRecords cannot affect a
// request that reads or writes only other partitions.
func (k *Kafka) mayMatterToLogs(late, x *Exchange) bool {
	switch late.Request.(type) {
	case *kmsg.ProduceRequest, *kmsg.DeleteRecordsRequest:
	default:
		return true
	}
	switch q := x.Request.(type) {
	case *kmsg.FetchRequest:
		if q.SessionEpoch > 0 {
			return true // an incremental fetch also reads partitions that it does not list
		}
	case *kmsg.ProduceRequest, *kmsg.DeleteRecordsRequest, *kmsg.ListOffsetsRequest,
		*kmsg.OffsetForLeaderEpochRequest, *kmsg.DescribeProducersRequest:
	case *kmsg.InitProducerIDRequest:
		return q.TransactionalID != nil
	default:
		return true
	}
	requested := k.partitionsIn(x.Request)
	return slices.ContainsFunc(k.partitionsIn(late.Request), func(p *Partition) bool {
		return slices.Contains(requested, p)
	})
}

// partitionsIn returns the existing partitions that a request such as Produce or Fetch lists.
func (k *Kafka) partitionsIn(request kmsg.Request) (all []*Partition) {
	topics := reflect.ValueOf(request).Elem().FieldByName("Topics")
	for i := range topics.Len() {
		requested := nameOf(topics.Index(i))
		t := k.topic(requested.name)
		if t == nil {
			t = k.topicByID(requested.id)
		}
		partitions := topics.Index(i).FieldByName("Partitions")
		for j := range partitions.Len() {
			number := partitions.Index(j)
			if number.Kind() == reflect.Struct {
				number = number.FieldByName("Partition")
			}
			if p := t.partition(int32(number.Int())); p != nil {
				all = append(all, p)
			}
		}
	}
	return all
}
