package authorize

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func guardWith(entries ...acl.Entry) *Guard {
	return &Guard{Authorizer: acl.Authorizer{Entries: acl.List(entries)},
		Caller: &kafka.Caller{Principal: kafka.Anonymous()},
		Audit:  &Audit{Log: func(string) {}, Now: func() kafka.Instant { return 0 }}}
}

func TestGroupPermissionsDoNotCoverTopics(t *testing.T) {
	for _, key := range []int16{wire.KeyShareGroupHeartbeat, wire.KeyStreamsGroupHeartbeat,
		wire.KeyAlterShareGroupOffsets, wire.KeyDeleteShareGroupOffsets} {
		api, _ := wire.Lookup(key)
		response, handled := authorizeFilled(t, key, api.Max, []acl.Entry{allow(acl.All, acl.Group)})
		// The group and the topic are both named "secret". The handler may see the group but not the
		// topic, so its request may contain the name at most once. Error 29 is
		// TOPIC_AUTHORIZATION_FAILED.
		if bytes.Count(handled, []byte(secret)) > 1 ||
			!bytes.Contains(response, []byte(`"ErrorCode":29`)) {
			t.Errorf("%s: handled %q, response %s", api.Name, handled, response)
		}
	}
}

func TestGroupDescriptionsHideDeniedTopics(t *testing.T) {
	for _, key := range []int16{wire.KeyShareGroupDescribe, wire.KeyStreamsGroupDescribe,
		wire.KeyDescribeShareGroupOffsets} {
		for operation, visible := range map[acl.Operation]bool{acl.Describe: true, acl.Create: false} {
			g := guardWith(allow(acl.Describe, acl.Group), allow(operation, acl.Topic))
			response, err := json.Marshal(g.Respond(kmsg.RequestForKey(key), func() kmsg.Response {
				r := kmsg.ResponseForKey(key)
				fill(reflect.ValueOf(r).Elem())
				return r
			}))
			if err != nil || bytes.Contains(response, []byte(`"Topic":"secret"`)) != visible {
				t.Errorf("%s with %v on topics: %s, %v", kmsg.NameForKey(key), operation, response, err)
			}
		}
	}
}

func TestDeniedShareOffsetsDoNotBecomeAllOffsets(t *testing.T) {
	q := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	fill(reflect.ValueOf(q).Elem())
	r := guardWith(allow(acl.Describe, acl.Group)).Respond(q, func() kmsg.Response {
		if topics := q.Groups[0].Topics; topics == nil || len(topics) > 0 {
			t.Errorf("the handler got the topics %#v, want an empty list", topics)
		}
		return &kmsg.DescribeShareGroupOffsetsResponse{
			Groups: []kmsg.DescribeShareGroupOffsetsResponseGroup{{GroupID: secret}}}
	}).(*kmsg.DescribeShareGroupOffsetsResponse)
	if p := r.Groups[0].Topics[0].Partitions[0]; p.ErrorCode != topicDenied || p.StartOffset != -1 {
		t.Errorf("denied partition: %+v", p)
	}
}

func TestEveryTopicOfATopologyIsAuthorized(t *testing.T) {
	type subtopologies = []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology
	names, internal := []string{secret}, []kmsg.TopicInfo{{Topic: secret}}
	for _, s := range (subtopologies{{SourceTopics: names}, {RepartitionSinkTopics: names},
		{RepartitionSourceTopics: internal}, {StateChangelogTopics: internal}}) {
		q := &kmsg.StreamsGroupHeartbeatRequest{Group: "g",
			Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: subtopologies{{}, s}}}
		r := guardWith(allow(acl.Read, acl.Group)).Respond(q, q.ResponseKind)
		if code := r.(*kmsg.StreamsGroupHeartbeatResponse).ErrorCode; code != topicDenied {
			t.Errorf("%+v: error %d", s, code)
		}
	}
}

func TestEveryTopicOfADescriptionIsAuthorized(t *testing.T) {
	type description = kmsg.StreamsGroupDescribeResponseGroupTopologyDescription
	source := kmsg.TopologyDescriptionNode{SourceTopics: []string{secret}}
	with := func(nodes ...kmsg.TopologyDescriptionNode) description {
		return description{Subtopologies: []kmsg.TopologyDescriptionSubtopology{{Nodes: nodes}}}
	}
	for _, d := range []description{with(source),
		with(kmsg.TopologyDescriptionNode{SinkTopic: new(secret)}),
		{GlobalStores: []kmsg.TopologyDescriptionGlobalStore{{Source: source}}}} {
		q := &kmsg.StreamsGroupDescribeRequest{Groups: []string{"g"}}
		r := guardWith(allow(acl.Describe, acl.Group)).Respond(q, func() kmsg.Response {
			return &kmsg.StreamsGroupDescribeResponse{
				Groups: []kmsg.StreamsGroupDescribeResponseGroup{{Group: "g", TopologyDescription: &d}}}
		}).(*kmsg.StreamsGroupDescribeResponse)
		if g := r.Groups[0]; g.ErrorCode != topicDenied || g.TopologyDescription != nil {
			t.Errorf("%+v: got %+v", d, g)
		}
	}
}
