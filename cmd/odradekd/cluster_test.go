package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/netio/loopback"
)

const timeout = time.Minute

// testNode is an odradekd process with its command line.
type testNode struct {
	*process.Process
	address string
	args    []string
}

func newNode(t *testing.T, args ...string) *testNode {
	n := &testNode{address: loopback.MustFreeAddress(t)}
	listeners := "PLAINTEXT://" + n.address + ",CONTROLLER://" + loopback.MustFreeAddress(t)
	n.args = append(args, "--listeners", listeners, "--log.dirs", t.TempDir(), "--shards", "1")
	n.start(t)
	return n
}

func (n *testNode) start(t *testing.T) {
	command := exec.Command(suite.Must(os.Executable()), n.args...)
	command.Args[0] = "odradekd"
	p := suite.Must(process.Start(command, process.Options{}))
	n.Process = p
	t.Cleanup(func() {
		p.Kill()
		if t.Failed() {
			t.Log(p.Log())
		}
	})
}

// Three nodes form a cluster with --join, and serve a producer while the partition's leader is
// killed and returns.
func TestClusterSurvivesAKilledLeader(t *testing.T) {
	suite.LongOnly(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*timeout)
	defer cancel()
	first := newNode(t)
	nodes := []*testNode{first}
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(first.address), kgo.ConsumeTopics("orders"),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.DefaultProduceTopic("orders")))
	defer client.Close()
	admin := kadm.NewClient(client)
	for range 2 {
		nodes = append(nodes, newNode(t, "--join", first.address))
	}
	awaitVoters(t, ctx, client, 3)
	suite.Eventually(t, timeout, func() error {
		_, err := admin.CreateTopic(ctx, 1, 3, nil, "orders")
		return err
	})

	sent := 0
	produce := func() {
		for range 100 {
			suite.NoError(t, client.ProduceSync(ctx, kgo.StringRecord(strconv.Itoa(sent))).FirstErr())
			sent++
		}
	}
	produce()
	leader := awaitLeader(t, ctx, admin, nodes)
	leader.Kill()
	produce()
	leader.start(t)
	awaitLeader(t, ctx, admin, nodes)
	produce()

	for received := 0; received < sent; {
		fetches := client.PollFetches(ctx)
		suite.NoError(t, ctx.Err())
		for _, record := range fetches.Records() {
			if string(record.Value) != strconv.Itoa(received) {
				t.Fatalf("offset %d has %q, want %d", record.Offset, record.Value, received)
			}
			received++
		}
	}
	suite.NoError(t, leader.Stop(syscall.SIGTERM, timeout))
}

func awaitVoters(t *testing.T, ctx context.Context, client *kgo.Client, want int) {
	suite.Eventually(t, timeout, func() error {
		request := kmsg.NewPtrDescribeQuorumRequest()
		request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic,
			Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
		quorum, err := request.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		if len(quorum.Topics) == 0 || len(quorum.Topics[0].Partitions[0].CurrentVoters) != want {
			return fmt.Errorf("the quorum is %+v", quorum)
		}
		return nil
	})
}

// awaitLeader returns the leader of the topic's partition, once all nodes are in its ISR.
func awaitLeader(t *testing.T, ctx context.Context, admin *kadm.Client, nodes []*testNode) (
	leader *testNode) {
	suite.Eventually(t, timeout, func() error {
		metadata, err := admin.Metadata(ctx, "orders")
		if err != nil {
			return err
		}
		partition := metadata.Topics["orders"].Partitions[0]
		if len(partition.ISR) != len(nodes) {
			return fmt.Errorf("the ISR is %v", partition.ISR)
		}
		for _, b := range metadata.Brokers {
			for _, n := range nodes {
				if b.NodeID == partition.Leader && n.address == fmt.Sprint(b.Host, ":", b.Port) {
					leader = n
					return nil
				}
			}
		}
		return fmt.Errorf("the leader is %d", partition.Leader)
	})
	return leader
}
