package jepsen

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/cluster"
	"odradek/core/base/units"
	"odradek/jepsen/live"
)

// failoverOptions are the flags of jepsen failover.
type failoverOptions struct {
	live.Failover
	console  *cli.Console
	faults   []string
	clients  []string
	settings []string
	warmUp   time.Duration
	asJSON   *bool
}

func failoverCommand(c *cli.Console) *cobra.Command {
	o := &failoverOptions{console: c}
	command := &cobra.Command{
		Use:   "failover [flags]",
		Short: "Measure how long a cluster is unavailable when a node fails",
		Long: `Measure how long a cluster is unavailable when a node fails. One client produces to six
partitions and another alters a topic configuration. Both retry almost at once, so the result is
the cluster's own recovery time. Each round measures the longest pause between two
acknowledgements. The run fails if a record cannot be delivered.

  kill        kill -9 of a partition leader
  freeze      the leader is paused with SIGSTOP until it is replaced
  cut         a network partition isolates the leader from the other nodes, but not from clients
  controller  kill -9 of the active controller
  restart     a rolling restart, one node per round

--clients measures what applications see instead: the pause of each listed producer, and the time
to a new leader. Choose from franz-go and librdkafka, with default settings, and franz-go-tuned and
librdkafka-tuned (see docs/start/applications.md). librdkafka requires python3 with
confluent_kafka.
Each round starts new clients. The restart fault is not supported.

--binary measures another Kafka-compatible broker. PROGRAM receives the arguments of odradek serve,
which are Kafka settings, and must exec the broker.`,
		Example: cli.Examples(
			"odradek jepsen failover",
			"odradek jepsen failover --harm kill,cut --rounds 100 --nodes 5",
			"odradek jepsen failover --harm kill --clients franz-go,franz-go-tuned",
		),
		Args: cli.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error { return o.run(command.Context()) },
	}
	flags := command.Flags()
	flags.StringSliceVar(&o.faults, "harm", nil, "inject these `FAULTS`, each into a new cluster "+
		"(default: all)")
	flags.StringSliceVar(&o.clients, "clients", nil, "compare the pauses of these `CLIENTS`")
	flags.DurationVar(&o.warmUp, "warm-up", clientWarmUp,
		"with --clients, produce for at least this `TIME` before each fault")
	flags.IntVar(&o.Rounds, "rounds", 10, "inject each fault `N` times")
	flags.IntVar(&o.Nodes, "nodes", 3, "run a cluster of `N` brokers")
	flags.StringVar(&o.Binary, "binary", "", "run this `PROGRAM` as each node (default: this one)")
	flags.StringArrayVar(&o.settings, "set", nil,
		"apply the broker setting `NAME=VALUE`; may be repeated")
	o.asJSON = cli.JSONFlag(command)
	return command
}

// prepare validates the flags and returns the faults to inject.
func (o *failoverOptions) prepare() (faults []live.Harm, err error) {
	if o.Rounds < 1 || o.Nodes < 3 || o.Nodes > cluster.NodesMax {
		return nil, cli.Usagef("--rounds must be at least 1, and --nodes between 3 and %d",
			cluster.NodesMax)
	}
	for _, name := range o.faults {
		if faults = append(faults, live.Harm(name)); !slices.Contains(live.Harms(), live.Harm(name)) {
			return nil, cli.Usagef("--harm: unknown fault %q; choose from %v", name, live.Harms())
		}
	}
	if faults == nil {
		faults = live.Harms()
	}
	if o.Settings, err = cli.ServeArguments(o.settings); err == nil && o.Binary == "" {
		o.Binary, err = os.Executable()
	}
	return faults, err
}

func (o *failoverOptions) run(ctx context.Context) error {
	faults, err := o.prepare()
	if err != nil {
		return err
	}
	if len(o.clients) > 0 {
		return o.compareClients(ctx, faults)
	}
	rows := &cli.Table{Columns: []string{"harm", "rounds", "records p50 ms", "records p99 ms",
		"records longest ms", "changes p50 ms", "changes p99 ms", "changes longest ms"}}
	for _, o.Harm = range faults {
		var rounds []live.Paused
		err := o.measure(ctx, func() (err error) {
			rounds, err = o.Run(ctx)
			return err
		})
		if err != nil {
			return err
		}
		var records, changes []time.Duration
		for _, r := range rounds {
			records, changes = append(records, r.Records), append(changes, r.Changes)
		}
		row := []any{string(o.Harm), len(rounds)}
		for _, times := range [][]time.Duration{records, changes} {
			row = append(row, quantilesMillis(times, .5, .99, 1)...)
		}
		rows.Add(row...)
	}
	return o.console.Print(rows, *o.asJSON)
}

// clientWarmUp is the default of --warm-up. A new franz-go client may have a metadata refresh
// pending, and refreshes at most every 5 s. The warm-up lasts two such intervals plus a margin, so
// that the client behaves like a long-running one.
const clientWarmUp = 11 * time.Second

// compareClients prints, for each fault, the time to a new leader and the pause of each client.
func (o *failoverOptions) compareClients(ctx context.Context, faults []live.Harm) error {
	if o.warmUp < 0 {
		return cli.Usagef("--warm-up must not be negative")
	}
	var clients []live.Client
	for _, name := range o.clients {
		if !slices.Contains(live.Clients(), live.Client(name)) {
			return cli.Usagef("--clients: unknown client %q; choose from %v", name, live.Clients())
		}
		clients = append(clients, live.Client(name))
	}
	if slices.Contains(o.faults, string(live.Restarted)) {
		return cli.Usagef("--clients does not support --harm restart")
	}
	rows := &cli.Table{Columns: []string{"harm", "rounds", "measured", "shortest ms", "p50 ms",
		"longest ms"}}
	for _, o.Harm = range faults {
		if o.Harm == live.Restarted {
			continue
		}
		var rounds []live.Comparison
		err := o.measure(ctx, func() (err error) {
			rounds, err = o.Compare(ctx, clients, o.warmUp)
			return err
		})
		if err != nil {
			return err
		}
		addRow := func(name string, of func(live.Comparison) time.Duration) {
			var times []time.Duration
			for _, round := range rounds {
				times = append(times, of(round))
			}
			row := []any{string(o.Harm), len(rounds), name}
			rows.Add(append(row, quantilesMillis(times, 0, .5, 1)...)...)
		}
		addRow("new leader", func(c live.Comparison) time.Duration { return c.NewLeader })
		for _, client := range clients {
			addRow(string(client), func(c live.Comparison) time.Duration { return c.Pauses[client] })
		}
	}
	return o.console.Print(rows, *o.asJSON)
}

// quantilesMillis sorts times and returns the quantiles in milliseconds, as table cells.
func quantilesMillis(times []time.Duration, quantiles ...float64) (cells []any) {
	slices.Sort(times)
	for _, q := range quantiles {
		cells = append(cells, units.QuantileMicros(times, q)/1000)
	}
	return cells
}

// measure calls run with a new data directory and a progress display. It keeps the directory if run
// fails.
func (o *failoverOptions) measure(ctx context.Context, run func() error) (err error) {
	if o.Dir, err = os.MkdirTemp("", "odradek-jepsen-"); err != nil {
		return err
	}
	bar := cli.NewProgress(o.console)
	o.Progress = func(round int, paused live.Paused) {
		showRound(o.console, bar, round, fmt.Sprintf("%s: %d of %d rounds, last pause %v",
			o.Harm, round, o.Rounds, units.RoundDuration(paused.Records)))
	}
	err = run()
	bar.Clear()
	if ctx.Err() != nil {
		_ = os.RemoveAll(o.Dir) // best effort: the interrupt matters more
		return cli.ErrInterrupted
	}
	if err != nil {
		return fmt.Errorf("%s: %w\nthe brokers' data and logs are in %s", o.Harm, err, o.Dir)
	}
	return os.RemoveAll(o.Dir)
}
