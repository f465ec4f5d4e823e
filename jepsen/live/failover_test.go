package live

import (
	"fmt"
	"strings"
	"testing"
)

func TestCompareMeasuresEveryClient(t *testing.T) {
	t.Parallel()
	clients := []Client{FranzGoTuned}
	if run("python3", "-c", "import confluent_kafka") == nil {
		clients = append(clients, LibrdkafkaTuned)
	}
	f := Failover{Binary: buildBroker(t), Dir: t.TempDir(), Nodes: 3, Harm: LeaderKilled, Rounds: 1}
	rounds, err := f.Compare(t.Context(), clients, 0)
	if err != nil || len(rounds) != 1 || rounds[0].NewLeader == 0 {
		t.Fatalf("Compare = %v, %v", rounds, err)
	}
	for _, client := range clients {
		if rounds[0].Pauses[client] == 0 {
			t.Errorf("no pause was measured for %s", client)
		}
	}
}

func TestDeliveryReports(t *testing.T) {
	results := []chan error{make(chan error, 1), make(chan error, 1)}
	err := readDeliveryReports(strings.NewReader("1 timed out\n0 \n2 \n"), results)
	if err == nil {
		t.Error("a report for an unknown partition was accepted")
	}
	if got := fmt.Sprint(<-results[0], <-results[1]); got != "<nil> timed out" {
		t.Errorf("results: %s", got)
	}
}
