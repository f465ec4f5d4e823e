package campaign_test

import (
	"bytes"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history/checker"
	"odradek/jepsen/history/historytest"
	"odradek/sim/campaign"
	"odradek/sim/campaign/internal/shape"
)

// The checker of files agrees with the run's own checks, and writing does not change the run.
func TestHistoryAgreesWithTheRun(t *testing.T) {
	suite.LongOnly(t)
	for _, workload := range campaign.Workloads() {
		if workload == campaign.Requests {
			continue // it has no history
		}
		for seed := range uint64(4) {
			c := defaultConfig(seed + 1)
			c.Workload = workload
			c.Scenario = campaign.NoScenario // a short fault phase may end before any write succeeds
			c.Nodes = 1 + 2*int(seed%2)
			var file bytes.Buffer
			result := suite.Must(campaign.WriteHistory(&file, c))
			if seed == 0 && result.Report.Hash != campaign.Do(c).Report.Hash {
				t.Errorf("%s: the history changes the run", workload)
			}
			historytest.Expect(t, file.String(), checker.Result(result.Verdict.String()), `"fault"`)
		}
	}
}

// Some runs lose records legally, or end with a broker that refuses to start.
func TestHistoryAgreesAfterLegalLosses(t *testing.T) {
	suite.LongOnly(t)
	for seed, left := uint64(1), 30; left > 0; seed++ {
		s := shape.Draw(seed, campaign.Mixed)
		if !s.BitRot && !s.MayLoseRecords() {
			continue
		}
		left--
		c := defaultConfig(seed)
		c.Nodes = 1
		var file bytes.Buffer
		result := suite.Must(campaign.WriteHistory(&file, c))
		historytest.Expect(t, file.String(), checker.Result(result.Verdict.String()))
	}
}
