package node_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// The last ISR member of a partition loses both its log and the state that records that log. It
// must not lead with an empty log, because the other replicas would then truncate theirs.
func TestLastISRMemberWithoutItsLogDoesNotLead(t *testing.T) {
	suite.LongOnly(t)
	for name, corrupt := range map[string]func(dir string) error{
		"missing directory": func(dir string) error { return os.RemoveAll(dir + "/orders-0") },
		"unreadable topic ID": func(dir string) error {
			return os.WriteFile(dir+"/orders-0/partition.metadata", make([]byte, 43), 0)
		},
		"another topic's ID": func(dir string) error {
			text, err := os.ReadFile(dir + "/audit-0/partition.metadata")
			if err != nil {
				return err
			}
			return os.WriteFile(dir+"/orders-0/partition.metadata", text, 0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := nodetest.StartCluster(t, nodetest.Topic("audit", 1),
				nodetest.Topic("orders", 1, "min.insync.replicas=2"))
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.ConsumeTopics("orders"),
				kgo.MetadataMinAge(10*time.Millisecond))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			client.PauseFetchTopics("orders")
			record := &kgo.Record{Topic: "orders", Value: []byte("kept")}
			if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
				t.Fatal(err)
			}
			last := c.Leader("orders", 0)
			first, second := last%3+1, (last+1)%3+1
			c.Stop(first)
			c.Stop(second)
			c.Stop(last)
			if err := os.Remove(filepath.Join(c.Dir(last), "odradek.log-states")); err != nil {
				t.Fatal(err)
			}
			if err := corrupt(c.Dir(last)); err != nil {
				t.Fatal(err)
			}
			c.Restart(last, first)
			c.Restart(second)
			client.ResumeFetchTopics("orders")
			for ctx.Err() == nil {
				if got := client.PollFetches(ctx).Records(); len(got) > 0 {
					return
				}
			}
			t.Error("the acknowledged record is lost")
		})
	}
}
