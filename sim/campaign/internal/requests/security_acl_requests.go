package requests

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
	"odradek/sim/chance"
	"odradek/sim/client"
)

const (
	// guardedSetting is the topic setting that the user alters. Its value is guardedSettingBase plus
	// the request's serial number, so the limit is too high to have an effect.
	guardedSetting     = "retention.bytes"
	guardedSettingBase = 1 << 40

	topicDenied  = int16(kafka.ErrTopicAuthorizationFailed)
	topicUnknown = int16(kafka.ErrUnknownTopicID)
)

// aclProbe is one request from the user to one node.
type aclProbe struct {
	*aclClient
	node *harness.Node
	// possible are the ACL versions that the node may use to authorize the request.
	possible [][]aclEntry
}

// work sends three random requests as the restricted user to the given node. The node need not be
// the leader, because authorization precedes the leader check.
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
		pick(op, all...)(t, op)
	}
}

func (p *aclProbe) call(t *task.Task, request kmsg.Request) kmsg.Response {
	_, response := harness.Call(t, p.connect(t, p.node.SecureAddress()), request)
	return response
}

// checkTopic checks the authorization decision that a topic's error code implies. It skips
// UNKNOWN_TOPIC_ID, which does not reveal the decision.
func (p *aclProbe) checkTopic(operation kmsg.ACLOperation, code int16) {
	if code != topicUnknown {
		p.check(operation, kmsg.ACLResourceTypeTopic, code == topicDenied)
	}
}

func (p *aclProbe) produce(t *task.Task, op *chance.Stream) {
	content, b := client.Content{Value: fmt.Append(nil, p.serial)}, batch.NewBuilder()
	b.Append(p.World.Clock.Wall(), nil, content.Value)
	request := &kmsg.ProduceRequest{Version: pick[int16](op, 3, 12, 13), Acks: 1,
		TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{{Topic: guarded, TopicID: p.topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}}
	if r, ok := p.call(t, request).(*kmsg.ProduceResponse); ok {
		p.checkTopic(kmsg.ACLOperationWrite, r.Topics[0].Partitions[0].ErrorCode)
		p.deniedRecords[content.Hash()] = p.denied[p.serial]
	}
}

func (c *aclClient) fetchRequest(version int16, from kafka.Offset) *kmsg.FetchRequest {
	request, partition := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	partition.FetchOffset, partition.PartitionMaxBytes = int64(from), 1<<20
	request.Version, request.Topics = version, []kmsg.FetchRequestTopic{{Topic: guarded,
		TopicID: c.topic, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	return request
}

// fetch usually fetches as a consumer. Sometimes it poses as a follower, which the user is never
// permitted to do.
func (p *aclProbe) fetch(t *task.Task, op *chance.Stream) {
	request := p.fetchRequest(harness.DrawVersion(op, 4, 18), 0)
	if op.OneIn(6) {
		request.ReplicaID = 2
		if request.Version >= 15 { // earlier versions must not have this tagged field
			request.ReplicaState.ID = 2
		}
	}
	r, ok := p.call(t, request).(*kmsg.FetchResponse)
	if !ok {
		return
	}
	part := &r.Topics[0].Partitions[0]
	if request.ReplicaID >= 0 {
		p.check(kmsg.ACLOperationClusterAction, kmsg.ACLResourceTypeCluster,
			part.ErrorCode == topicDenied)
	} else {
		p.checkTopic(kmsg.ACLOperationRead, part.ErrorCode)
	}
	if part.ErrorCode == topicDenied && (len(part.RecordBatches) > 0 || part.HighWatermark >= 0) {
		ruleDeniedHasNoEffect.fail(p.Actor, "a denied fetch exposes partition data")
	}
}

// commit sends OffsetCommit. The request includes a second topic that only some ACLs cover, so it
// may be partly denied.
func (p *aclProbe) commit(t *task.Task, op *chance.Stream) {
	request, partition := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewOffsetCommitRequestTopicPartition()
	partition.Offset = p.serial
	partitions := []kmsg.OffsetCommitRequestTopicPartition{partition}
	request.Version, request.Group = pick[int16](op, 2, 9, 10), guarded
	request.Topics = []kmsg.OffsetCommitRequestTopic{
		{Topic: guarded, TopicID: p.topic, Partitions: partitions},
		{Topic: "guab", TopicID: kafka.TopicID{7}, Partitions: partitions}}
	r, ok := p.call(t, request).(*kmsg.OffsetCommitResponse)
	for i := 0; ok && i < len(r.Topics); i++ {
		if topic := &r.Topics[i]; topic.Topic == guarded || topic.TopicID == p.topic {
			code := topic.Partitions[0].ErrorCode
			denied := code == int16(kafka.ErrGroupAuthorizationFailed)
			if p.check(kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup, denied); !denied {
				p.checkTopic(kmsg.ACLOperationRead, code)
			}
			return
		}
	}
}

// list requests the metadata of all topics. The guarded topic was created before any of its ACLs,
// so a node must list it if and only if the user may describe it.
func (p *aclProbe) list(t *task.Task, op *chance.Stream) {
	request := &kmsg.MetadataRequest{Version: harness.DrawVersion(op, 0, 13)}
	if r, ok := p.call(t, request).(*kmsg.MetadataResponse); ok {
		listed := slices.ContainsFunc(r.Topics,
			func(one kmsg.MetadataResponseTopic) bool { return *one.Topic == guarded })
		p.check(kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, !listed)
	}
}

func (p *aclProbe) alteration() kmsg.Request {
	return harness.AlterConfig(0, kmsg.ConfigResourceTypeTopic, guarded, guardedSetting,
		new(fmt.Sprint(guardedSettingBase+p.serial)))
}

func (p *aclProbe) alter(t *task.Task, _ *chance.Stream) {
	if r, ok := p.call(t, p.alteration()).(*kmsg.IncrementalAlterConfigsResponse); ok {
		p.checkTopic(kmsg.ACLOperationAlterConfigs, r.Resources[0].ErrorCode)
	}
}

// alterInEnvelope acts as a node that forwards the user's request without having authorized it.
func (p *aclProbe) alterInEnvelope(t *task.Task, _ *chance.Stream) {
	conn, err := client.Dial(t, p.Options(), p.node.PeersAddress(), t.Now().Plus(client.DialTimeout))
	if err != nil {
		return
	}
	defer conn.Close()
	user := restrictedUser(p.user)
	_, response := conn.Call(t, &kmsg.EnvelopeRequest{RequestData: harness.Frame(p.alteration())[4:],
		RequestPrincipal:  fmt.Appendf(nil, "\x00\x00\x05User%c%s\x00\x00", len(user)+1, user),
		ClientHostAddress: []byte{127, 0, 0, 1}})
	if r, ok := response.(*kmsg.EnvelopeResponse); ok && r.ErrorCode == 0 {
		var inner kmsg.IncrementalAlterConfigsResponse
		if err := inner.ReadFrom(r.ResponseData[4:]); err != nil {
			p.Fail("decoding the Envelope response: %v", err)
			return
		}
		p.checkTopic(kmsg.ACLOperationAlterConfigs, inner.Resources[0].ErrorCode)
	}
}

// callAsNode sends a controller a request that only nodes may send.
func (p *aclProbe) callAsNode(t *task.Task, op *chance.Stream) {
	fetch, _ := wire.Lookup(wire.KeyFetch)
	api := pick(op, append(wire.PeerTable(), fetch, fetch, fetch)...)
	request := harness.EmptyRequest(api.Key)
	request.SetVersion(api.Max)
	if _, response := harness.Call(t, p.connect(t, p.node.PeersAddress()), request); response != nil {
		code := reflect.ValueOf(response).Elem().FieldByName("ErrorCode").Int()
		p.check(kmsg.ACLOperationClusterAction, kmsg.ACLResourceTypeCluster,
			code == int64(kafka.ErrClusterAuthorizationFailed))
	}
}

// describeAtController sends DescribeConfigs to the controller listener, which opens before the
// node has loaded the ACLs. Until then the user has no permissions, so the check also accepts a
// decision based on an empty set of ACLs.
func (p *aclProbe) describeAtController(t *task.Task, _ *chance.Stream) {
	p.possible = append([][]aclEntry{nil}, p.possible...)
	_, response := harness.Call(t, p.connect(t, p.node.PeersAddress()), &kmsg.DescribeConfigsRequest{
		Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{{ResourceName: guarded,
			ResourceType: kmsg.ConfigResourceTypeTopic, ConfigNames: []string{guardedSetting}}}})
	if r, ok := response.(*kmsg.DescribeConfigsResponse); ok {
		p.checkTopic(kmsg.ACLOperationDescribeConfigs, r.Resources[0].ErrorCode)
	}
}
