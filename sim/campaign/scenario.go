package campaign

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"odradek/core/base/units"
	"odradek/core/metadata/config"
	"odradek/core/order"
	"odradek/sim"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// NoScenario is the value of sim.Config.Scenario for a run of random faults alone.
const NoScenario = "none"

const (
	// One seed in scenarioOneIn runs a scenario, unless the configuration names one.
	scenarioOneIn = 3
	// scenarioFaultTime bounds the fault phase before a scenario.
	scenarioFaultTime = 1500 * time.Millisecond
	// shapeAttempts bounds the search for a shape that suits a scenario. The rarest need is met by
	// about one shape in 30.
	shapeAttempts = 1000
)

// Scenario is a scripted failure that random faults rarely produce. It runs alone, after a short
// fault phase, and the general checks of every run apply to it.
type Scenario struct {
	// Name is the value of sim.Config.Scenario that selects it.
	Name string
	// Summary says what happens, in one sentence.
	Summary string
	// NodesMin and NodesMax bound the number of brokers. Zero means no bound.
	NodesMin, NodesMax int

	// workload is the workload that the scenario requires, if any. It replaces Mixed.
	workload string
	// also lists the other workloads whose seeds may choose the scenario. Those of Mixed always may.
	also []string
	// needs, if not nil, reports whether a shape suits the scenario.
	needs func(*shape.Shape) bool
	// anySettings is set if the scenario works whatever settings the user has fixed.
	anySettings bool
	// faults are the kinds that the scenario injects.
	faults []fault.Kind
	// forces are the kinds of random faults that it needs whatever swarm testing has chosen.
	forces []fault.Kind
	// start, if not nil, is called when the fault phase begins, and play at the given stage.
	start, play func(*Run)
	stage       stage
}

// stage is the point of a run at which a scenario is played.
type stage uint8

const (
	// healed is when the cluster has recovered from the faults. Both scans follow.
	healed stage = iota
	// idle is when the brokers have finished their housekeeping. The restart and a scan follow.
	idle
	// last is after the second scan, for a scenario whose effects the history cannot explain.
	last
)

// Scenarios returns all scenarios.
func Scenarios() []Scenario { return scenarioTable() }

// Nodes returns the allowed number of brokers that is closest to nodes.
func (s Scenario) Nodes(nodes int) int {
	return min(max(nodes, s.NodesMin), cmp.Or(s.NodesMax, math.MaxInt))
}

// FindScenario returns the scenario with the given name.
func FindScenario(name string) (s Scenario, found bool) {
	for _, s := range scenarioTable() {
		if s.Name == name {
			return s, true
		}
	}
	return Scenario{}, false
}

// CheckScenario returns an error if c.Scenario is unknown, or cannot run with the rest of c. It
// leaves invalid settings to CheckSettings.
func CheckScenario(c sim.Config) error {
	c.Nodes = nodeCount(c)
	fixed, _ := fixedSettings(c)
	_, _, err := chooseScenario(c, fixed)
	return err
}

// chooseScenario returns the shape of a run and its scenario, which is nil if it has none.
func chooseScenario(c sim.Config, fixed []config.Entry) (*shape.Shape, *Scenario, error) {
	if c.Scenario != "" && c.Scenario != NoScenario {
		named, found := FindScenario(c.Scenario)
		if !found {
			return nil, nil, fmt.Errorf("unknown scenario %q; valid scenarios: %s", c.Scenario,
				scenarioNames())
		}
		s, err := named.findShape(c, fixed)
		return s, &named, err
	}
	for _, candidate := range candidateScenarios(c) {
		if s, err := candidate.findShape(c, fixed); err == nil {
			return s, &candidate, nil
		}
	}
	return drawShape(c, c.Seed, baseWorkload(c), "", fixed), nil, nil
}

func scenarioNames() string {
	names := []string{NoScenario}
	for _, s := range scenarioTable() {
		names = append(names, s.Name)
	}
	return strings.Join(names, ", ")
}

// candidateScenarios returns the scenarios that a seed may run, in its order of preference. Each
// name has its own rank, so a new scenario changes only the seeds that prefer it.
func candidateScenarios(c sim.Config) []Scenario {
	draw := chance.New(c.Seed, "scenario")
	isScripted := draw.OneIn(scenarioOneIn) || c.Workload == Failover
	if !isScripted || c.Scenario == NoScenario {
		return nil
	}
	workload := cmp.Or(c.Workload, Mixed)
	all := slices.DeleteFunc(scenarioTable(), func(s Scenario) bool {
		return workload != Mixed && workload != s.workload && !slices.Contains(s.also, workload)
	})
	rank := func(s Scenario) uint64 {
		draw := chance.New(c.Seed, "rank of "+s.Name)
		return draw.Uint64()
	}
	order.SortStable(all, func(a, b Scenario) int { return cmp.Compare(rank(a), rank(b)) })
	return all
}

// findShape draws shapes from the seed and the scenario's name, until one suits the scenario.
func (s *Scenario) findShape(c sim.Config, fixed []config.Entry) (*shape.Shape, error) {
	if err := s.checkOptions(c); err != nil {
		return nil, err
	}
	workload := cmp.Or(baseWorkload(c), Mixed)
	if workload == Mixed {
		workload = cmp.Or(s.workload, Mixed)
	}
	seeds := chance.New(c.Seed, "shape of "+s.Name)
	for range shapeAttempts {
		if drawn := drawShape(c, seeds.Uint64(), workload, s.Name, fixed); s.suits(drawn) {
			drawn.FaultDuration = min(drawn.FaultDuration, scenarioFaultTime)
			return drawn, nil
		}
	}
	return nil, fmt.Errorf("%s does not suit the workload %s on %s", s.Name, workload,
		units.Plural(int64(c.Nodes), "broker"))
}

func (s *Scenario) checkOptions(c sim.Config) error {
	switch {
	case c.Nodes < s.NodesMin:
		return fmt.Errorf("%s needs at least %d brokers", s.Name, s.NodesMin)
	case c.Nodes != s.Nodes(c.Nodes):
		return fmt.Errorf("%s needs a single broker, but this run of the workload %s has %d", s.Name,
			cmp.Or(c.Workload, Mixed), c.Nodes)
	case len(c.Settings) > 0 && !s.anySettings:
		return fmt.Errorf("%s needs its own settings, so it cannot run with fixed ones", s.Name)
	case slices.Contains([]string{Requests, LostWrites, Healing}, c.Workload):
		return fmt.Errorf("the workload %s runs no scenarios", c.Workload)
	}
	for _, kind := range slices.Concat(s.faults, s.forces) {
		if !c.Faults.Has(kind) {
			return fmt.Errorf("%s injects the fault %s, which is disabled", s.Name, kind)
		}
	}
	return nil
}

// suits reports whether the scenario can run on a shape. No scenario runs where a node may lose
// data or refuse to start.
func (s *Scenario) suits(drawn *shape.Shape) bool {
	if drawn.BitRot || drawn.MayLoseRecords() || drawn.LosesJournal {
		return false
	}
	if forced := fault.Set(0).With(s.forces...); drawn.Faults(forced) != forced {
		return false
	}
	if s.workload != "" && s.workload != drawn.Workload {
		return false
	}
	return s.needs == nil || s.needs(drawn)
}

// playScenario plays the run's scenario if it belongs to the given stage. A branch skips it, as it
// would cost more than the rest of the branch's run.
func (r *Run) playScenario(at stage) {
	h, s := r.harness, r.scenario
	if s == nil || s.stage != at || h.Followed() || h.World.Failure() != nil {
		return
	}
	h.World.Plan().Force(fault.Set(0).With(s.forces...))
	defer h.World.Plan().Force(0)
	h.WithFaults(func() { s.play(r) }, s.faults...)
}
