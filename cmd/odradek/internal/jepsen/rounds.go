package jepsen

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
)

// selectFaults validates --faults, whose default is all known faults.
func selectFaults(names, known []string) ([]string, error) {
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, cli.Usagef("--faults: unknown fault %q; use %s", name, strings.Join(known, ", "))
		}
	}
	if len(names) == 0 {
		return known, nil
	}
	return names, nil
}

func faultProgress(c *cli.Console, bar *cli.Progress,
	total time.Duration) func(round int, fault string) {
	began := time.Now()
	return func(round int, fault string) {
		showRound(c, bar, round, fmt.Sprintf("round %d (%s), %s of %v",
			round, fault, units.Elapsed(time.Since(began)), total))
	}
}

// runError returns the command's error. It deletes the directory of an interrupted run, and adds
// the directory's path to the error of a failed run.
func runError(ctx context.Context, err error, dir string) error {
	if ctx.Err() != nil {
		_ = os.RemoveAll(dir) // best effort: the interrupt matters more
		return cli.ErrInterrupted
	}
	if err != nil {
		return fmt.Errorf("%v\nthe data and logs are in %s", err, dir)
	}
	return nil
}

func delayTable(byFault map[string][]time.Duration) *cli.Table {
	rows := &cli.Table{Columns: []string{"fault", "rounds", "median delay ms", "max delay ms"}}
	for _, fault := range slices.Sorted(maps.Keys(byFault)) {
		delays := slices.Sorted(slices.Values(byFault[fault]))
		rows.Add(fault, len(delays),
			delays[len(delays)/2].Milliseconds(), delays[len(delays)-1].Milliseconds())
	}
	return rows
}
