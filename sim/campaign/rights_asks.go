package campaign

import (
	"fmt"
	"reflect"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// guardedSetting is the topic's setting that the user alters: to guardedSettingBase and a serial,
	// which is too much to have an effect.
	guardedSetting     = "retention.bytes"
	guardedSettingBase = 1 << 40

	topicRefused = int16(kafka.ErrTopicAuthorizationFailed)
	topicUnknown = int16(kafka.ErrUnknownTopicID)
)

// rightsQuestion is one request of the user's to one node.
type rightsQuestion struct {
	*rightsClient
	at *node
	// possible are the ACLs by which it may be decided.
	possible [][]right
}

// work has the user ask a node some things, whether it leads or not: rights are checked first.
func (c *rightsClient) work(t *task.Task, op *chance.Stream, at *node) {
	for range 3 {
		c.serial++
		q := rightsQuestion{c, at, c.history.possible(at, at.Incarnations())}
		all := []func(*task.Task, *chance.Stream){q.produce, q.fetch, q.commit, q.list, q.alter}
		if c.run.shape.nodes > 1 {
			all = append(all, q.alterInEnvelope)
		}
		if c.run.shape.traits.nodesLogIn {
			all = append(all, q.askAsNode, q.describeAtController)
		}
		drawOne(op, all...)(t, op)
	}
}

func (q *rightsQuestion) ask(t *task.Task, request kmsg.Request) kmsg.Response {
	_, response := callOver(t, q.connect(t, q.at.SecureAddress()), request)
	return response
}

// judgeTopic judges the error of the topic. An id that the node does not know yet tells nothing.
func (q *rightsQuestion) judgeTopic(operation kmsg.ACLOperation, code int16) {
	if code != topicUnknown {
		q.judge(operation, kmsg.ACLResourceTypeTopic, code == topicRefused)
	}
}

func (q *rightsQuestion) produce(t *task.Task, op *chance.Stream) {
	content, b := client.Content{Value: fmt.Append(nil, q.serial)}, batch.NewBuilder()
	b.Append(q.world.Clock.Wall(), nil, content.Value)
	request := &kmsg.ProduceRequest{Version: drawOne[int16](op, 3, 12, 13), Acks: 1,
		TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{{Topic: guarded, TopicID: q.topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}}
	if r, ok := q.ask(t, request).(*kmsg.ProduceResponse); ok {
		q.judgeTopic(kmsg.ACLOperationWrite, r.Topics[0].Partitions[0].ErrorCode)
		q.refusedRecords[content.Hash()] = q.refused[q.serial]
	}
}

func (c *rightsClient) fetchRequest(version int16, from kafka.Offset) *kmsg.FetchRequest {
	request, partition := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	partition.FetchOffset, partition.PartitionMaxBytes = int64(from), 1<<20
	request.Version, request.Topics = version, []kmsg.FetchRequestTopic{{Topic: guarded,
		TopicID: c.topic, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	return request
}

// fetch reads as a consumer, or pretends to be a follower, to which the user never has the right.
func (q *rightsQuestion) fetch(t *task.Task, op *chance.Stream) {
	request := q.fetchRequest(between(op, 4, 18), 0)
	if op.OneIn(6) {
		request.ReplicaID, request.ReplicaState.ID = 2, 2
	}
	r, ok := q.ask(t, request).(*kmsg.FetchResponse)
	if !ok {
		return
	}
	p := &r.Topics[0].Partitions[0]
	if request.ReplicaID >= 0 {
		q.judge(kmsg.ACLOperationClusterAction, kmsg.ACLResourceTypeCluster, p.ErrorCode == topicRefused)
	} else {
		q.judgeTopic(kmsg.ACLOperationRead, p.ErrorCode)
	}
	if p.ErrorCode == topicRefused && (len(p.RecordBatches) > 0 || p.HighWatermark >= 0) {
		q.complain("%s: a refused fetch tells of the partition", ruleRefusedHasNoEffect)
	}
}

// commit names a second topic, which only some ACLs cover, so that a part may be refused.
func (q *rightsQuestion) commit(t *task.Task, op *chance.Stream) {
	request, partition := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewOffsetCommitRequestTopicPartition()
	partition.Offset = q.serial
	partitions := []kmsg.OffsetCommitRequestTopicPartition{partition}
	request.Version, request.Group = drawOne[int16](op, 2, 9, 10), guarded
	request.Topics = []kmsg.OffsetCommitRequestTopic{
		{Topic: guarded, TopicID: q.topic, Partitions: partitions},
		{Topic: "guab", TopicID: kafka.TopicID{7}, Partitions: partitions}}
	r, ok := q.ask(t, request).(*kmsg.OffsetCommitResponse)
	for i := 0; ok && i < len(r.Topics); i++ {
		if topic := &r.Topics[i]; topic.Topic == guarded || topic.TopicID == q.topic {
			code := topic.Partitions[0].ErrorCode
			refused := code == int16(kafka.ErrGroupAuthorizationFailed)
			if q.judge(kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup, refused); !refused {
				q.judgeTopic(kmsg.ACLOperationRead, code)
			}
			return
		}
	}
}

// list asks for all topics. The guarded one is older than any of its ACLs.
func (q *rightsQuestion) list(t *task.Task, op *chance.Stream) {
	request := &kmsg.MetadataRequest{Version: between(op, 0, 13)}
	if r, ok := q.ask(t, request).(*kmsg.MetadataResponse); ok {
		listed := slices.ContainsFunc(r.Topics,
			func(one kmsg.MetadataResponseTopic) bool { return *one.Topic == guarded })
		q.judge(kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, !listed)
	}
}

func (q *rightsQuestion) alteration() kmsg.Request {
	return &kmsg.IncrementalAlterConfigsRequest{
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: guarded,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
				{Name: guardedSetting, Value: new(fmt.Sprint(guardedSettingBase + q.serial))}}}}}
}

func (q *rightsQuestion) alter(t *task.Task, _ *chance.Stream) {
	if r, ok := q.ask(t, q.alteration()).(*kmsg.IncrementalAlterConfigsResponse); ok {
		q.judgeTopic(kmsg.ACLOperationAlterConfigs, r.Resources[0].ErrorCode)
	}
}

// alterInEnvelope acts as a node that forwards the user's request without having authorized it.
func (q *rightsQuestion) alterInEnvelope(t *task.Task, _ *chance.Stream) {
	conn, err := client.Dial(t, q.options(), q.at.PeersAddress(), t.Now().Plus(client.DialPatience))
	if err != nil {
		return
	}
	defer conn.Close()
	user := restrictedUser(q.user)
	_, response := conn.Call(t, &kmsg.EnvelopeRequest{RequestData: frameOf(q.alteration())[4:],
		RequestPrincipal: fmt.Appendf(nil, "\x00\x00\x05User%c%s\x00\x00", len(user)+1, user)})
	if r, ok := response.(*kmsg.EnvelopeResponse); ok && r.ErrorCode == 0 {
		var inner kmsg.IncrementalAlterConfigsResponse
		if err := inner.ReadFrom(r.ResponseData[4:]); err != nil {
			q.complain("the answer in an envelope: %v", err)
			return
		}
		q.judgeTopic(kmsg.ACLOperationAlterConfigs, inner.Resources[0].ErrorCode)
	}
}

// askAsNode sends a controller what only nodes may send.
func (q *rightsQuestion) askAsNode(t *task.Task, op *chance.Stream) {
	fetch, _ := wire.Lookup(wire.KeyFetch)
	api := drawOne(op, append(wire.PeerTable(), fetch, fetch, fetch)...)
	request := emptyRequest(api.Key)
	request.SetVersion(api.Max)
	if _, response := callOver(t, q.connect(t, q.at.PeersAddress()), request); response != nil {
		code := reflect.ValueOf(response).Elem().FieldByName("ErrorCode").Int()
		q.judge(kmsg.ACLOperationClusterAction, kmsg.ACLResourceTypeCluster,
			code == int64(kafka.ErrClusterAuthorizationFailed))
	}
}

// describeAtController asks at the listener that is open before a node has loaded the ACLs. Until
// it has, the user has no rights.
func (q *rightsQuestion) describeAtController(t *task.Task, _ *chance.Stream) {
	q.possible = append([][]right{nil}, q.possible...)
	_, response := callOver(t, q.connect(t, q.at.PeersAddress()), &kmsg.DescribeConfigsRequest{
		Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{{ResourceName: guarded,
			ResourceType: kmsg.ConfigResourceTypeTopic, ConfigNames: []string{guardedSetting}}}})
	if r, ok := response.(*kmsg.DescribeConfigsResponse); ok {
		q.judgeTopic(kmsg.ACLOperationDescribeConfigs, r.Resources[0].ErrorCode)
	}
}
