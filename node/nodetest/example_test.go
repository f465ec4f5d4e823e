package nodetest_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/node/nodetest"
)

func ExampleStart() {
	withT(func(t testing.TB) { // in a test: func TestOrders(t *testing.T)
		cluster := nodetest.Start(t, nodetest.Topic("orders", 1))

		client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Addrs()...), kgo.ConsumeTopics("orders"))
		if err != nil {
			t.Fatalf("create client: %v", err)
		}
		defer client.Close()
		ctx := context.Background()
		client.Produce(ctx, &kgo.Record{Topic: "orders", Value: []byte("one coffee")}, nil)
		fmt.Printf("%s\n", client.PollFetches(ctx).Records()[0].Value)
	})
	// Output: one coffee
}

func ExampleCluster_Kill() {
	withT(func(t testing.TB) { // in a test: func TestFailover(t *testing.T)
		cluster := nodetest.StartCluster(t, nodetest.Topic("orders", 1))

		leader := cluster.Leader("orders", 0)
		cluster.Kill(leader)
		fmt.Println("new leader:", cluster.Leader("orders", 0) != leader)
	})
	// Output: new leader: true
}
