package main

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
)

// startDegradedCluster starts a two-node cluster and stops the second node. It returns the first
// node and a function that restarts the second. Topic t then has three partitions:
//   - Partition 0 is healthy.
//   - Partition 1 has an uncommitted record, its leader has restarted, and its ISR is smaller than
//     min.insync.replicas.
//   - Partition 2 has no leader.
func startDegradedCluster(t *testing.T) (first *testBroker, restartSecond func()) {
	settings := append(withControllers(t), "--offsets.topic.replication.factor", "1")
	first = startTestBroker(t, settings...)
	first.runLine(t, "odradek topics create other")
	first.runLine(t, "odradek consume other --group g") // creates __consumer_offsets on this node
	secondSettings := append(withControllers(t), "--join", first.address)
	second := startTestBroker(t, secondSettings...)
	first.eventually(t, "odradek cluster wait --healthy --nodes 2 --timeout 1m", "healthy: 2 brokers")
	client, err := kgo.NewClient(kgo.SeedBrokers(first.address))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "t", NumPartitions: -1,
		ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{
			{Partition: 0, Replicas: []int32{1}}, {Partition: 1, Replicas: []int32{1}},
			{Partition: 2, Replicas: []int32{2}}}}}
	if _, err := create.RequestWith(t.Context(), client); err != nil {
		t.Fatal(err)
	}
	first.eventually(t, "odradek reassignments start --topic t:1 --replicas 1,2", "started 1")
	first.eventually(t, "odradek topics describe t", "t\t1\t1\t\\d+\t1,2\t1,2\t")
	first.runLine(t, "odradek topics alter t --config min.insync.replicas=2")
	for partition, values := range map[string]string{"0": "a", "1": `b\nc`, "2": "d"} {
		clitest.ExpectText(t,
			first.runLine(t, "printf '"+values+`\n' | odradek produce t -p `+partition), "written")
	}
	second.stop(t)
	clitest.ExpectText(t,
		first.runLine(t, `printf 'e\n' | odradek produce t -p 1 --acks 1`), "written")
	first.stop(t)
	settings[1] = strings.Replace(settings[1], "127.0.0.1:0", first.address, 1)
	first = startTestBrokerAt(t, first.dir, first.address, settings...)
	first.eventually(t, "odradek offsets t -p 1", "OFFSET_NOT_AVAILABLE")
	t.Cleanup(func() { first.stop(t) })
	return first, func() {
		second = startTestBrokerAt(t, second.dir, second.address, secondSettings...)
		t.Cleanup(func() { second.stop(t) })
	}
}

func TestCommandsWithUnavailablePartitions(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, restartSecond := startDegradedCluster(t)
	const short, offline = "partition 1 is readable only before offset 2", "partition 2 is unavailable"
	t.Run("degraded", func(t *testing.T) {
		for _, c := range []struct {
			line, stdout string
			status       int
			stderr       []string
		}{
			{"consume t", "a b c", 1, []string{short, offline, "may be incomplete: 2 partitions"}},
			{"consume t --committed", "a b c", 1, []string{short, offline}},
			{"consume t --group g", "a b c", 1, []string{short, offline}},
			{"consume t -p 0", "a", 0, nil},
			{"consume t -p 1 -o -1", "c", 1, []string{short}},
			{"consume t -p 1 -o 3", "", 1, []string{short}},
			{"consume t -p 1 -o @1", "b c", 1, []string{short}},
			{"consume t -p 1 -o @2100-01-01T00:00:00Z", "", 1, []string{short}},
			{"consume t -p 1 --max 1", "b", 0, []string{short}},
			{"offsets t", "0 0 0 1 1 1 2 t t t", 1, []string{"OFFSET_NOT_AVAILABLE", "t partition 2"}},
		} {
			t.Run(c.line, func(t *testing.T) {
				t.Parallel()
				stdout, stderr, status := runCommandAt(b.address, false, "", strings.Fields(c.line)...)
				got := strings.Join(slices.Sorted(strings.FieldsSeq(stdout)), " ")
				if got != c.stdout || status != c.status {
					t.Errorf("got %q and status %d: %s", got, status, stderr)
				}
				clitest.ExpectText(t, stderr, c.stderr...)
			})
		}
	})
	clitest.ExpectText(t, b.runLine(t, "odradek topics describe t"), "t partition 1 is unknown")
	clitest.ExpectText(t, b.runLine(t, "odradek groups describe g"), "lag of group g is unknown")

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	follower := &testBroker{log: newWatchedBuffer(), status: make(chan int, 1)}
	c := &cli.Console{Out: follower.log, Err: follower.log, Now: time.Now,
		Getenv: func(string) string { return "" }}
	go func() { // exits on cancel
		follower.status <- run(ctx, []string{"consume", "t", "--follow", "-b", b.address}, c)
	}()
	follower.awaitLog(t, `(?m)^(c)$`)
	restartSecond()
	follower.awaitLog(t, `(?m)^(d)$`)
	follower.awaitLog(t, `(?m)^(e)$`)
	stdout, stderr, status := runCommandAt(b.address, false, "", "consume", "t", "--group", "g")
	if got := slices.Sorted(strings.FieldsSeq(stdout)); !slices.Equal(got, []string{"d", "e"}) ||
		status != 0 {
		t.Errorf("the group continued with %q and status %d: %s", got, status, stderr)
	}
}
