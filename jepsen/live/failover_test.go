package live

import (
	"context"
	"testing"
)

// A node that is cut off while clients still reach it is replaced, and comes back in sync.
func TestCutOffLeaderIsReplaced(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds and starts a broker")
	}
	f := Failover{Binary: buildBroker(t), Dir: t.TempDir(), Nodes: 3, Harm: LeaderCutOff, Rounds: 2}
	rounds, err := f.Run(context.Background())
	if err != nil || len(rounds) != f.Rounds {
		t.Fatalf("%d rounds, %v", len(rounds), err)
	}
}
