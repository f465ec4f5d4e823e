package simulation_test

import (
	"fmt"
	"testing"

	"odradek/streams/streamstest"
)

// TestRegressions repeats the seeds of TestCampaign that have found bugs.
func TestRegressions(t *testing.T) {
	all := families()
	for _, seed := range []int{
		158, // a rollback spent the declaration that the upgrade needed
		780, // the replay gave up on a transient error that the run had overcome
	} {
		t.Setenv("ODRADEK_SEED", fmt.Sprint(seed))
		streamstest.Simulate(t, all[seed%len(all)].Simulation)
	}
}
