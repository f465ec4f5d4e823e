package campaign_test

import (
	"testing"

	"odradek/sim"
	"odradek/sim/campaign"
)

// The model once rejected a correct response in each of these seeds.
func TestModelRegressions(t *testing.T) {
	examined := func(seed uint64) sim.Config {
		config := usual(seed)
		config.Workload = campaign.Model
		return config
	}
	runAll(t, regressions(t, "model.txt", examined), func(*campaign.Result) {})
}
