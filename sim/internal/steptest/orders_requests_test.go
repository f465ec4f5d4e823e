package steptest

import (
	"reflect"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/server"
)

const (
	orderTransactionalID = "payments"
	timeoutMillis        = 1000
	// longMillis is a timeout that never expires in a case.
	longMillis = 600_000
)

// codesOf returns all error codes of a response, in order. An unknown outcome is a timeout.
func codesOf(response kmsg.Response) []kafka.ErrorCode {
	if response == nil {
		return []kafka.ErrorCode{kafka.ErrRequestTimedOut}
	}
	return appendCodes(nil, reflect.ValueOf(response).Elem())
}

func appendCodes(codes []kafka.ErrorCode, v reflect.Value) []kafka.ErrorCode {
	if code := v.FieldByName("ErrorCode"); code.IsValid() {
		codes = append(codes, kafka.ErrorCode(code.Int()))
	}
	for i := range v.NumField() {
		list := v.Field(i)
		if list.Kind() == reflect.Slice && list.Type().Elem().Kind() == reflect.Struct {
			for _, element := range list.Seq2() {
				codes = appendCodes(codes, element)
			}
		}
	}
	return codes
}

// hasOnly reports whether every error code of a response is NONE or tolerated.
func hasOnly(response kmsg.Response, tolerated []kafka.ErrorCode) bool {
	return !slices.ContainsFunc(codesOf(response), func(code kafka.ErrorCode) bool {
		return code != kafka.None && !slices.Contains(tolerated, code)
	})
}

func createTopic(name string, partitions int32, replicas ...int32) kmsg.Request {
	t := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
	for i := range partitions {
		t.ReplicaAssignment = append(t.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: i, Replicas: replicas})
	}
	return &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: timeoutMillis,
		Topics: []kmsg.CreateTopicsRequestTopic{t}}
}

func reassign(replicas []int32) kmsg.Request {
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: topicName,
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}}}}
	return q
}

// produceKind says whether a Produce is the first of a transaction, and how it adds its partitions.
type produceKind int

const (
	plain        produceKind = iota
	explicitAdds             // transaction version 1
	implicitAdds             // transaction version 2
)

// produce returns a request with a unique record for each partition.
func (r *orderRun) produce(partitions int32, kind produceKind) kmsg.Request {
	q := &kmsg.ProduceRequest{Version: 12, Acks: -1, TimeoutMillis: timeoutMillis,
		Topics: []kmsg.ProduceRequestTopic{{Topic: topicName}}}
	if kind == explicitAdds {
		q.Version = 11
	}
	for i := range partitions {
		b := batch.NewBuilder()
		if kind != plain {
			q.TransactionID = new(orderTransactionalID)
			b.Producer(kafka.ProducerID(r.producer.ProducerID),
				kafka.ProducerEpoch(r.producer.ProducerEpoch), 0).Transactional()
		}
		r.values++
		b.Append(r.driver.Wall(), nil, []byte(strconv.Itoa(r.values)))
		q.Topics[0].Partitions = append(q.Topics[0].Partitions,
			kmsg.ProduceRequestTopicPartition{Partition: i, Records: b.Build()})
	}
	return q
}

// fetch returns a request for all records, which waits indefinitely for minBytes.
func fetch(partitions, minBytes int32) kmsg.Request {
	q := kmsg.NewPtrFetchRequest()
	q.Version = 12
	q.MinBytes = minBytes
	q.MaxWaitMillis = longMillis
	q.Topics = []kmsg.FetchRequestTopic{{Topic: topicName}}
	for i := range partitions {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition = i
		p.PartitionMaxBytes = 1 << 20
		q.Topics[0].Partitions = append(q.Topics[0].Partitions, p)
	}
	return q
}

func initProducer() kmsg.Request {
	return &kmsg.InitProducerIDRequest{Version: 4, TransactionalID: new(orderTransactionalID),
		TransactionTimeoutMillis: longMillis, ProducerID: -1, ProducerEpoch: -1}
}

// coordinator returns the transaction coordinator according to the first node.
func (r *orderRun) coordinator() *server.Node {
	response := r.insist(r.firstNode, func() kmsg.Request {
		return &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorType: 1,
			CoordinatorKey: orderTransactionalID}
	})
	return r.nodes[response.(*kmsg.FindCoordinatorResponse).NodeID-1]
}

func (r *orderRun) firstNode() *server.Node { return r.nodes[0] }

// beginTransaction initializes the producer, and adds the given number of partitions.
func (r *orderRun) beginTransaction(partitions int32) {
	r.producer = r.insist(r.coordinator, initProducer).(*kmsg.InitProducerIDResponse)
	for i := range partitions {
		r.insist(r.coordinator, func() kmsg.Request {
			return &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: orderTransactionalID,
				ProducerID: r.producer.ProducerID, ProducerEpoch: r.producer.ProducerEpoch,
				Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topicName, Partitions: []int32{i}}}}
		})
	}
}

// abort ends a transaction of version 1, which keeps the producer's epoch.
func (r *orderRun) abort() kmsg.Request {
	return &kmsg.EndTxnRequest{Version: 3, TransactionalID: orderTransactionalID,
		ProducerID: r.producer.ProducerID, ProducerEpoch: r.producer.ProducerEpoch}
}
