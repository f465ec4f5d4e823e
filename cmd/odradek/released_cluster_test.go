package main

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/netio/loopback"
)

// A node with a data directory from release 0.1 can grow into a cluster, and the joining nodes
// replicate all its data.
func TestReleasedDirectoryGrowsIntoCluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	path := filepath.Join(releasedDir, "0.1", "lost-power")
	text, err := os.ReadFile(path + ".txt")
	if err != nil {
		t.Fatal(err)
	}
	want := withoutBrokerConfigs(string(text))
	dir := filepath.Join(t.TempDir(), "data")
	if err := unpack(path+".tar.gz", dir); err != nil {
		t.Fatal(err)
	}
	// A node that already has metadata does not need a reachable bootstrap server.
	args := append(keepOffsetsFlags, "--controller.quorum.bootstrap.servers", "127.0.0.1:1")
	first := startTestBrokerAt(t, dir, "127.0.0.1:0", append(args, withControllers(t)...)...)
	var others []*testBroker
	for range 2 {
		args := append(keepOffsetsFlags, withControllers(t)...)
		others = append(others, startTestBroker(t, append(args, "--join", first.address)...))
	}
	if diff := cmp.Diff(want, withoutBrokerConfigs(snapshotOf(t, others[0].address))); diff != "" {
		t.Errorf("at a node that has joined (-released +now):\n%s", diff)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(others[1].address), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	moveAll(t, kadm.NewClient(client), 2, 3)
	if diff := cmp.Diff(want, withoutBrokerConfigs(snapshotOf(t, others[0].address))); diff != "" {
		t.Errorf("when all partitions have moved (-released +now):\n%s", diff)
	}
	all := append(others, first)
	for _, b := range all {
		// Stop all nodes at once. Otherwise the last node would find no controller during its shutdown.
		b.cancel()
	}
	for _, b := range all {
		b.stop(t)
	}
}

// withoutBrokerConfigs removes the topic configs inherited from per-broker configs, which differ
// between nodes.
func withoutBrokerConfigs(snapshot string) string {
	ofTopics := regexp.MustCompile(`(?m)^settings of "\D.*DYNAMIC_BROKER_CONFIG\n`)
	return ofTopics.ReplaceAllString(snapshot, "")
}

// withControllers returns the listener flags for a node that others can join.
func withControllers(t *testing.T) []string {
	t.Helper()
	return []string{"--listeners",
		"PLAINTEXT://" + loopback.MustFreeAddress(t) + ",CONTROLLER://" + loopback.MustFreeAddress(t)}
}

// moveAll reassigns every partition to the given nodes and waits for completion.
func moveAll(t *testing.T, adm *kadm.Client, to ...int32) {
	t.Helper()
	topics, err := adm.ListTopicsWithInternal(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var moves kadm.AlterPartitionAssignmentsReq
	topics.EachPartition(func(p kadm.PartitionDetail) { moves.Assign(p.Topic, p.Partition, to) })
	responses, err := adm.AlterPartitionAssignments(t.Context(), moves)
	if err == nil {
		err = responses.Error()
	}
	if err != nil {
		t.Fatal(err)
	}
	for moved := false; !moved; {
		if topics, err = adm.ListTopicsWithInternal(t.Context()); err != nil {
			t.Fatal(err)
		}
		moved = true
		topics.EachPartition(func(p kadm.PartitionDetail) {
			moved = moved && cmp.Equal(p.Replicas, to) && len(p.ISR) == len(to)
		})
	}
}
