package controller_test

import (
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
)

// If the records cannot be written, no part of the response reports success. Earlier errors remain.
func TestFailedWriteReportsNoSuccess(t *testing.T) {
	n := newNode(t)
	n.addTopic(t, "there", 1)
	creation := kmsg.NewPtrCreateTopicsRequest()
	creation.Version = 7
	for _, name := range []string{"new", "there"} {
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 1, 1
		creation.Topics = append(creation.Topics, topic)
	}
	ids := kmsg.NewPtrAllocateProducerIDsRequest()
	ids.BrokerID, ids.BrokerEpoch = 1, int64(n.view.Image.Broker(1).Epoch)
	requests := map[int16]kmsg.Request{creation.Key(): creation, ids.Key(): ids}
	for _, decision := range controller.Decisions() {
		request := requests[decision.Key]
		if request == nil {
			continue
		}
		delete(requests, decision.Key)
		records, response := decision.Decide(n.view, client(), request)
		if len(records) == 0 {
			t.Fatalf("%T: nothing to write", request)
		}
		decision.Fail(response, kafka.ErrKafkaStorageError)
		var got []kafka.ErrorCode
		switch r := response.(type) {
		case *kmsg.CreateTopicsResponse:
			got = []kafka.ErrorCode{kafka.ErrorCode(r.Topics[0].ErrorCode)}
			if kafka.ErrorCode(r.Topics[1].ErrorCode) != kafka.ErrTopicAlreadyExists {
				t.Errorf("the topic that exists is answered with %d", r.Topics[1].ErrorCode)
			}
			failed := r.Topics[0]
			if failed.TopicID != [16]byte{} || failed.NumPartitions != -1 || len(failed.Configs) > 0 {
				t.Errorf("the failed topic has the ID %x, %d partitions and %d settings", failed.TopicID,
					failed.NumPartitions, len(failed.Configs))
			}
		case *kmsg.AllocateProducerIDsResponse:
			got = []kafka.ErrorCode{kafka.ErrorCode(r.ErrorCode)}
		}
		if len(got) != 1 || got[0] != kafka.ErrKafkaStorageError {
			t.Errorf("%T: %v", response, got)
		}
	}
	if len(requests) > 0 {
		t.Errorf("no decision for %v", requests)
	}
}

// Fail must set the error code at every level of a response: clients differ in which one they
// check, and ElectLeaders v0 has no top-level code.
func TestFailSetsEveryErrorCode(t *testing.T) {
	for _, decision := range controller.Decisions() {
		response := kmsg.ResponseForKey(decision.Key)
		whole := reflect.ValueOf(response).Elem()
		eachPart(whole, func(part reflect.Value) {
			for _, field := range part.Fields() {
				if isListOfParts(field) {
					field.Set(reflect.MakeSlice(field.Type(), 2, 2))
				}
			}
		})
		decision.Fail(response, kafka.ErrKafkaStorageError)
		eachPart(whole, func(part reflect.Value) {
			if code := part.FieldByName("ErrorCode"); code.IsValid() && code.IsZero() {
				t.Errorf("%s reports success", part.Type().Name())
			}
		})
	}
}

// eachPart visits a struct and, recursively, the structs in its slices.
func eachPart(part reflect.Value, visit func(reflect.Value)) {
	visit(part)
	for _, field := range part.Fields() {
		for i := 0; isListOfParts(field) && i < field.Len(); i++ {
			eachPart(field.Index(i), visit)
		}
	}
}

func isListOfParts(field reflect.Value) bool {
	return field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Struct
}
