package sim

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/sim"
	"odradek/sim/campaign"
)

// checkHistory validates --history.
func (r *simRun) checkHistory(command *cobra.Command) error {
	if !command.Flags().Changed("history") {
		return nil
	}
	if r.history == "" {
		return cli.Usagef("--history requires a file")
	}
	if r.config.Workload == campaign.Requests {
		return cli.Usagef("--history: the workload %s records no history", campaign.Requests)
	}
	others := []cli.OutputFile{
		{Flag: "--replay", Path: r.file},
		{Flag: "--decisions", Path: r.decisions},
		{Flag: "--html", Path: r.html},
		{Flag: "--cpuprofile", Path: r.cpuProfile},
		{Flag: "--memprofile", Path: r.allocProfile},
	}
	path := cli.OutputForSeed(r.history, cmp.Or(r.first, r.config.Seed))
	return cli.CheckOutputs(others, cli.OutputFile{Flag: "--history", Path: path})
}

// simulateWithHistory executes one run, and writes its history. The result is nil if the file
// cannot be created.
func (r *simRun) simulateWithHistory(c sim.Config) (row *runResult, _ error) {
	began := r.console.Now()
	err := cli.WriteOutput(cli.OutputForSeed(r.history, c.Seed), func(out io.Writer) error {
		result, err := campaign.WriteHistory(out, c)
		row = &runResult{result: result, wall: r.console.Now().Sub(began)}
		return err
	})
	if err != nil {
		return row, fmt.Errorf("write the history of seed %d: %v", c.Seed, err)
	}
	return row, nil
}

// simulateSeed executes one run of a campaign, and writes its history if each seed has a file.
func (r *simRun) simulateSeed(seed uint64) (*runResult, error) {
	if cli.OutputPerSeed(r.history) {
		return r.simulateWithHistory(r.configOf(seed))
	}
	return r.simulate(r.configOf(seed)), nil
}

// writeHistory repeats a run for --history, if that is set.
func (r *simRun) writeHistory(c sim.Config) error {
	if r.history == "" {
		return nil
	}
	if _, err := r.simulateWithHistory(c); err != nil {
		return err
	}
	fmt.Fprintf(r.console.Err, "wrote the history of seed %d to %s\n", c.Seed,
		cli.OutputForSeed(r.history, c.Seed))
	return nil
}

// writeDecisiveHistory writes the history of the lowest seed with the worst verdict or, if all have
// passed, of the highest.
func (r *simRun) writeDecisiveHistory(s *summary) error {
	switch {
	case cli.OutputPerSeed(r.history) || s.runs == 0:
		return nil
	case len(s.failed) > 0:
		return r.writeHistory(r.configOf(slices.Min(s.failed)))
	case len(s.undecided) > 0:
		return r.writeHistory(r.configOf(slices.Min(s.undecided)))
	}
	return r.writeHistory(r.configOf(r.first + uint64(s.runs) - 1))
}
