package storage

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/recordjson"
	"odradek/cmd/internal/cli"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// recordCase is a record with its expected text form and, optionally, its JSON value.
type recordCase struct {
	record     record.Record
	text, json string
}

var shownTopic = kafka.TopicID{1}

const shownTopicID = "AQAAAAAAAAAAAAAAAAAAAA"

func classicRecords() []recordCase {
	text := "i-1"
	subscribed := kmsg.NewConsumerMemberMetadata()
	subscribed.Version, subscribed.Topics = 0, []string{"orders"}
	assigned := kmsg.NewConsumerMemberAssignment()
	assigned.Topics = []kmsg.ConsumerMemberAssignmentTopic{
		{Topic: "orders", Partitions: []int32{0, 1, 2}}}
	member := record.GroupMember{MemberID: "m", GroupInstanceID: &text, ClientID: "c",
		ClientHost: "/h", RebalanceTimeout: 1, SessionTimeout: 2, Subscription: subscribed.AppendTo(nil),
		Assignment: assigned.AppendTo(nil)}
	return []recordCase{
		{&record.OffsetCommit{Group: "g h", Topic: "orders", Partition: 3, Legacy: true},
			`LegacyOffsetCommit group="g h" topic=orders partition=3: tombstone`, `null`},
		{&record.OffsetCommit{Group: "g", Topic: "orders", Partition: 3,
			Value: &record.OffsetCommitValue{Offset: 7, LeaderEpoch: 1, CommitTimestamp: 1000,
				ExpireTimestamp: -1, TopicID: shownTopic}},
			"OffsetCommit group=g topic=orders partition=3: offset=7 leaderEpoch=1 metadata=\"\" " +
				"commitTimestamp=1970-01-01T00:00:01.000Z expireTimestamp=- topicId=" + shownTopicID,
			`{"offset":7,"leaderEpoch":1,"metadata":"","commitTimestamp":1000,"expireTimestamp":-1,` +
				`"topicId":"` + shownTopicID + `"}`},
		{&record.GroupMetadata{Group: "g", Value: &record.GroupMetadataValue{ProtocolType: "consumer",
			Generation: 2, Protocol: &text, CurrentStateTimestamp: 0,
			Members: []record.GroupMember{member}}},
			`GroupMetadata group=g: protocolType=consumer generation=2 protocol=i-1 leader=null ` +
				`currentStateTimestamp=1970-01-01T00:00:00.000Z members=[{memberId=m groupInstanceId=i-1 ` +
				`clientId=c clientHost=/h rebalanceTimeout=1 sessionTimeout=2 ` +
				`subscription={topics=[orders] userData=null ownedPartitions=[] generation=-1 rack=null} ` +
				`assignment={assignedPartitions=[orders:0-2] userData=null}}]`,
			`{"protocolType":"consumer","generation":2,"protocol":"i-1","leader":null,` +
				`"currentStateTimestamp":0,"members":[{"memberId":"m","groupInstanceId":"i-1",` +
				`"clientId":"c","clientHost":"/h","rebalanceTimeout":1,"sessionTimeout":2,` +
				`"subscription":{"topics":["orders"],"userData":null,"ownedPartitions":[],` +
				`"generation":-1,"rack":null},"assignment":{"assignedPartitions":[{"topic":"orders",` +
				`"partitions":[0,1,2]}],"userData":null}}]}`},
		{&record.GroupMetadata{Group: "g", Value: &record.GroupMetadataValue{ProtocolType: "connect",
			Members: []record.GroupMember{{Subscription: []byte{0xff}, Assignment: []byte("abc")}}}},
			`GroupMetadata group=g: protocolType=connect generation=0 protocol=null leader=null ` +
				`currentStateTimestamp=1970-01-01T00:00:00.000Z members=[{memberId="" ` +
				`groupInstanceId=null clientId="" clientHost="" rebalanceTimeout=0 sessionTimeout=0 ` +
				`subscription=/w== assignment=abc}]`, ``},
	}
}

func consumerRecords() []recordCase {
	return []recordCase{
		{&record.ConsumerGroupMetadata{GroupID: "g", Value: &record.ConsumerGroupMetadataValue{Epoch: 4,
			MetadataHash: 5}}, `ConsumerGroupMetadata groupId=g: epoch=4 metadataHash=5`,
			`{"epoch":4,"metadataHash":5}`},
		{&record.ConsumerGroupPartitionMetadata{GroupID: "g"},
			`ConsumerGroupPartitionMetadata groupId=g: tombstone`, `null`},
		{&record.ConsumerGroupMemberMetadata{GroupID: "g", MemberID: "m",
			Value: &record.ConsumerGroupMemberMetadataValue{ClientID: "c", ClientHost: "/h",
				SubscribedTopicNames: []string{"orders", "a b"}, RebalanceTimeoutMs: 5}},
			`ConsumerGroupMemberMetadata groupId=g memberId=m: instanceId=null rackId=null clientId=c ` +
				`clientHost=/h subscribedTopicNames=[orders, "a b"] subscribedTopicRegex=null ` +
				`rebalanceTimeoutMs=5 serverAssignor=null classicMemberMetadata=null`, ``},
		{&record.ConsumerGroupTargetAssignmentMetadata{GroupID: "g",
			Value: &record.ConsumerGroupTargetAssignmentMetadataValue{AssignmentEpoch: 4}},
			`ConsumerGroupTargetAssignmentMetadata groupId=g: assignmentEpoch=4 ` +
				`assignmentTimestamp=1970-01-01T00:00:00.000Z`, ``},
		{&record.ConsumerGroupTargetAssignmentMember{GroupID: "g", MemberID: "m",
			Value: &record.ConsumerGroupTargetAssignmentMemberValue{
				TopicPartitions: []record.TopicPartitions{{TopicID: shownTopic,
					Partitions: []kafka.Partition{1, 2}}}}},
			`ConsumerGroupTargetAssignmentMember groupId=g memberId=m: ` +
				`topicPartitions=[{topicId=` + shownTopicID + ` partitions=[1, 2]}]`,
			`{"topicPartitions":[{"topicId":"` + shownTopicID + `","partitions":[1,2]}]}`},
		{&record.ConsumerGroupCurrentMemberAssignment{GroupID: "g", MemberID: "m",
			Value: &record.ConsumerGroupCurrentMemberAssignmentValue{MemberEpoch: 4}},
			`ConsumerGroupCurrentMemberAssignment groupId=g memberId=m: memberEpoch=4 ` +
				`previousMemberEpoch=0 state=0 assignedPartitions=[] partitionsPendingRevocation=[]`, ``},
		{&record.ConsumerGroupRegularExpression{GroupID: "g", RegularExpression: "a.*",
			Value: &record.ConsumerGroupRegularExpressionValue{Topics: []string{"a1"}, Version: 9}},
			`ConsumerGroupRegularExpression groupId=g regularExpression="a.*": topics=[a1] version=9 ` +
				`timestamp=1970-01-01T00:00:00.000Z`, ``},
	}
}

func shareAndStreamsRecords() []recordCase {
	return []recordCase{
		{&record.ShareGroupStatePartitionMetadata{GroupID: "g",
			Value: &record.ShareGroupStatePartitionMetadataValue{InitializedTopics: []record.ShareTopic{
				{TopicID: shownTopic, TopicName: "jobs", Partitions: []kafka.Partition{0}}}}},
			`ShareGroupStatePartitionMetadata groupId=g: initializingTopics=[] initializedTopics=[{` +
				`topicId=` + shownTopicID + ` topicName=jobs partitions=[0]}] deletingTopics=[]`, ``},
		{&record.StreamsGroupMemberMetadata{GroupID: "g", MemberID: "m",
			Value: &record.StreamsGroupMemberMetadataValue{ClientID: "c", ClientHost: "/h", ProcessID: "p",
				UserEndpoint: &record.Endpoint{Host: "h", Port: 40000}}},
			`StreamsGroupMemberMetadata groupId=g memberId=m: instanceId=null rackId=null clientId=c ` +
				`clientHost=/h rebalanceTimeoutMs=0 topologyEpoch=0 processId=p ` +
				`userEndpoint={host=h port=40000} clientTags=[]`, ``},
	}
}

func TestShowGroupRecords(t *testing.T) {
	decode := recordjson.InternalDecoderFor(kafka.ConsumerOffsetsTopic)
	for _, c := range slices.Concat(classicRecords(), consumerRecords(), shareAndStreamsRecords()) {
		shown, err := decode(c.record.AppendKey(nil), c.record.AppendValue(nil))
		if err != nil {
			t.Fatal(err)
		}
		if got := recordText(shown); got != c.text {
			t.Errorf("got  %s\nwant %s", got, c.text)
		}
		encoded, err := cli.EncodeJSON(shown.Value)
		if err != nil || c.json != "" && encoded != c.json {
			t.Errorf("%s: got %s, %v\nwant %s", shown.Type, encoded, err, c.json)
		}
	}
}
