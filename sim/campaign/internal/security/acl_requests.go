package security

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
	"odradek/sim/client"
)

const (
	// guardedSetting is the topic's setting that the user alters: to guardedSettingBase and a serial,
	// which is too much to have an effect.
	guardedSetting     = "retention.bytes"
	guardedSettingBase = 1 << 40

	topicRefused = int16(kafka.ErrTopicAuthorizationFailed)
	topicUnknown = int16(kafka.ErrUnknownTopicID)
)

// aclProbe is one request of the user's to one node.
type aclProbe struct {
	*aclClient
	at *harness.Node
	// possible are the ACLs by which it may be decided.
	possible [][]aclEntry
}

// work sends the user's requests to any node, since authorization precedes the leader check.
func (c *aclClient) work(t *task.Task, op *chance.Stream, at *harness.Node) {
	for range 3 {
		c.serial++
		q := aclProbe{c, at, c.history.possible(at, at.Incarnations())}
		all := []func(*task.Task, *chance.Stream){q.produce, q.fetch, q.commit, q.list, q.alter}
		if c.Run.Shape.Nodes > 1 {
			all = append(all, q.alterInEnvelope)
		}
		if c.Run.Shape.Traits.InterBrokerSASL {
			all = append(all, q.callAsNode, q.describeAtController)
		}
		drawOne(op, all...)(t, op)
	}
}

func (q *aclProbe) call(t *task.Task, request kmsg.Request) kmsg.Response {
	_, response := rpc.Call(t, q.connect(t, q.at.SecureAddress()), request)
	return response
}

// checkTopic checks the topic's error code. An unknown topic ID is inconclusive.
func (q *aclProbe) checkTopic(operation kmsg.ACLOperation, code int16) {
	if code != topicUnknown {
		q.check(operation, kmsg.ACLResourceTypeTopic, code == topicRefused)
	}
}

func (q *aclProbe) produce(t *task.Task, op *chance.Stream) {
	content, b := client.Content{Value: fmt.Append(nil, q.serial)}, batch.NewBuilder()
	b.Append(q.World.Clock.Wall(), nil, content.Value)
	request := &kmsg.ProduceRequest{Version: drawOne[int16](op, 3, 12, 13), Acks: 1,
		TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{{Topic: guarded, TopicID: q.topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}}
	if r, ok := q.call(t, request).(*kmsg.ProduceResponse); ok {
		q.checkTopic(kmsg.ACLOperationWrite, r.Topics[0].Partitions[0].ErrorCode)
		q.refusedRecords[content.Hash()] = q.refused[q.serial]
	}
}

func (c *aclClient) fetchRequest(version int16, from kafka.Offset) *kmsg.FetchRequest {
	request, partition := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	partition.FetchOffset, partition.PartitionMaxBytes = int64(from), 1<<20
	request.Version, request.Topics = version, []kmsg.FetchRequestTopic{{Topic: guarded,
		TopicID: c.topic, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	return request
}

// fetch fetches as a consumer, or as a follower, which is never permitted.
func (q *aclProbe) fetch(t *task.Task, op *chance.Stream) {
	request := q.fetchRequest(rpc.DrawVersion(op, 4, 18), 0)
	if op.OneIn(6) {
		request.ReplicaID, request.ReplicaState.ID = 2, 2
	}
	r, ok := q.call(t, request).(*kmsg.FetchResponse)
	if !ok {
		return
	}
	p := &r.Topics[0].Partitions[0]
	if request.ReplicaID >= 0 {
		q.check(kmsg.ACLOperationClusterAction, kmsg.ACLResourceTypeCluster, p.ErrorCode == topicRefused)
	} else {
		q.checkTopic(kmsg.ACLOperationRead, p.ErrorCode)
	}
	if p.ErrorCode == topicRefused && (len(p.RecordBatches) > 0 || p.HighWatermark >= 0) {
		q.Fail("%s: a denied fetch exposes partition data", ruleRefusedHasNoEffect)
	}
}

// commit includes a second topic that only some ACLs cover, so it may be partly denied.
func (q *aclProbe) commit(t *task.Task, op *chance.Stream) {
	request, partition := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewOffsetCommitRequestTopicPartition()
	partition.Offset = q.serial
	partitions := []kmsg.OffsetCommitRequestTopicPartition{partition}
	request.Version, request.Group = drawOne[int16](op, 2, 9, 10), guarded
	request.Topics = []kmsg.OffsetCommitRequestTopic{
		{Topic: guarded, TopicID: q.topic, Partitions: partitions},
		{Topic: "guab", TopicID: kafka.TopicID{7}, Partitions: partitions}}
	r, ok := q.call(t, request).(*kmsg.OffsetCommitResponse)
	for i := 0; ok && i < len(r.Topics); i++ {
		if topic := &r.Topics[i]; topic.Topic == guarded || topic.TopicID == q.topic {
			code := topic.Partitions[0].ErrorCode
			refused := code == int16(kafka.ErrGroupAuthorizationFailed)
			if q.check(kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup, refused); !refused {
				q.checkTopic(kmsg.ACLOperationRead, code)
			}
			return
		}
	}
}

// list requests all topics. The guarded one is older than any of its ACLs.
func (q *aclProbe) list(t *task.Task, op *chance.Stream) {
	request := &kmsg.MetadataRequest{Version: rpc.DrawVersion(op, 0, 13)}
	if r, ok := q.call(t, request).(*kmsg.MetadataResponse); ok {
		listed := slices.ContainsFunc(r.Topics,
			func(one kmsg.MetadataResponseTopic) bool { return *one.Topic == guarded })
		q.check(kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, !listed)
	}
}

func (q *aclProbe) alteration() kmsg.Request {
	return &kmsg.IncrementalAlterConfigsRequest{
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: guarded,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
				{Name: guardedSetting, Value: new(fmt.Sprint(guardedSettingBase + q.serial))}}}}}
}

func (q *aclProbe) alter(t *task.Task, _ *chance.Stream) {
	if r, ok := q.call(t, q.alteration()).(*kmsg.IncrementalAlterConfigsResponse); ok {
		q.checkTopic(kmsg.ACLOperationAlterConfigs, r.Resources[0].ErrorCode)
	}
}

// alterInEnvelope acts as a node that forwards the user's request without having authorized it.
func (q *aclProbe) alterInEnvelope(t *task.Task, _ *chance.Stream) {
	conn, err := client.Dial(t, q.Options(), q.at.PeersAddress(), t.Now().Plus(client.DialPatience))
	if err != nil {
		return
	}
	defer conn.Close()
	user := restrictedUser(q.user)
	_, response := conn.Call(t, &kmsg.EnvelopeRequest{RequestData: rpc.Frame(q.alteration())[4:],
		RequestPrincipal: fmt.Appendf(nil, "\x00\x00\x05User%c%s\x00\x00", len(user)+1, user)})
	if r, ok := response.(*kmsg.EnvelopeResponse); ok && r.ErrorCode == 0 {
		var inner kmsg.IncrementalAlterConfigsResponse
		if err := inner.ReadFrom(r.ResponseData[4:]); err != nil {
			q.Fail("decoding the Envelope response: %v", err)
			return
		}
		q.checkTopic(kmsg.ACLOperationAlterConfigs, inner.Resources[0].ErrorCode)
	}
}

// callAsNode sends a controller what only nodes may send.
func (q *aclProbe) callAsNode(t *task.Task, op *chance.Stream) {
	fetch, _ := wire.Lookup(wire.KeyFetch)
	api := drawOne(op, append(wire.PeerTable(), fetch, fetch, fetch)...)
	request := rpc.EmptyRequest(api.Key)
	request.SetVersion(api.Max)
	if _, response := rpc.Call(t, q.connect(t, q.at.PeersAddress()), request); response != nil {
		code := reflect.ValueOf(response).Elem().FieldByName("ErrorCode").Int()
		q.check(kmsg.ACLOperationClusterAction, kmsg.ACLResourceTypeCluster,
			code == int64(kafka.ErrClusterAuthorizationFailed))
	}
}

// describeAtController queries the listener that opens before the ACLs are loaded. Until then the
// user has no permissions.
func (q *aclProbe) describeAtController(t *task.Task, _ *chance.Stream) {
	q.possible = append([][]aclEntry{nil}, q.possible...)
	_, response := rpc.Call(t, q.connect(t, q.at.PeersAddress()), &kmsg.DescribeConfigsRequest{
		Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{{ResourceName: guarded,
			ResourceType: kmsg.ConfigResourceTypeTopic, ConfigNames: []string{guardedSetting}}}})
	if r, ok := response.(*kmsg.DescribeConfigsResponse); ok {
		q.checkTopic(kmsg.ACLOperationDescribeConfigs, r.Resources[0].ErrorCode)
	}
}
