package streams_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/node/nodetest"
	"odradek/streams"
)

func TestRunSuggestsOnErrorOnlyIfItHelps(t *testing.T) {
	t.Parallel()
	brokers := nodetest.Start(t, nodetest.Topic("in", 1)).Addrs()
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DisableClientMetrics())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "in"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	for id, skippable := range map[string]bool{"bad-record": true, "bad-topology": false} {
		topology := streams.NewTopology(id)
		streams.Process(streams.From(topology, "in", streams.String, streams.String), "fail",
			streams.Processor[string, string, string, string]{OnRecord: func(
				c *streams.Context[string, string, string], _ streams.Record[string, string],
			) error {
				if !skippable {
					c.SetTimer(streams.Timer[string]{Time: time.Now()}) // without OnTimer
				}
				return errors.New("bad record")
			}})
		err := streams.Run(t.Context(), topology, streams.Config{Bootstrap: brokers,
			StateDir: t.TempDir(), Logger: slog.New(slog.NewTextHandler(t.Output(), nil))})
		if _, ok := errors.AsType[*streams.RecordError](err); !ok ||
			strings.Contains(err.Error(), "Config.OnError") != skippable {
			t.Errorf("%s: Run returned %v", id, err)
		}
	}
}
