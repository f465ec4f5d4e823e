package frames

import (
	"fmt"
	"math"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// differs reports whether Apache Kafka and Odradek deliberately respond differently to a request;
// see jepsen/oracle/differences.txt. The model follows Odradek, so such requests are not sent to
// Kafka.
func differs(request kmsg.Request) bool {
	switch q := request.(type) {
	case *kmsg.ProduceRequest:
		return namesTwice(q) || hasNull(q)
	case *kmsg.ListOffsetsRequest, *kmsg.DeleteRecordsRequest:
		return namesTwice(q)
	case *kmsg.FetchRequest:
		// Kafka mishandles three cases: a session ID of MinInt32, a negative MaxBytes (only for the first
		// partition), and an invalid isolation level within a session, where it advances the session
		// before it rejects the request.
		return q.SessionID == math.MinInt32 || q.MaxBytes < 0 ||
			q.SessionID != 0 && (q.IsolationLevel < 0 || q.IsolationLevel > 1)
	}
	return false
}

// namesTwice reports whether a request lists a topic twice, or a Produce lists a partition twice.
// Kafka merges duplicate topics and drops the data of a duplicate partition.
func namesTwice(request kmsg.Request) bool {
	named := map[string]bool{}
	topics := reflect.ValueOf(request).Elem().FieldByName("Topics")
	for i := range topics.Len() {
		topic := topics.Index(i)
		name := topic.FieldByName("Topic").String()
		if id := topic.FieldByName("TopicID"); id.IsValid() {
			name += fmt.Sprint(id)
		}
		if named[name] {
			return true
		}
		named[name] = true
		if produce, is := topic.Interface().(kmsg.ProduceRequestTopic); is && repeats(produce) {
			return true
		}
	}
	return false
}

func repeats(topic kmsg.ProduceRequestTopic) bool {
	for i, p := range topic.Partitions {
		for _, later := range topic.Partitions[i+1:] {
			if later.Partition == p.Partition {
				return true
			}
		}
	}
	return false
}

// hasNull reports whether a Produce has null records. Kafka never responds to it.
func hasNull(q *kmsg.ProduceRequest) bool {
	for _, topic := range q.Topics {
		for _, p := range topic.Partitions {
			if p.Records == nil {
				return true
			}
		}
	}
	return false
}
