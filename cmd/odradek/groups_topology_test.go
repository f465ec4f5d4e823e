package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/dev/testkit/suite"
)

func TestDescribeTopology(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	expect := func(flags, want string) {
		t.Helper()
		if got := b.runLine(t, "odradek groups describe "+flags); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", flags, got, want)
		}
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(b.address))
	suite.NoError(t, err)
	defer client.Close()
	suite.NoError(t, admin.AwaitCoordinator(t.Context(), client, "app"))
	broker, none := client.SeedBrokers()[0], []kmsg.TaskIDs{}
	suite.Eventually(t, time.Minute, func() error {
		r, err := (&kmsg.StreamsGroupHeartbeatRequest{Group: "app", MemberID: "m",
			ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
			Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{}}).RequestWith(t.Context(), broker)
		if err == nil && !r.TopologyDescriptionRequired {
			err = fmt.Errorf("no description is requested: %+v", r)
		}
		return err
	})
	expect("app --state", "\tsticky\t")
	expect("app --topology", "the coordinator has no description")

	update := &kmsg.StreamsGroupTopologyDescriptionUpdateRequest{Group: "app", MemberID: "m"}
	update.TopologyDescription = kmsg.TopologyDescription{
		Subtopologies: []kmsg.TopologyDescriptionSubtopology{{SubtopologyID: "0",
			Nodes: []kmsg.TopologyDescriptionNode{{Name: "out", NodeType: 3, SinkTopic: new("totals")}}}},
		GlobalStores: []kmsg.TopologyDescriptionGlobalStore{{
			Source: kmsg.TopologyDescriptionNode{Name: "in", NodeType: 1,
				SourceTopics: []string{"rates"}, Successors: []string{"load"}},
			Processor: kmsg.TopologyDescriptionNode{Name: "load", NodeType: 2, Stores: []string{"s"}}}}}
	_, err = update.RequestWith(t.Context(), broker)
	suite.NoError(t, err)
	expect("--all --topology", "app\t0\tout\tsink\ttotals\t\t\n"+
		"app\tglobal\tin\tsource\trates\t\tload\napp\tglobal\tload\tprocessor\t\ts")
	expect("app --topology --state", "cannot be combined")
}
