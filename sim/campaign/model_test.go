package campaign_test

import (
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign"
)

// The responses of a broker agree with the model of Kafka.
func TestModel(t *testing.T) {
	modelConfig := func(seed uint64) sim.Config {
		config := defaultConfig(seed)
		config.Workload = campaign.Model
		return config
	}
	runs := firstSeeds(10, modelConfig)
	runAll(t, suite.Sample(runs, quickRuns), func(*campaign.Result) {})
}
