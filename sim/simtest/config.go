package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"odradek/core/base/units"
	"odradek/sim/apprun"
)

const seedVariable = "ODRADEK_SEED"

// Config describes the runs of a test. A zero field has its default.
type Config struct {
	// Seeds is the number of runs, 20 by default, and FirstSeed defaults to 1. The environment
	// variable ODRADEK_SEED overrides both, as in "7" or "1-200".
	Seeds     int
	FirstSeed uint64
	// Nodes is the number of brokers, from 1 to 9. The default is 3.
	Nodes int
	// Settings are broker settings, as NAME=VALUE.
	Settings []string
	// Faults selects the random faults of [Cluster.Check] and [Cluster.StartFaults]: "all" (the
	// default), "none", or a comma-separated list of "broker", "network" and "app".
	Faults string
	// Script, unless it is nil, replaces the random faults. Its entries have the syntax of
	// [Cluster.Inject], and their times count from the start of the faults.
	Script []string
	// TimeLimit limits the virtual time of each run. The default is 10 minutes.
	TimeLimit time.Duration
	// Watchdog is the real time for which virtual time may be stuck. The default is 10 seconds. It
	// is extended while the process is suspended or waits for a CPU. A run that is stuck fails
	// with the cause and the goroutine's stack, but has no timeline.
	Watchdog time.Duration
}

func (c Config) withDefaults() (Config, error) {
	if c.Seeds < 0 {
		return c, errors.New("invalid Config: Seeds must not be negative")
	}
	c.Seeds = cmp.Or(c.Seeds, 20)
	c.FirstSeed = cmp.Or(c.FirstSeed, 1)
	c.Nodes = cmp.Or(c.Nodes, 3)
	c.TimeLimit = cmp.Or(c.TimeLimit, 10*time.Minute)
	c.Watchdog = cmp.Or(c.Watchdog, 10*time.Second)
	if min(c.TimeLimit, c.Watchdog) < 100*time.Millisecond {
		return c, errors.New("invalid Config: TimeLimit and Watchdog must be at least 100ms")
	}
	return c, nil
}

// seeds returns an inclusive range.
func (c Config) seeds() (first, last uint64, err error) {
	text := os.Getenv(seedVariable)
	if text == "" {
		return c.FirstSeed, c.FirstSeed + uint64(c.Seeds-1), nil
	}
	first, last, ok := units.ParseRange(text)
	if !ok {
		return 0, 0, fmt.Errorf("invalid %s %.80q; set a seed or a range, such as 7 or 1-200",
			seedVariable, text)
	}
	return first, last, nil
}

func (c Config) faults() (faults apprun.NemesisConfig, err error) {
	faults.Classes, err = apprun.ParseFaultClasses(cmp.Or(c.Faults, "all"))
	if err != nil {
		return faults, fmt.Errorf("invalid Config.Faults: %w", err)
	}
	if c.Script == nil {
		return faults, nil
	}
	faults = apprun.NemesisConfig{Script: make([]apprun.Fault, len(c.Script))}
	for i, text := range c.Script {
		if faults.Script[i], err = apprun.ParseFault(text); err != nil {
			return faults, fmt.Errorf("entry %d of Config.Script: %w", i+1, err)
		}
	}
	return faults, nil
}
