package cluster

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/protocol/healing"
)

func TestHealth(t *testing.T) {
	partition := func(id, leader int32, replicas, isr []int32) kadm.PartitionDetail {
		return kadm.PartitionDetail{Topic: "a", Partition: id, Leader: leader, Replicas: replicas,
			ISR: isr}
	}
	metadata := &kadm.Metadata{
		Brokers: kadm.BrokerDetails{
			{NodeID: 1, Host: "one", Port: 9092}, {NodeID: 2, Host: "two", Port: 9092}},
		Topics: kadm.TopicDetails{"a": {Topic: "a", Partitions: kadm.PartitionDetails{
			0: partition(0, 1, []int32{1, 2}, []int32{1, 2}),
			1: partition(1, 1, []int32{1, 3}, []int32{1}),
			2: partition(2, -1, []int32{3}, []int32{3}),
		}}},
	}
	h := admin.HealthOf(metadata)
	var out strings.Builder
	rows := healthTable(h)
	rows.Drop("disk full", "quorum", "healthy")
	if err := (&cli.Console{Out: &out, OutTerminal: true}).Print(rows, false); err != nil {
		t.Fatal(err)
	}
	out.WriteString(partitionSummary(h))
	want := strings.TrimPrefix(`
ID   UP    HOST   PORT   LEADS   HAS   BEHIND   LEADERLESS   ALONE
 1   yes   one    9092       2     2        0            0       1
 2   yes   two    9092       0     1        0            0       0
 3   no    -         -       0     2        1            1       0
3 partitions, of which
  1 offline (no leader): a-2
  1 under-replicated: a-1
  1 with only one in-sync replica: a-1`, "\n")
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestQuorumSummary(t *testing.T) {
	for fetched, want := range map[int64]string{
		9000: "Controllers: 1, 2 (active), 3; the quorum tolerates the failure of any one.",
		1000: "Controllers: 1, 2 (active), 3 (not fetching); one more failure would stop leader " +
			"elections and metadata changes.",
	} {
		got := quorumSummary(&admin.Health{Quorum: admin.QuorumProbe{State: &admin.QuorumState{
			LeaderID: 2,
			CurrentVoters: []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
				{ReplicaID: 2, LastFetchTimestamp: 10_000}, {ReplicaID: 1, LastFetchTimestamp: 9900},
				{ReplicaID: 3, LastFetchTimestamp: fetched}}}}})
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestQuorumSummaryCountsAVoterThatHasJustStopped(t *testing.T) {
	for voters, want := range map[int32]string{
		3: "2 (down); one more failure would stop",
		5: "2 (down), 3, 4; the remaining voters tolerate one more failure",
	} {
		h := admin.HealthOf(&kadm.Metadata{})
		h.Brokers[2] = &admin.BrokerHealth{Unfenced: true, Unreachable: net.ErrClosed}
		h.Quorum.State = &admin.QuorumState{}
		for id := range voters {
			h.Quorum.State.CurrentVoters = append(h.Quorum.State.CurrentVoters,
				kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: id})
		}
		clitest.ExpectText(t, quorumSummary(h), want)
	}
}

func TestHealthDoesNotTrustStaleMetadata(t *testing.T) {
	hung := clitest.SilentListener(t).Addr().(*net.TCPAddr)
	client, err := kgo.NewClient(kgo.SeedBrokers(hung.String()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	h := admin.HealthOf(&kadm.Metadata{
		Brokers: kadm.BrokerDetails{{NodeID: 1, Host: "127.0.0.1", Port: int32(hung.Port)}}})
	h.Probe(t.Context(), client, 20*time.Millisecond)
	h.Brokers[2] = &admin.BrokerHealth{Unfenced: true, DiskFull: new(true)}
	var out strings.Builder
	clitest.ExpectText(t, fmt.Sprint(printHealth(h, &cli.Console{Out: &out}, true)),
		"quorum has no leader",
		"broker 1 is unreachable", "disk of broker 2 is full")
	clitest.ExpectText(t, out.String(), `"id":1,"up":false`,
		`"diskFull":true,"quorum":false,"healthy":false`)
}

func TestRackExposureIsAWarning(t *testing.T) {
	partitions := kadm.PartitionDetails{}
	for i, replicas := range [][]int32{{1, 2}, {1, 3}, {2, 1}} {
		partitions[int32(i)] = kadm.PartitionDetail{Topic: "a", Partition: int32(i),
			Leader: replicas[0], Replicas: replicas, ISR: replicas}
	}
	third := "west"
	h := admin.HealthOf(&kadm.Metadata{
		Topics: kadm.TopicDetails{"a": {Topic: "a", Partitions: partitions}},
		Brokers: kadm.BrokerDetails{
			{NodeID: 1, Rack: new("east")}, {NodeID: 2, Rack: new("east")}, {NodeID: 3, Rack: &third}}})
	var out strings.Builder
	c := &cli.Console{Out: &out, Err: &out}
	if err := printHealth(h, c, true); err != nil || len(h.Recovering()) > 0 {
		t.Fatal(err, h.Recovering())
	}
	clitest.ExpectText(t, out.String(), "rack east would take 2 partitions offline: a-0, a-2",
		"`odradek cluster balance --execute`", `"rack":"east","offlineWithoutRack":2`,
		`"rack":"west","offlineWithoutRack":0`)
	third = "east"
	if warnings := h.Warnings(); len(warnings) > 0 {
		t.Errorf("with a single rack: %v", warnings)
	}
}

func TestHealthShowsObstaclesAndRemovableBrokers(t *testing.T) {
	h := admin.HealthOf(&kadm.Metadata{})
	h.Brokers[3] = &admin.BrokerHealth{IsEmpty: true}
	h.Healing = &healing.Status{State: healing.Blocked, Obstacles: []healing.Obstacle{{
		Kind: healing.NoBroker, Summary: "no broker is left", Remedy: "Add a node.",
		Partitions: []string{"a-0"}, PartitionCount: 9}}}
	var out strings.Builder
	err := printHealth(h, &cli.Console{Out: &out, Err: &out}, true)
	clitest.ExpectText(t, clierr.Format(err), "`odradek cluster remove 3`")
	clitest.ExpectText(t, out.String(), `"healing":"blocked","healingObstacles":["no_broker"]`,
		"no broker is left (a-0 and 8 more)\nhint: Add a node.")
}
