package authorize

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/internal/tiered/remote"
)

func TestRestoreRequiresCreateAndAlter(t *testing.T) {
	for _, granted := range [][]acl.Operation{{acl.Create}, {acl.Alter}, {acl.Alter, acl.Create}} {
		var entries []acl.Entry
		for _, operation := range granted {
			entries = append(entries, acl.Entry{Principal: "User:ANONYMOUS", Host: "*",
				Pattern:   acl.Pattern{Resource: acl.Cluster, Type: acl.Literal, Name: acl.ClusterName},
				Operation: operation, Permission: acl.Allow})
		}
		g := Guard{Authorizer: acl.Authorizer{Entries: acl.List(entries)},
			Caller: &kafka.Caller{Principal: kafka.Anonymous()},
			View:   controller.View{Image: image.Empty(), Static: &config.Static{}},
			Audit:  &Audit{Log: func(string) {}, Now: func() kafka.Instant { return 0 }}}
		q := &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "events"}}}
		remote.Adoption{ID: kafka.TopicID{1}}.Write(&q.Topics[0])
		handled := false
		g.Answer(q, func() kmsg.Response { handled = true; return q.ResponseKind() })
		if handled != (len(granted) == 2) {
			t.Errorf("with %v on the cluster: handled is %t", granted, handled)
		}
	}
}
