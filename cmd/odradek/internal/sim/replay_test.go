package sim

import "testing"

// The replay command has every flag that changes the course of a run.
func TestReplayCommandKeepsFlags(t *testing.T) {
	r := selection{nodes: 3, workload: "failover", without: "disk.full,node.kill", intensity: 4}
	want := "odradek sim run --seed 7 --nodes 3 --workload failover " +
		"--without disk.full,node.kill --intensity 4"
	if got := r.replay(7); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
