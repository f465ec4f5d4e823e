package story

import (
	"strings"
	"testing"

	"odradek/sim/trace"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestMessageText(t *testing.T) {
	subscription := (&kmsg.ConsumerMemberMetadata{Version: 1, Topics: []string{"a", "b"},
		OwnedPartitions: []kmsg.ConsumerMemberMetadataOwnedPartition{
			{Topic: "a", Partitions: []int32{2}}}}).AppendTo(nil)
	assignment := (&kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{
		{Topic: "a", Partitions: []int32{0, 1}}}}).AppendTo(nil)
	join := func(protocolType string, metadata []byte) *kmsg.JoinGroupRequest {
		return &kmsg.JoinGroupRequest{Group: "g", ProtocolType: protocolType,
			Protocols: []kmsg.JoinGroupRequestProtocol{{Metadata: metadata}}}
	}
	id := [16]byte{1}
	for _, c := range []struct {
		message any
		want    string
	}{
		{join("consumer", subscription), "group g; subscribes to [a b], owns [a-2]"},
		{join("consumer", subscription[:5]), "group g; metadata of 5 bytes"},
		{join("connect", subscription), "group g; metadata of 31 bytes"},
		{&kmsg.SyncGroupResponse{MemberAssignment: assignment}, "assigned [a-0 a-1]"},
		{&kmsg.SyncGroupResponse{ErrorCode: 27}, "REBALANCE_IN_PROGRESS"},
		{&kmsg.ConsumerGroupHeartbeatRequest{Group: "g", SubscribedTopicNames: []string{"a"}},
			"group g member epoch 0, subscribes to [a]"},
		{&kmsg.ConsumerGroupHeartbeatResponse{MemberEpoch: 2}, "member epoch 2"},
		{&kmsg.ConsumerGroupHeartbeatResponse{MemberEpoch: 2,
			Assignment: &kmsg.ConsumerGroupHeartbeatResponseAssignment{}},
			"member epoch 2, assigned nothing"},
		{&kmsg.ConsumerGroupHeartbeatResponse{MemberEpoch: 2,
			Assignment: &kmsg.ConsumerGroupHeartbeatResponseAssignment{
				Topics: []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{
					{TopicID: id, Partitions: []int32{3}}}}}, "member epoch 2, assigned [a-3]"},
		{&kmsg.StreamsGroupHeartbeatResponse{MemberEpoch: 1,
			StandbyTasks: []kmsg.TaskIDs{{SubtopologyID: "0", Partitions: []int32{1, 2}}}},
			"member epoch 1, standby tasks [0_1 0_2]"},
		{&kmsg.DeleteGroupsRequest{Groups: []string{"\x1b\xff\n", "g" + strings.Repeat("-", 9000)}},
			`group \x1b\xff\n; group g-{9000}`},
	} {
		r := &trace.Recording{Connections: []trace.Connection{{}}}
		d := decoded{of: &trace.Message{}, body: c.message, name: "API"}
		if got := d.event(r, topicNames{id: "a"}).Text; got != "API: "+c.want {
			t.Errorf("%T: got %q, want %q", c.message, got, "API: "+c.want)
		}
	}
}

func TestFaultKeepsItsParameters(t *testing.T) {
	const where = `disk-stall-then-outage at step 0 after "response: EndTxn" on broker-1`
	note := trace.RecordedNote{Note: trace.Note{Kind: "node.after-transition", Subject: where},
		Alarm: true}
	p := &picker{events: []Event{noteEvent(&note)}}
	if got := p.textOf(0); len(got) <= textMax || !strings.HasSuffix(got, where) {
		t.Errorf("got %q, want a description and then %q", got, where)
	}
}
