package bench

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/node/nodetest"
)

func TestAwaitBrokersSeesABrokerThatJoinsAfterTheFirstResponse(t *testing.T) {
	nodes := nodetest.StartCluster(t, nodetest.Nodes(nodeCount))
	nodes.Stop(3)
	client, err := kgo.NewClient(kgo.SeedBrokers(nodes.Addr(1)))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	r := &clusterRun{nodes: nodeCount, timeout: time.Minute}
	c := &localCluster{run: r, client: client, admin: kadm.NewClient(client)}
	for len(client.DiscoveredBrokers()) != nodeCount-1 {
		// WithAuthorizedOps makes kadm bypass its metadata cache.
		if _, err := c.admin.ListBrokers(kadm.WithAuthorizedOps(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	nodes.Restart(3)
	if err := c.awaitBrokers(t.Context()); err != nil {
		t.Error(err)
	}
}
