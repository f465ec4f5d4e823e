package node_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/dev/testkit/suite"
	"odradek/node"
	"odradek/node/nodetest"
)

// A share group's state and partition leaders are spread over three nodes.
func TestShareGroupAdministration(t *testing.T) {
	suite.LongOnly(t)
	cluster := nodetest.StartCluster(t, nodetest.Setting("shards", "2"), nodetest.Topic("jobs", 3),
		nodetest.Setting("share.coordinator.state.topic.num.partitions", "3"),
		nodetest.Setting("group.share.assignment.interval.ms", "0"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	g := &shareGroup{t: t, ctx: ctx}
	g.connect(cluster.Addrs()...)
	for i := range int32(9) {
		record := &kgo.Record{Topic: "jobs", Partition: i % 3}
		suite.NoError(g.t, g.client.ProduceSync(ctx, record).FirstErr())
	}

	suite.NoError(g.t, g.reset(0, 0, 0))
	suite.NoError(g.t, g.reset(1, 2))
	g.await(false, "Share Empty 1+2 2+1 0+3")
	_, err := kadm.NewClient(g.client).CreatePartitions(ctx, 1, "jobs")
	suite.NoError(g.t, err)
	coordinator := g.await(true, "Share Stable 1+2 2+1 0+3 0+0 holds 4")
	cluster.Stop(coordinator)
	g.connect(cluster.Addr(coordinator%3 + 1)) // the old client would keep sending to the stopped node
	g.await(false, "Share Stable 1+2 2+1 0+3 0+0 holds 4")
	if err := g.reset(0); err != kerr.NonEmptyGroup {
		t.Fatalf("reset with a member: %v", err)
	}

	g.heartbeat(-1)
	deleted, err := (&kmsg.DeleteShareGroupOffsetsRequest{GroupID: "g",
		Topics: []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: "jobs"}}}).RequestWith(ctx, g.client)
	suite.NoError(g.t, err)
	suite.NoError(g.t, kerr.ErrorForCode(deleted.ErrorCode))
	g.await(false, "Share Empty")
	suite.NoError(g.t, g.reset(3))
	g.await(true, "Share Stable 3+0 - - - holds 4")

	g.heartbeat(-1)
	_, err = kadm.NewClient(g.client).DeleteGroup(ctx, "g")
	suite.NoError(g.t, err)
	g.await(true, "Share Stable - - - - holds 4")
}

func TestMetricsCoverShareAndStreamsGroups(t *testing.T) {
	g := &shareGroup{t: t, ctx: t.Context()}
	n, err := node.Start(g.ctx, node.Config{Settings: map[string]string{
		"listeners": "PLAINTEXT://127.0.0.1:0", "metrics.listener": "127.0.0.1:0",
		"log.dirs": t.TempDir(), "shards": "1", "offsets.topic.num.partitions": "1",
		"share.coordinator.state.topic.num.partitions": "1"}})
	suite.NoError(g.t, err)
	t.Cleanup(func() { suite.NoError(g.t, n.Close()) })
	g.connect(n.Addrs()...)
	_, err = kadm.NewClient(g.client).CreateTopic(g.ctx, 1, 1, nil, "jobs")
	suite.NoError(g.t, err)
	suite.NoError(g.t, g.client.ProduceSync(g.ctx, &kgo.Record{Topic: "jobs"}).FirstErr())
	suite.NoError(g.t, g.reset(0))
	none := []kmsg.TaskIDs{}
	joined, err := (&kmsg.StreamsGroupHeartbeatRequest{Group: "app", MemberID: "m",
		RebalanceTimeoutMillis: 30_000, ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
		ProcessID: new("p"), Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{},
	}).RequestWith(g.ctx, g.client.Broker(1))
	suite.NoError(g.t, err)
	suite.NoError(g.t, kerr.ErrorForCode(joined.ErrorCode))

	response, err := http.Get("http://" + n.MetricsAddr() + "/metrics")
	suite.NoError(g.t, err)
	defer http.DefaultClient.CloseIdleConnections()
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	suite.NoError(g.t, err)
	for _, want := range []string{
		`kafka_consumergroup_lag{consumergroup="g",topic="jobs",partition="0"} 1`,
		`kafka_consumergroup_members{consumergroup="app"} 1`,
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}

// shareGroup sends requests for group "g", member "m" and topic "jobs".
type shareGroup struct {
	t      *testing.T
	ctx    context.Context
	client *kgo.Client
}

func (g *shareGroup) connect(addrs ...string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(addrs...), kgo.DisableClientMetrics(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(10*time.Millisecond))
	suite.NoError(g.t, err)
	g.t.Cleanup(client.Close)
	g.client = client
}

func (g *shareGroup) heartbeat(epoch int32) {
	g.t.Helper()
	response, err := (&kmsg.ShareGroupHeartbeatRequest{GroupID: "g", MemberID: "m", MemberEpoch: epoch,
		SubscribedTopicNames: []string{"jobs"}}).RequestWith(g.ctx, g.client)
	suite.NoError(g.t, err)
	suite.NoError(g.t, kerr.ErrorForCode(response.ErrorCode))
}

// reset sets the group's start offset in partition i to offsets[i].
func (g *shareGroup) reset(offsets ...int64) error {
	topic := kmsg.AlterShareGroupOffsetsRequestTopic{Topic: "jobs"}
	for i, offset := range offsets {
		topic.Partitions = append(topic.Partitions,
			kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: int32(i), StartOffset: offset})
	}
	response, err := (&kmsg.AlterShareGroupOffsetsRequest{GroupID: "g",
		Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{topic}}).RequestWith(g.ctx, g.client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.ErrorCode)
}

// await polls until the group's description equals want, and returns its coordinator. A description
// lists the group's type and state, then START+LAG for each partition ("-" if it has no start
// offset), then "holds N" for each member that is assigned N partitions. If join is set, each poll
// first joins the group.
func (g *shareGroup) await(join bool, want string) (coordinator int32) {
	g.t.Helper()
	got := ""
	failed := func(p admin.GroupPartition) bool { return p.Err != nil }
	for g.ctx.Err() == nil { // no sleep is needed: each iteration waits for responses
		if join {
			g.heartbeat(0)
		}
		groups, err := admin.DescribeCommitted(g.ctx, g.client, []string{"g"})
		if err != nil {
			g.t.Log(err)
			continue
		}
		group := groups["g"]
		got = group.Type + " " + group.State
		for _, p := range group.Partitions {
			if p.Committed < 0 {
				got += " -"
			} else {
				got += fmt.Sprintf(" %d+%d", p.Committed, p.Lag)
			}
		}
		for _, m := range group.Members {
			got += fmt.Sprint(" holds ", m.Assigned.Count())
		}
		if got == want && group.Err == nil && !slices.ContainsFunc(group.Partitions, failed) {
			return group.Coordinator.NodeID
		}
	}
	g.t.Fatalf("the group is %q, want %q", got, want)
	return -1
}
