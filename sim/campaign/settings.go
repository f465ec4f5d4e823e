package campaign

import (
	"odradek/core/metadata/config"
	"odradek/sim"
	"odradek/sim/campaign/internal/checks"
)

// ErrUnsafeSetting is wrapped by the error for a setting that a run can apply, but under which a
// correct broker may fail the checks.
var ErrUnsafeSetting = checks.ErrUnsafeSetting

// CheckSettings returns an error unless c.Settings are valid, can stay in force throughout a run of
// c.Workload on c.Nodes brokers, and keep the guarantees that the run checks. Do accepts settings
// whose error wraps ErrUnsafeSetting.
func CheckSettings(c sim.Config) error {
	_, err := checks.ParseSettings(c.Settings, c.Workload, nodeCount(c))
	return err
}

func fixedSettings(c sim.Config) ([]config.Entry, error) {
	return checks.ParseSettings(c.Settings, baseWorkload(c), c.Nodes)
}

// nodeCount returns the number of brokers in a run.
func nodeCount(c sim.Config) int {
	if c.Workload == Healing || (c.Workload == LostWrites && c.Nodes != 1) {
		return max(3, c.Nodes)
	}
	return max(1, c.Nodes)
}
