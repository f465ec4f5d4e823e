package campaign_test

import (
	"testing"

	"odradek/internal/testing/suite"
	"odradek/sim"
	"odradek/sim/campaign"
)

// In each of these seeds, the model that checks responses once rejected a correct response.
func TestModelRegressions(t *testing.T) {
	modelConfig := func(seed uint64) sim.Config {
		config := defaultConfig(seed)
		config.Workload = campaign.Model
		return config
	}
	runs := regressions(t, "model.txt", modelConfig)
	runAll(t, suite.Sample(runs, quickRuns), func(*campaign.Result) {})
}
