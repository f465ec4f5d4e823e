package cluster

import (
	"slices"
	"strings"
	"testing"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/kafka"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
)

func TestHeadlineExplainsEachState(t *testing.T) {
	for want, s := range map[string]healing.Status{
		"too many brokers are down": {State: healing.Paused},
		"ends in 1 s; 2 moves":      {State: healing.Paused, PauseMs: 1, PlannedCount: 2},
		"has no plan yet":           {State: healing.Starting},
		"; 1 obstacle":              {State: healing.Blocked, Obstacles: []healing.Obstacle{{}}},
		"is unavailable":            {State: healing.Waiting, Absences: []healing.Absence{{}}},
		"settled in 2 s":            {State: healing.Waiting, SettleMs: 1001},
		"not up to date":            {State: healing.Waiting},
	} {
		clitest.ExpectText(t, healingHeadline(&s), want)
	}
}

func TestReportOfABusyCluster(t *testing.T) {
	moves := slices.Repeat([]healing.Move{{Topic: "a", From: []kafka.BrokerID{1, 3},
		To: []kafka.BrokerID{1, 2}, Reason: placement.ForReplication, Detail: "broker 3 is lost"}}, 30)
	text := healingReport(&healing.Status{Mode: "plan", ConfiguredMode: "repair",
		State: healing.Moving, Running: moves[:1], Planned: moves, PlannedCount: 100, Recent: moves,
		Absences: []healing.Absence{{Broker: 3}, {Broker: 4, Dir: "/d\x1b", RemainingMs: 5000}},
		Brokers:  []placement.BrokerChange{{After: placement.Load{Replicas: 7, DiskPercent: -1}}},
		Obstacles: []healing.Obstacle{{Summary: "no leader", Remedy: "recover them",
			Partitions: []string{"b-0"}, PartitionCount: 9}}})
	clitest.ExpectText(t, text, "1 move in flight and 100 waiting", "  broker 3 is lost\n",
		"of broker 4 is unavailable, and counts as lost in 5 s", "and 80 more", "0 -> 7", "0% -> unknown",
		"no leader (b-0 and 8 more)\n  recover them", "repair, once every node is upgraded")
	if rows := strings.Count(text, "replication: broker 3 is lost"); rows != 1+plannedMax+recentMax {
		t.Errorf("%d moves are listed:\n%s", rows, text)
	}
	if strings.Contains(text, "\x1b") {
		t.Errorf("a control character is not escaped: %q", text)
	}
}
