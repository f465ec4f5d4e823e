package bridge

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// injectedMessage accompanies an injected error in the responses that have a message.
const injectedMessage = "a simulated fault has injected this error"

// Fail gives the client an error for each partition of its request, or for the whole request. Only
// Observer.Intercept may call it, for a request that can trigger a fault. Before the response, the
// broker never sees the request. Afterwards, its response is replaced. With acks=0 the connection
// is closed instead, as a broker would do.
//
// Fail returns false for an incremental Fetch that names no partition. That gets the end of its
// session instead, so the client's next Fetch names them all.
func (x *Exchange) Fail(code kafka.ErrorCode) (delivered bool) {
	if !x.expectsResponse() {
		x.Disconnect()
		return true
	}
	delivered = true
	fetch, isFetch := x.Request.(*kmsg.FetchRequest)
	if isFetch && len(fetch.Topics) == 0 && !concernsFetchSession(code) {
		code = kafka.ErrFetchSessionIDNotFound
		delivered = false
	}
	response := errorResponse(x.Request, code)
	x.injected = wire.AppendKmsgResponse(nil, response, x.Request.GetVersion(), x.correlationID)
	x.Process.InjectedError = code
	if x.Response != nil {
		x.Response = response
		x.Replaced = true
	}
	return delivered
}

func errorResponse(request kmsg.Request, code kafka.ErrorCode) kmsg.Response {
	response := request.ResponseKind()
	message := new(injectedMessage)
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		failProduce(r, request.(*kmsg.ProduceRequest), code)
	case *kmsg.FetchResponse:
		failFetch(r, request.(*kmsg.FetchRequest), code)
	case *kmsg.OffsetCommitResponse:
		failOffsetCommit(r, request.(*kmsg.OffsetCommitRequest), code)
	case *kmsg.TxnOffsetCommitResponse:
		failTxnOffsetCommit(r, request.(*kmsg.TxnOffsetCommitRequest), code)
	case *kmsg.EndTxnResponse:
		r.ErrorCode = int16(code)
	case *kmsg.SyncGroupResponse:
		r.ErrorCode = int16(code)
	case *kmsg.ShareFetchResponse:
		r.ErrorCode, r.ErrorMessage = int16(code), message
	case *kmsg.ShareAcknowledgeResponse:
		r.ErrorCode, r.ErrorMessage = int16(code), message
	case *kmsg.ConsumerGroupHeartbeatResponse:
		r.ErrorCode, r.ErrorMessage = int16(code), message
	case *kmsg.ShareGroupHeartbeatResponse:
		r.ErrorCode, r.ErrorMessage = int16(code), message
	case *kmsg.StreamsGroupHeartbeatResponse:
		r.ErrorCode, r.ErrorMessage = int16(code), message
	default:
		assert.That(false, "a request that can trigger a fault has an error response")
	}
	return response
}

func failProduce(r *kmsg.ProduceResponse, request *kmsg.ProduceRequest, code kafka.ErrorCode) {
	for _, t := range request.Topics {
		topic := kmsg.ProduceResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			result := kmsg.NewProduceResponseTopicPartition()
			result.Partition = p.Partition
			result.ErrorCode = int16(code)
			result.ErrorMessage = new(injectedMessage)
			result.BaseOffset = -1
			topic.Partitions = append(topic.Partitions, result)
		}
		r.Topics = append(r.Topics, topic)
	}
}

// failFetch leaves the session ID 0, which ends the client's fetch session.
func failFetch(r *kmsg.FetchResponse, request *kmsg.FetchRequest, code kafka.ErrorCode) {
	const sessionsFrom = 7
	if concernsFetchSession(code) && request.Version >= sessionsFrom {
		r.ErrorCode = int16(code)
		return
	}
	for _, t := range request.Topics {
		topic := kmsg.FetchResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			result := kmsg.NewFetchResponseTopicPartition()
			result.Partition = p.Partition
			result.ErrorCode = int16(code)
			result.HighWatermark = -1
			result.RecordBatches = []byte{} // some clients reject null
			topic.Partitions = append(topic.Partitions, result)
		}
		r.Topics = append(r.Topics, topic)
	}
}

func concernsFetchSession(code kafka.ErrorCode) bool {
	return code == kafka.ErrFetchSessionIDNotFound || code == kafka.ErrInvalidFetchSessionEpoch ||
		code == kafka.ErrFetchSessionTopicIDError
}

func failOffsetCommit(r *kmsg.OffsetCommitResponse, request *kmsg.OffsetCommitRequest,
	code kafka.ErrorCode) {
	for _, t := range request.Topics {
		topic := kmsg.OffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions,
				kmsg.OffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(code)})
		}
		r.Topics = append(r.Topics, topic)
	}
}

func failTxnOffsetCommit(r *kmsg.TxnOffsetCommitResponse, request *kmsg.TxnOffsetCommitRequest,
	code kafka.ErrorCode) {
	for _, t := range request.Topics {
		topic := kmsg.TxnOffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions,
				kmsg.TxnOffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(code)})
		}
		r.Topics = append(r.Topics, topic)
	}
}
