package apprun

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history/checker"
	"odradek/jepsen/history/historytest"
	"odradek/sim/apprun/bridge"
)

// record returns the history of a client on one broker, with the topics "t" and "other".
func record(t *testing.T, settings string, use func(*testing.T, *kgo.Client),
	options ...kgo.Opt) string {
	var out strings.Builder
	synctest.Test(t, func(t *testing.T) {
		config := bridge.Config{Seed: 1, Nodes: 1, Settings: strings.Fields(settings)}
		cluster := suite.Must(bridge.Start(config))
		defer cluster.Close()
		suite.NoError(t, cluster.CreateTopic(t.Context(), "t", 1))
		suite.NoError(t, cluster.CreateTopic(t.Context(), "other", 1))
		capture := StartCapture(cluster, CaptureConfig{Out: &out})
		var process *bridge.Process
		cluster.Do(func() { process = cluster.StartProcess("client") })
		options = append(options, kgo.SeedBrokers("broker-1:9092"), kgo.Dialer(process.DialContext))
		client := suite.Must(kgo.NewClient(options...))
		defer client.Close()
		use(t, client)
		suite.NoError(t, cluster.Wait(t.Context(), 15*time.Second, nil))
		suite.NoError(t, capture.Finish(t.Context()))
	})
	return out.String()
}

func send(t *testing.T, client *kgo.Client, topic, value string, age time.Duration) {
	r := &kgo.Record{Topic: topic, Key: []byte("k"), Value: []byte(value)}
	r.Timestamp = time.Now().Add(-age)
	suite.NoError(t, client.ProduceSync(t.Context(), r).FirstErr())
}

func TestRetentionIsDeclaredOnlyWhereItCanApply(t *testing.T) {
	const month = 30 * 24 * time.Hour
	deletion := kmsg.DeleteRecordsRequest{TimeoutMillis: 1000,
		Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "t",
			Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}}
	for _, c := range []struct {
		settings string
		age      time.Duration
		deletes  bool
		topics   int
	}{
		{},
		{age: month, settings: "log.cleanup.policy=compact"},
		{age: month, settings: "log.retention.ms=-1"},
		{age: month, topics: 1},
		{deletes: true, topics: 1},
		{settings: "log.retention.ms=70000", topics: 2},
		{settings: "log.retention.bytes=1000000", topics: 2},
	} {
		text := record(t, c.settings, func(t *testing.T, client *kgo.Client) {
			send(t, client, "t", "a", c.age)
			send(t, client, "other", "b", 0)
			if c.deletes {
				suite.Must(deletion.RequestWith(t.Context(), client))
			}
		})
		historytest.Expect(t, text, checker.Pass)
		if got := strings.Count(text, `"retention":true`); got != c.topics {
			t.Errorf("%+v: %d topics have retention", c, got)
		}
	}
}

func TestFinalReadsShowHowTransactionsEnded(t *testing.T) {
	text := record(t, "", func(t *testing.T, client *kgo.Client) {
		for _, value := range []string{"aborted", "committed", "open"} {
			suite.NoError(t, client.BeginTransaction())
			send(t, client, "t", value, 0)
			if value != "open" {
				suite.NoError(t, client.EndTransaction(t.Context(), value == "committed"))
			}
		}
	}, kgo.TransactionalID("id"))
	historytest.Expect(t, text, checker.Pass, `[[2,"committed"]]`, `"stable":4`, `[4,"open"]]`)
	historytest.Expect(t, strings.ReplaceAll(text, `"abort"`, `"commit"`), checker.Fail)
}
