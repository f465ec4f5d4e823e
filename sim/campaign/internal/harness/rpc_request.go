package harness

import (
	"context"
	"time"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// The code in rpc_*.go builds the Kafka requests that several simulated clients send, and
// classifies error codes as definite, retriable or indeterminate. It has no state.
//
// Every history check depends on the classification in rpc_error_codes.go. See
// docs/internals/simulation.md.

// AdminTimeoutMillis is the broker-side timeout of admin requests.
const AdminTimeoutMillis = 1000

// RebalanceWait is the extra time allowed for a request that waits for other group members.
const RebalanceWait = 10 * time.Second

// Call sends a request on conn. If conn is nil, it returns a nil response.
func Call(t *task.Task, conn *client.Conn, request kmsg.Request) (*client.Call, kmsg.Response) {
	if conn == nil {
		return &client.Call{Request: request}, nil
	}
	return conn.Call(t, request)
}

// typedRequest is a request whose response has the type R.
type typedRequest[R any] interface {
	kmsg.Request
	RequestWith(context.Context, kmsg.Requestor) (R, error)
}

// Request is like Call, but returns the response with its own type. ok is false if there is none.
func Request[R any](t *task.Task, conn *client.Conn, request typedRequest[R]) (reply R, ok bool) {
	_, response := Call(t, conn, request)
	reply, ok = response.(R)
	return reply, ok
}

// DrawVersion picks a version in [low, high].
func DrawVersion(op *chance.Stream, low, high int16) int16 {
	return low + int16(op.Below(uint64(high-low)+1))
}

// EmptyRequest returns a request that has no effect but gets a response.
func EmptyRequest(key int16) kmsg.Request {
	switch key {
	case wire.KeyProduce:
		request := kmsg.NewPtrProduceRequest()
		request.Acks = -1
		return request
	case wire.KeyFetch:
		return kmsg.NewPtrFetchRequest()
	}
	return wire.EmptyRequest(key)
}

// Frame encodes a request with its length prefix and header.
func Frame(request kmsg.Request) []byte {
	return kmsg.NewRequestFormatter().AppendRequest(nil, request, 1)
}

// PreferredElection builds a preferred leader election request.
func PreferredElection(op *chance.Stream, target *Topic,
	partition int32) *kmsg.ElectLeadersRequest {
	request := kmsg.NewPtrElectLeadersRequest()
	request.SetVersion(DrawVersion(op, 0, 2))
	request.TimeoutMillis = AdminTimeoutMillis
	request.Topics = []kmsg.ElectLeadersRequestTopic{
		{Topic: target.Name, Partitions: []int32{partition}}}
	return request
}

// GroupPartition returns a group's partition of __consumer_offsets. Source: Kafka,
// Utils.abs(groupId.hashCode()).
func GroupPartition(id string, partitions int32) int32 {
	hash := int32(0)
	for _, unit := range utf16.Encode([]rune(id)) {
		hash = 31*hash + int32(unit)
	}
	if hash == -hash {
		return 0 // hash is 0 or math.MinInt32, which Utils.abs maps to 0
	}
	return max(hash, -hash) % partitions
}

// ListOffsets builds a consumer's request for one partition.
func ListOffsets(version int16, topic string, partition int32,
	at kafka.Timestamp) *kmsg.ListOffsetsRequest {
	one := kmsg.NewListOffsetsRequestTopicPartition()
	one.Partition, one.Timestamp = partition, int64(at)
	request := kmsg.NewPtrListOffsetsRequest()
	request.SetVersion(version)
	request.Topics = []kmsg.ListOffsetsRequestTopic{
		{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{one}}}
	return request
}
