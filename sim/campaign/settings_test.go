package campaign_test

import (
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim/campaign"
)

// The rule settings-in-force fails a run that overrides a fixed setting.
func TestRunsPassWithFixedSettings(t *testing.T) {
	suite.LongOnly(t)
	lists := []string{
		"flush.policy=background min.insync.replicas=1 compression.type=snappy",
		"flush.policy=durable min.insync.replicas=3 log.roll.ms=200 log.index.interval.bytes=10",
		"replica.lag.time.max.ms=5000 broker.session.timeout.ms=3000",
	}
	for _, list := range lists {
		var runs []seedRun
		for _, run := range everyWorkload(campaign.Everything()) {
			run.config.Settings = strings.Fields(list)
			if campaign.CheckSettings(run.config) == nil {
				runs = append(runs, run)
			}
		}
		if len(runs) == 0 {
			t.Errorf("no workload accepts %s", list)
		}
		runAll(t, runs, func(r *campaign.Result) {
			if !strings.Contains(r.Shape, "fixed settings: "+list) {
				t.Errorf("%s is missing from:\n%s", list, r.Shape)
			}
		})
	}
}
