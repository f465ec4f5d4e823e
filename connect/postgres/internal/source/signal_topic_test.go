package source

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
	"odradek/node/nodetest"
)

func TestDeniedTopicIsRetriedOnlyAfterADelay(t *testing.T) {
	suite.LongOnly(t)
	cluster := nodetest.Start(t, nodetest.Topic("signals", 1),
		nodetest.Setting("allow.everyone.if.no.acl.found", "true"), nodetest.Setting(
			"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"))
	topic, err := openSignalTopic(
		[]kgo.Opt{kgo.SeedBrokers(cluster.Addrs()...)}, "signals", kgo.NewOffset(), "db")
	if err != nil {
		t.Fatal(err)
	}
	defer topic.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := kadm.NewClient(topic.Client).CreateACLs(ctx, kadm.NewACLs().Topics("signals").
		Deny("User:*").DenyHosts("*").Operations(kadm.OpAll).
		ResourcePatternType(kadm.ACLPatternLiteral)); err != nil {
		t.Fatal(err)
	}
	for attempt := range 2 {
		denied := wait.Until(ctx, 10*time.Millisecond, func() bool {
			_, err := topic.poll()
			return errors.Is(err, kerr.TopicAuthorizationFailed)
		})
		if read := topic.GetConsumeTopics(); !denied || len(read) > 0 {
			t.Fatalf("attempt %d: denied is %t, and the client reads %v", attempt, denied, read)
		}
		topic.retryAt = topic.retryAt.Add(-deniedInterval)
	}
}
