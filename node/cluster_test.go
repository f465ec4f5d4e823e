package node_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/netio/certs"
	"odradek/node"
	"odradek/node/nodetest"
)

// Six shards run with GOMAXPROCS=1, and are killed with requests and a TLS handshake in flight.
func TestKillUnderLoadAtGOMAXPROCS1(t *testing.T) {
	suite.LongOnly(t)
	previous := runtime.GOMAXPROCS(1)
	t.Cleanup(func() { runtime.GOMAXPROCS(previous) })
	node.CheckLeaks(t)
	authority, err := certs.NewAuthority("test", time.Now().Add(time.Hour))
	suite.NoError(t, err)
	server, err := authority.Issue("node", "127.0.0.1")
	suite.NoError(t, err)
	cluster := nodetest.StartCluster(t, nodetest.Setting("shards", "2"), nodetest.Topic("orders", 6),
		nodetest.SecurityProtocol("SSL"), nodetest.Setting("ssl.keystore.type", "PEM"),
		nodetest.Setting("ssl.keystore.certificate.chain", server.Certificate),
		nodetest.Setting("ssl.keystore.key", server.Key))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(authority.Certificate))
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Addrs()...), kgo.ConsumeTopics("orders"),
		kgo.DialTLSConfig(&tls.Config{RootCAs: roots}), kgo.MaxBufferedRecords(100),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableClientMetrics())
	suite.NoError(t, err)
	defer client.Close()
	idle, err := net.Dial("tcp", cluster.Addr(1))
	suite.NoError(t, err)
	defer idle.Close()
	var producer sync.WaitGroup
	defer producer.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	producer.Go(func() {
		for value := make([]byte, 10_000); ctx.Err() == nil; {
			client.Produce(ctx, &kgo.Record{Topic: "orders", Value: value}, nil)
		}
	})
	for consumed := 0; consumed < 300; {
		fetches := client.PollFetches(ctx)
		suite.NoError(t, fetches.Err())
		consumed += fetches.NumRecords()
	}
	cluster.Kill()
}
