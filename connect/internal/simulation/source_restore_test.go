package simulation

import (
	"strings"
	"testing"
)

func TestSourceRestoreCampaign(t *testing.T) {
	runSeeds(t, RunSourceRestores, restoreCoverageSeedsMin, strings.Fields(`
		restore.not-backed-up restore.twice
		restore.during-faults restore.held.configs restore.held.offsets restore.held.events0`))
}
