package franz

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// A hung coordinator accepts connections and never responds.
func TestHungCoordinatorIsReplaced(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	cluster := nodetest.StartCluster(t, nodetest.Topic("events", 1))
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	suite.NoError(t, err)
	defer silent.Close()
	var hung atomic.Value
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if hung.Load() == address {
			address = silent.Addr().String()
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	g := open(t.Context(), t, cluster.Addrs(),
		kgo.Dialer(dial), kgo.RequestTimeoutOverhead(time.Second))
	g.Timeout = 30 * time.Second
	fetchOffsets := func() {
		_, err := g.FetchOffsets("group", []gateway.TopicPartition{events})
		suite.NoError(t, err)
	}
	fetchOffsets()
	coordinator := kadm.NewClient(g.admin).FindGroupCoordinators(t.Context(), "group")["group"]
	suite.NoError(t, coordinator.Err)
	hung.Store(cluster.Addr(coordinator.NodeID))
	cluster.Kill(coordinator.NodeID)
	fetchOffsets()

	hung.Store("")
	cluster.Restart(coordinator.NodeID)
	suite.NoError(t, g.call("reach the recovered broker", func(ctx context.Context) error {
		_, err := g.admin.Broker(int(coordinator.NodeID)).Request(ctx, calls.MetadataRequest(nil))
		return err
	}))
}
