package jepsen

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cluster"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/units"
	"odradek/jepsen/live"
)

// failoverOptions are the flags of jepsen failover.
type failoverOptions struct {
	live.Failover
	console  *console.Console
	harms    []string
	settings []string
	asJSON   *bool
}

func jepsenFailoverCommand(c *console.Console) *cobra.Command {
	o := &failoverOptions{console: c}
	command := &cobra.Command{
		Use:   "failover [flags]",
		Short: "Measure how long a cluster pauses when a node fails",
		Long: `Measure how long a cluster pauses when a node fails. One client writes to six partitions
all the time, another changes a setting. Shown is the longest time of each round from one
acknowledgement to the next. A record that is refused for good fails the run.

  kill        the leader of a partition is killed with kill -9
  freeze      it stands still (SIGSTOP) until others lead
  cut         it is cut off from the other nodes until those lead; clients still reach it
  controller  the active controller is killed
  restart     each node in its turn is stopped and started, as for a new version

With --binary it measures any Kafka-compatible broker: the PROGRAM gets the arguments of
` + "`odradek serve`" + `, which are Kafka's settings, and must become the broker (exec).`,
		Example: cmdline.Examples(
			"odradek jepsen failover",
			"odradek jepsen failover --harm kill,cut --rounds 100 --nodes 5",
		),
		Args: cmdline.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error { return o.run(command.Context()) },
	}
	flags := command.Flags()
	flags.StringSliceVar(&o.harms, "harm", nil, "do these `HARMS`, one after the other (default: all)")
	flags.IntVar(&o.Rounds, "rounds", 10, "do each `N` times")
	flags.IntVar(&o.Nodes, "nodes", 3, "run `N` brokers, as one cluster")
	flags.StringVar(&o.Binary, "binary", "", "run this `PROGRAM` as each node (default: this one)")
	flags.StringArrayVar(&o.settings, "set", nil,
		"a setting of the broker, `NAME=VALUE`; may be repeated")
	o.asJSON = console.JSONFlag(command)
	return command
}

// prepare checks the flags, and returns the harms that they name.
func (o *failoverOptions) prepare() (harms []live.Harm, err error) {
	if o.Rounds < 1 || o.Nodes < 3 || o.Nodes > cluster.NodesMax {
		return nil, clierr.Usagef("--rounds is at least 1, and --nodes 3 to %d", cluster.NodesMax)
	}
	for _, name := range o.harms {
		if harms = append(harms, live.Harm(name)); !slices.Contains(live.Harms(), live.Harm(name)) {
			return nil, clierr.Usagef("--harm: there is no %q; there are %v", name, live.Harms())
		}
	}
	if harms == nil {
		harms = live.Harms()
	}
	if o.Settings, err = serveArguments(o.settings); err == nil && o.Binary == "" {
		o.Binary, err = os.Executable()
	}
	return harms, err
}

func (o *failoverOptions) run(ctx context.Context) error {
	harms, err := o.prepare()
	if err != nil {
		return err
	}
	rows := &console.Table{Columns: []string{"harm", "rounds", "records p50 ms", "records p99 ms",
		"records longest ms", "changes p50 ms", "changes p99 ms", "changes longest ms"}}
	for _, o.Harm = range harms {
		rounds, err := o.measure(ctx)
		if err != nil {
			return err
		}
		var records, changes []time.Duration
		for _, r := range rounds {
			records, changes = append(records, r.Records), append(changes, r.Changes)
		}
		row := []any{string(o.Harm), len(rounds)}
		for _, times := range [][]time.Duration{records, changes} {
			slices.Sort(times)
			row = append(row, units.QuantileMicros(times, .5)/1000, units.QuantileMicros(times, .99)/1000, units.QuantileMicros(times, 1)/1000)
		}
		rows.Add(row...)
	}
	return o.console.Print(rows, *o.asJSON)
}

// measure does the rounds of one harm to a new cluster, whose directory stays if they fail.
func (o *failoverOptions) measure(ctx context.Context) (rounds []live.Paused, err error) {
	if o.Dir, err = os.MkdirTemp("", "odradek-jepsen-"); err != nil {
		return nil, err
	}
	bar := console.NewProgress(o.console)
	o.Progress = func(round int, paused live.Paused) {
		showRound(o.console, bar, round, fmt.Sprintf("%s: %d of %d rounds, the last paused for %v",
			o.Harm, round, o.Rounds, units.RoundDuration(paused.Records)))
	}
	rounds, err = o.Failover.Run(ctx)
	bar.Clear()
	if ctx.Err() != nil {
		_ = os.RemoveAll(o.Dir) // the interrupt is what is told
		return nil, clierr.ErrInterrupted
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w\nthe brokers' data and logs are in %s", o.Harm, err, o.Dir)
	}
	return rounds, os.RemoveAll(o.Dir)
}
