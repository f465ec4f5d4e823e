package authorize

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
)

func TestRestoreRequiresCreateAndAlter(t *testing.T) {
	for _, granted := range [][]acl.Operation{{acl.Create}, {acl.Alter}, {acl.Alter, acl.Create}} {
		entries := []acl.Entry{{Principal: "User:ANONYMOUS", Host: "*",
			Pattern:   acl.Pattern{Resource: acl.Topic, Type: acl.Literal, Name: "deletable"},
			Operation: acl.Delete, Permission: acl.Allow}}
		for _, operation := range granted {
			entries = append(entries, acl.Entry{Principal: "User:ANONYMOUS", Host: "*",
				Pattern:   acl.Pattern{Resource: acl.Cluster, Type: acl.Literal, Name: acl.ClusterName},
				Operation: operation, Permission: acl.Allow})
		}
		g := Guard{Authorizer: acl.Authorizer{Entries: acl.List(entries)},
			Caller: &kafka.Caller{Principal: kafka.Anonymous()},
			View:   controller.View{Image: image.Empty(), Static: &config.Static{}},
			Audit:  &Audit{Log: func(string) {}, Now: func() kafka.Instant { return 0 }}}
		expect := func(topic kmsg.CreateTopicsRequestTopic, want bool) {
			q := &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{topic}}
			handled := false
			g.Respond(q, func() kmsg.Response { handled = true; return q.ResponseKind() })
			if handled != want {
				t.Errorf("%s with %v on the cluster: handled is %t", topic.Topic, granted, handled)
			}
		}
		tiered := kmsg.CreateTopicsRequestTopic{Topic: "tiered"}
		remote.Adoption{ID: kafka.TopicID{1}}.Write(&tiered)
		expect(tiered, len(granted) == 2)
		untiered := kmsg.CreateTopicsRequestTopic{Topic: "untiered"}
		remote.Succession{ID: kafka.TopicID{1}}.Write(&untiered)
		expect(untiered, len(granted) == 2)
		for _, name := range []string{"deletable", "protected"} {
			replacing := kmsg.CreateTopicsRequestTopic{Topic: name}
			remote.Succession{ID: kafka.TopicID{1}, Replaces: kafka.TopicID{2}}.Write(&replacing)
			expect(replacing, len(granted) == 2 && name == "deletable")
		}
		expect(remote.Announcement(ancestry.Cluster{Generation: 2}), granted[0] == acl.Alter)
	}
}
