package franz

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/gateway/gatewaytest"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

var bootstrap = flag.String("bootstrap", "",
	"run TestContract against these brokers of a disposable cluster, such as Apache Kafka")

func TestContract(t *testing.T) {
	t.Parallel()
	seeds := strings.Split(*bootstrap, ",")
	if *bootstrap == "" {
		seeds = nodetest.StartCluster(t, nodetest.Setting("log.cleaner.backoff.ms", "100")).Addrs()
	}
	var cases sync.WaitGroup // the cases mostly wait, so avoid t.Parallel's GOMAXPROCS limit
	for _, c := range gatewaytest.Cases() {
		cases.Go(func() {
			t.Run(c.Name, func(t *testing.T) { suite.NoError(t, c.Run(newEnv(t, seeds))) })
		})
	}
	cases.Wait()
}

func newEnv(t *testing.T, seeds []string) gatewaytest.Env {
	return gatewaytest.Env{
		Gateway: open(t.Context(), t, seeds),
		Prefix:  fmt.Sprintf("contract-%d-", time.Now().UnixNano()),
		Parallel: func(processes ...func(gateway.Gateway)) {
			var group sync.WaitGroup
			for _, process := range processes {
				g := open(t.Context(), t, seeds)
				group.Go(func() { process(g) })
			}
			group.Wait()
		},
	}
}

func open(ctx context.Context, t testing.TB, seeds []string, options ...kgo.Opt) *Gateway {
	t.Helper()
	logger := slog.New(slog.NewTextHandler(t.Output(), nil))
	g, err := New(ctx, logger, append(options, kgo.SeedBrokers(seeds...))...)
	suite.NoError(t, err)
	t.Cleanup(g.Close)
	return g
}
