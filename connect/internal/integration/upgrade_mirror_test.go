package integration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/node/nodetest"
)

// Each version must recognize the other's copies, or they would be copied back.
func TestUpgradeActiveActiveMirrors(t *testing.T) {
	if releasedBinary == "" || currentBinary == "" {
		t.Skip("needs RELEASED_BIN and ODRADEK_BIN; run make upgrade")
	}
	t.Parallel()
	east := nodetest.Start(t, nodetest.Topic("t", 1))
	west := nodetest.Start(t, nodetest.Topic("t", 1))
	sites := []*upgradeSite{{t: t, local: east, remote: west}, {t: t, local: west, remote: east}}
	var mirrors []*process.Process
	var clients []*kgo.Client
	for _, s := range sites {
		mirrors = append(mirrors, s.startMirror(releasedBinary))
		client := suite.Must(kgo.NewClient(kgo.SeedBrokers(s.local.Addr(1)), kgo.ConsumeTopics("t"),
			kgo.DefaultProduceTopic("t"), kgo.FetchIsolationLevel(kgo.ReadCommitted())))
		t.Cleanup(client.Close)
		clients = append(clients, client)
	}
	exchange := func() {
		ctx, cancel := context.WithTimeout(t.Context(), upgradeTimeout)
		defer cancel()
		for i := range 4 { // an echo would arrive before the next record
			value := fmt.Sprint(i)
			suite.NoError(t, clients[i%2].ProduceSync(ctx, kgo.StringRecord(value)).FirstErr())
			for _, client := range clients {
				got := client.PollFetches(ctx).Records()
				if len(got) != 1 || string(got[0].Value) != value {
					t.Fatalf("got %d records, want only %s", len(got), value)
				}
			}
		}
	}
	exchange()
	sites[0].stop(mirrors[0])
	if stopAll {
		sites[1].stop(mirrors[1])
		sites[0].startMirror(currentBinary)
	} else {
		sites[0].startMirror(currentBinary)
		exchange()
		sites[1].stop(mirrors[1])
	}
	sites[1].startMirror(currentBinary)
	exchange()
}

func (s *upgradeSite) startMirror(binary string) *process.Process {
	path := filepath.Join(s.t.TempDir(), "mirror.properties")
	config := "name=mirror\nconnector.class=MirrorSourceConnector\ntopics=t\n" +
		"replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy\n" +
		"source.cluster.bootstrap.servers=" + s.remote.Addr(1)
	suite.NoError(s.t, os.WriteFile(path, []byte(config), 0o600))
	return s.start(binary, "run", path)
}
