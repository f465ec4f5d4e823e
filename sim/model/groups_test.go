package model

import (
	"reflect"
	"testing"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// memberID is a generated member ID for client ID "c".
const memberID = "c-0c4d405c-e199-45fc-b195-fa400df70bec"

// groupScenario returns one client's requests with Apache Kafka's responses: a member joins, syncs,
// commits and leaves.
func groupScenario() []*Exchange {
	topic := func(t *kmsg.OffsetCommitRequestTopic) {
		p := kmsg.NewOffsetCommitRequestTopicPartition()
		p.Offset, p.LeaderEpoch, p.Metadata = 7, 2, kmsg.StringPtr("seven")
		t.Topic, t.Partitions = "own-topic", append(t.Partitions, p)
	}
	join := kmsg.NewPtrJoinGroupRequest()
	join.Version, join.Group, join.SessionTimeoutMillis = 3, "own-group", 10_000
	join.RebalanceTimeoutMillis, join.ProtocolType = 10_000, "consumer"
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: []byte("m")}}
	joined := kmsg.NewPtrJoinGroupResponse()
	joined.Generation, joined.Protocol = 1, kmsg.StringPtr("range")
	joined.LeaderID, joined.MemberID = memberID, memberID
	joined.Members = []kmsg.JoinGroupResponseMember{
		{MemberID: memberID, ProtocolMetadata: []byte("m")}}
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.Group, sync.Generation, sync.MemberID = "own-group", 1, memberID
	sync.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{
		{MemberID: memberID, MemberAssignment: []byte("all")}}
	synced := kmsg.NewPtrSyncGroupResponse()
	synced.MemberAssignment = []byte("all")
	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Version, commit.Group, commit.Generation, commit.MemberID = 7, "own-group", 1, memberID
	commit.Topics = make([]kmsg.OffsetCommitRequestTopic, 1)
	topic(&commit.Topics[0])
	committed := kmsg.NewPtrOffsetCommitResponse()
	committed.Topics = []kmsg.OffsetCommitResponseTopic{{Topic: "own-topic",
		Partitions: []kmsg.OffsetCommitResponseTopicPartition{{}}}}
	fetch := kmsg.NewPtrOffsetFetchRequest()
	fetch.Version, fetch.Group = 5, "own-group"
	fetched := kmsg.NewPtrOffsetFetchResponse()
	fetched.Topics = []kmsg.OffsetFetchResponseTopic{{Topic: "own-topic",
		Partitions: []kmsg.OffsetFetchResponseTopicPartition{
			{Offset: 7, LeaderEpoch: 2, Metadata: kmsg.StringPtr("seven")}}}}
	beat := kmsg.NewPtrHeartbeatRequest()
	beat.Group, beat.Generation, beat.MemberID = "own-group", 1, memberID
	leave := kmsg.NewPtrLeaveGroupRequest()
	leave.Group, leave.MemberID = "own-group", memberID
	return []*Exchange{newExchange(join, joined), newExchange(sync, synced),
		newExchange(commit, committed),
		newExchange(fetch, fetched), newExchange(beat, kmsg.NewPtrHeartbeatResponse()),
		newExchange(leave, kmsg.NewPtrLeaveGroupResponse())}
}

func newExchange(request kmsg.Request, seen kmsg.Response) *Exchange {
	seen.SetVersion(request.GetVersion())
	return &Exchange{Request: request, Seen: seen, ClientID: "c"}
}

// checkScenario checks the exchanges and returns the first mismatch. Each exchange takes 3 seconds,
// which covers the initial rebalance delay.
func checkScenario(all []*Exchange) error {
	j := NewChecker("own-", Broker{ID: 1})
	topic := &Topic{Name: "own-topic", Partitions: []*Partition{{}}}
	j.states[0].Topics = append(j.states[0].Topics, topic)
	now := kafka.Instant(0)
	for _, x := range all {
		x.Called, x.Returned = now, after(now, 3_000)
		now = x.Returned
		if err := j.OnResponse(x); err != nil {
			return err
		}
	}
	return nil
}

// TestWrongGroupResponsesAreDetected mutates each field of each correct response in turn.
func TestWrongGroupResponsesAreDetected(t *testing.T) {
	if err := checkScenario(groupScenario()); err != nil {
		t.Fatalf("the right answers: %v", err)
	}
	for i, x := range groupScenario() {
		for field := range fieldsOf(x.Seen) {
			changed := groupScenario()
			name := alter(&fieldsOf(changed[i].Seen)[field])
			if checkScenario(changed) == nil {
				t.Errorf("%s: a wrong %s is not found", kmsg.NameForKey(x.Request.Key()), name)
			}
		}
	}
}

// responseField is a field of a response.
type responseField struct {
	name  string
	value reflect.Value
}

// fieldsOf returns, recursively, the fields of a response that exist in the scenario's versions.
func fieldsOf(response kmsg.Response) []responseField {
	var all []responseField
	var walk func(name string, v reflect.Value)
	walk = func(name string, v reflect.Value) {
		switch {
		case v.Kind() == reflect.Struct:
			for i := range v.NumField() {
				switch field := v.Type().Field(i).Name; field {
				case "Version", "UnknownTags", "ThrottleMillis", "TopicID", "SkipAssignment":
				case "ProtocolType", "InstanceID": // only in later versions
				default:
					walk(name+"."+field, v.Field(i))
				}
			}
		case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
			for i := range v.Len() {
				walk(name, v.Index(i))
			}
		case v.Kind() != reflect.Pointer || !v.IsNil():
			all = append(all, responseField{name, v})
		}
	}
	walk("", reflect.ValueOf(response).Elem())
	return all
}

// alter changes a field's value and returns its name.
func alter(p *responseField) string {
	v := reflect.Indirect(p.value)
	switch v.Kind() {
	case reflect.String:
		v.SetString(v.String() + "x")
	case reflect.Slice:
		v.SetBytes(append([]byte("x"), v.Bytes()...))
	default:
		v.SetInt(v.Int() + 1)
	}
	return p.name
}
