package node_test

import (
	"crypto/rand"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"odradek/client/admin"
	"odradek/client/admin/lag"
	"odradek/dev/testkit/suite"
	"odradek/node"
)

// lagCases has a partition each. The steps of a log are r for a record, t or u for a record in one
// of two transactions, T or U for its commit, and X for an abort of t. Position -1 is no commit.
var lagCases = []struct {
	name, log     string
	deleted       int64
	position, lag int64
}{
	{name: "behind", log: "rrr", position: 1, lag: 2},
	{name: "never committed", log: "rrr", position: -1, lag: 3},
	{name: "never committed, partly deleted", log: "rrr", deleted: 2, position: -1, lag: 1},
	{name: "emptied", log: "rrr", deleted: 3, position: 1},
	{name: "marker", log: "ttT", position: 2},
	{name: "record and marker", log: "ttT", position: 1, lag: 2},
	{name: "two markers", log: "tuTU", position: 2},
	{name: "aborted", log: "tTttXtX", position: 1},
	{name: "only aborted", log: "ttX", position: -1},
	{name: "record among aborted", log: "trtX", position: 0, lag: 4},
	{name: "committed among aborted", log: "tutUX", position: 0, lag: 5},
	{name: "open", log: "uUt", position: 1, lag: 2},
}

// The metric and the tools agree, also if the tools must find the markers with fetches.
func TestLagHasOneDefinition(t *testing.T) {
	n := suite.Must(node.Start(t.Context(), node.Config{Settings: map[string]string{
		"listeners": "PLAINTEXT://127.0.0.1:0", "metrics.listener": "127.0.0.1:0",
		"log.dirs": t.TempDir(), "shards": "1", "offsets.topic.num.partitions": "1",
		"transaction.state.log.num.partitions": "1", "group.initial.rebalance.delay.ms": "0"}}))
	t.Cleanup(func() { suite.NoError(t, n.Close()) })
	connect := func(options ...kgo.Opt) *kgo.Client {
		client := suite.Must(kgo.NewClient(append(options, kgo.SeedBrokers(n.Addrs()...),
			kgo.DisableClientMetrics(), kgo.RecordPartitioner(kgo.ManualPartitioner()),
			kgo.MetadataMinAge(10*time.Millisecond))...))
		t.Cleanup(client.Close)
		return client
	}
	client := connect()
	want := writeLagCases(t, client, connect)

	// A group that only subscribes, and never polls.
	connect(kgo.ConsumerGroup("new"), kgo.ConsumeTopics("fresh"), kgo.DisableAutoCommit())
	want["new/fresh/0"] = 1

	withoutTags := kversion.Stable()
	withoutTags.SetMaxKeyVersion(int16(kmsg.ListOffsets), 5)
	for source, measure := range map[string]func() map[string]int64{
		"metric":  func() map[string]int64 { return scrapeLags(t, n) },
		"tools":   measureLags(t, client),
		"fetches": measureLags(t, connect(kgo.MaxVersions(withoutTags))),
	} {
		// Markers are written after a transaction has ended.
		suite.Eventually(t, time.Minute, func() error {
			if got := measure(); !maps.Equal(got, want) {
				return fmt.Errorf("%s: got %v, want %v", source, got, want)
			}
			return nil
		})
	}

	group := lag.Describe(t.Context(), client, "g")[0]
	adm, rule := kadm.NewClient(client), admin.ResetRule{Kind: admin.ResetToLatest}
	all, _, err := admin.ExistingPartitions(t.Context(), adm, group, rule)
	suite.NoError(t, err)
	plan := suite.Must(admin.PlanReset(t.Context(), adm,
		admin.ResetRequest{Group: group, Partitions: all, Rule: rule}))
	lag.AddMarkers(t.Context(), client, plan)
	for i, c := range lagCases {
		if r := plan[i]; r.Skipped() != c.lag || r.Repeated() != 0 {
			t.Errorf("%s: a reset to the end skips %d and repeats %d", c.name, r.Skipped(), r.Repeated())
		}
	}
}

// writeLagCases writes the topics and the offsets of group g, and returns the expected lags.
func writeLagCases(
	t *testing.T, client *kgo.Client, connect func(...kgo.Opt) *kgo.Client,
) map[string]int64 {
	ctx, adm := t.Context(), kadm.NewClient(client)
	suite.Must(adm.CreateTopic(ctx, int32(len(lagCases)), 1, nil, "cases"))
	suite.Must(adm.CreateTopic(ctx, 1, 1, nil, "fresh"))
	suite.NoError(t, client.ProduceSync(ctx, &kgo.Record{Topic: "fresh"}).FirstErr())
	producers := map[rune]*kgo.Client{'r': client,
		't': connect(kgo.TransactionalID("t"), kgo.TransactionTimeout(10*time.Minute)),
		'u': connect(kgo.TransactionalID("u"))}
	ends := map[rune]rune{'T': 't', 'U': 'u', 'X': 't'}
	open := map[rune]bool{}
	want := map[string]int64{}
	var commits, deletions kadm.Offsets
	for i, c := range lagCases {
		for _, step := range c.log {
			if id, isEnd := ends[step]; isEnd {
				suite.NoError(t, producers[id].EndTransaction(ctx, step != 'X'))
				open[id] = false
				continue
			}
			if step != 'r' && !open[step] {
				suite.NoError(t, producers[step].BeginTransaction())
				open[step] = true
			}
			value := make([]byte, 1000) // larger than a marker, also when compressed
			rand.Read(value)
			record := &kgo.Record{Topic: "cases", Partition: int32(i), Value: value}
			suite.NoError(t, producers[step].ProduceSync(ctx, record).FirstErr())
		}
		if c.position >= 0 {
			commits.AddOffset("cases", int32(i), c.position, -1)
		}
		deletions.AddOffset("cases", int32(i), c.deleted, -1)
		want[fmt.Sprint("g/cases/", i)] = c.lag
	}
	suite.NoError(t, suite.Must(adm.DeleteRecords(ctx, deletions)).Error())
	suite.NoError(t, adm.CommitAllOffsets(ctx, "g", commits))
	return want
}

func measureLags(t *testing.T, client *kgo.Client) func() map[string]int64 {
	return func() map[string]int64 {
		lags := map[string]int64{}
		groups := lag.Describe(t.Context(), client, "g", "new")
		for _, g := range lag.Measure(t.Context(), client, groups...).Groups {
			for _, p := range g.Partitions {
				lags[fmt.Sprintf("%s/%s/%d", g.Name, p.Topic, p.Partition)] = p.Lag
			}
		}
		return lags
	}
}

var lagSeries = regexp.MustCompile(
	`kafka_consumergroup_lag{consumergroup="(\w+)",topic="(\w+)",partition="(\d+)"} (\d+)`)

func scrapeLags(t *testing.T, n *node.Node) map[string]int64 {
	response, err := http.Get("http://" + n.MetricsAddr() + "/metrics")
	suite.NoError(t, err)
	defer http.DefaultClient.CloseIdleConnections()
	defer response.Body.Close()
	text := string(suite.Must(io.ReadAll(response.Body)))
	lags := map[string]int64{}
	for _, match := range lagSeries.FindAllStringSubmatch(text, -1) {
		lags[strings.Join(match[1:4], "/")] = suite.Must(strconv.ParseInt(match[4], 10, 64))
	}
	return lags
}
