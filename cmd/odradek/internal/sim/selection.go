package sim

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/explore"
	"odradek/sim/fault"
)

// selection holds the flags that select a run: a seed and its options, or a finding.
type selection struct {
	seed      uint64
	nodes     int
	workload  string
	scenario  string
	without   string
	intensity uint32
	settings  []string
	unsafe    bool
	file      string

	// finding is the contents of file.
	finding explore.Finding
}

// register adds the flags to a command.
func (s *selection) register(command *cobra.Command) {
	flags := command.Flags()
	flags.Uint64Var(&s.seed, "seed", 0, "the seed to run")
	flags.StringVar(&s.file, "replay", "", "run the finding in this `FILE`, written by sim explore")
	flags.StringVar(&s.without, "without", "",
		"disable these fault kinds, such as disk.full,node.kill; similar kinds, such as "+
			"node.crash-in-io, stay enabled")
	flags.Uint32Var(&s.intensity, "intensity", 1,
		"multiplier for fault probabilities; 0 disables all faults")
	flags.StringArrayVar(&s.settings, "set", nil,
		"fix a broker setting for the whole run, as `NAME=VALUE` (repeatable)")
	flags.BoolVar(&s.unsafe, "unsafe", false,
		"accept a --set under which a correct broker may fail the checks")
	flags.IntVar(&s.nodes, "nodes", 0,
		"simulate `N` brokers (default: 1, 3 or 5, depending on the seed; 4 to 9 for healing)")
	flags.StringVar(&s.workload, "workload", campaign.Mixed,
		"workload `NAME`: "+strings.Join(campaign.Workloads(), ", "))
	flags.StringVar(&s.scenario, "scenario", "",
		"play the scripted scenario `NAME` after a short fault phase, or none "+
			"(default: the seed chooses; see odradek help sim run)")
}

// selectsOne reports whether --seed or --replay is set.
func (s *selection) selectsOne(command *cobra.Command) bool {
	return command.Flags().Changed("seed") || command.Flags().Changed("replay")
}

// findingBytesMax limits the size of a --replay file.
const findingBytesMax = 1 << 20

// load validates the flags, reads the finding if there is one, and returns the run's config.
func (s *selection) load(command *cobra.Command) (sim.Config, error) {
	if err := cli.RejectEmpty(command, "history"); err != nil {
		return sim.Config{}, err
	}
	if !command.Flags().Changed("replay") {
		if err := s.checkOptions(command); err != nil {
			return sim.Config{}, err
		}
		return s.recipe(s.seed).Config(), nil
	}
	options := []string{"seed", "nodes", "workload", "scenario", "without", "intensity", "set",
		"unsafe"}
	for _, name := range options {
		if command.Flags().Changed(name) {
			return sim.Config{}, cli.Usagef("--replay cannot be used with --%s: the file determines "+
				"the run", name)
		}
	}
	text, name, err := cli.ReadText(nil, s.file, findingBytesMax)
	if err != nil {
		return sim.Config{}, err
	}
	if s.finding, err = explore.ParseFinding([]byte(text)); err != nil {
		return sim.Config{}, &cli.Error{Message: name + ": " + err.Error(), Cause: err}
	}
	s.seed = s.finding.Seed
	return s.finding.Config(), nil
}

// checkOptions validates the options of a seed, and converts the units in its settings.
func (s *selection) checkOptions(command *cobra.Command) error {
	if s.unsafe && len(s.settings) == 0 {
		return cli.Usagef("--unsafe requires --set")
	}
	if s.workload == campaign.Healing && s.nodesMin() < 3 {
		return cli.Usagef("--nodes: the workload healing needs at least 3 brokers")
	}
	for i, pair := range s.settings {
		name, text, _ := strings.Cut(pair, "=")
		if text == "" {
			continue // Validate reports it
		}
		value, err := units.ConfigValue(name, text)
		if err != nil {
			return cli.Usagef("--set: %v", err)
		}
		s.settings[i] = name + "=" + value
	}
	recipe := s.recipe(s.seed)
	if !s.selectsOne(command) { // the settings must suit every seed of a campaign
		recipe.Nodes = s.nodesMin()
	}
	if err := recipe.Validate(); err != nil {
		return cli.Usagef("--%v", err)
	}
	return nil
}

// noteUnsafe warns that a failure need not be a bug.
func noteUnsafe(w io.Writer, c sim.Config) {
	if err := campaign.CheckSettings(c); err != nil {
		fmt.Fprintf(w, "warning: %v\n", err)
	}
}

// noteDeviations reports how a run differs from what its finding describes.
func (s *selection) noteDeviations(w io.Writer, report *sim.Report) {
	if s.finding.Hash == report.Hash {
		return
	}
	if s.finding.Hash != "" {
		fmt.Fprintf(w, "This run differs from the one in %s: the code or the file has changed since "+
			"it was found.\n", s.file)
	}
	var missing int64
	for _, b := range s.finding.Branches {
		if b.Event != nil {
			missing++
		}
	}
	// Random faults of this kind count too, so this can miss an event but not accuse one.
	for _, f := range report.Faults {
		if f.Kind == fault.NodeAfterTransition {
			missing -= f.Fired
		}
	}
	if missing > 0 {
		fmt.Fprintf(w, "%s in %s did not occur. An event needs its transition on its node, between "+
			"the branch and the end of the fault phase.\n", units.Plural(missing, "second event"), s.file)
	}
}

// recipe returns the run of a seed with the flags' options.
func (s *selection) recipe(seed uint64) explore.Recipe {
	return explore.Recipe{Seed: seed, Nodes: s.nodesOf(seed), Workload: s.workload,
		Scenario:  s.scenario,
		Without:   strings.FieldsFunc(s.without, func(c rune) bool { return c == ',' }),
		Intensity: &s.intensity, Settings: s.settings, Unsafe: s.unsafe}
}

// nodesOf returns the number of brokers for a seed.
func (s *selection) nodesOf(seed uint64) int {
	if s.nodes > 0 {
		return s.nodes
	}
	return s.suitScenario(max(s.nodesMin(), campaign.NodesFor(s.workload, seed)))
}

// nodesMin returns the smallest number of brokers that any seed gets.
func (s *selection) nodesMin() int {
	switch s.workload {
	case campaign.Replication, campaign.Failover, campaign.LostWrites, campaign.Healing:
		return cmp.Or(s.nodes, 3)
	}
	return cmp.Or(s.nodes, s.suitScenario(1))
}

// suitScenario returns the number of brokers closest to nodes that the scenario allows.
func (s *selection) suitScenario(nodes int) int {
	scenario, _ := campaign.FindScenario(s.scenario) // the zero value allows any number
	if nodes == 1 && scenario.NodesMin > 1 {
		nodes = 3
	}
	return scenario.Nodes(nodes)
}

// replay returns the command line that reproduces a seed's run, or the finding.
func (s *selection) replay(seed uint64) string { return "odradek sim run " + s.flags(seed) }

// flags returns the flags that select a seed's run, or the finding.
func (s *selection) flags(seed uint64) string {
	if s.file != "" {
		return cli.Quote("--replay", s.file)
	}
	flags := fmt.Sprintf("--seed %d", seed)
	if s.nodes > 0 {
		flags += fmt.Sprintf(" --nodes %d", s.nodes)
	}
	if s.workload != campaign.Mixed {
		flags += " --workload " + s.workload
	}
	if s.scenario != "" {
		flags += " --scenario " + s.scenario
	}
	if s.without != "" {
		flags += " --without " + s.without
	}
	if s.intensity != 1 {
		flags += fmt.Sprintf(" --intensity %d", s.intensity)
	}
	for _, setting := range s.settings {
		flags += " " + cli.Quote("--set", setting)
	}
	if s.unsafe {
		flags += " --unsafe"
	}
	return flags
}
