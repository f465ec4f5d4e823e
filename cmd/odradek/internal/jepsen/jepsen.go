package jepsen

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cluster"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/settings"
	"odradek/internal/units"
	"odradek/jepsen/check"
	"odradek/jepsen/live"
)

// roundsShown is how often a pipe gets a line of progress, in rounds.
const roundsShown = 20

// Command returns `odradek jepsen`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "jepsen COMMAND",
		Short: "Do harm to real broker processes, and check what clients saw",
		Long: `Do harm to real broker processes, and check what clients saw. The simulator finds more
faster; this shows that the same broker keeps its word on this machine.`,
		Example: cmdline.Examples("odradek jepsen kill --rounds 200", "odradek jepsen failover"),
	}
	return cmdline.Group(command, jepsenKillCommand(c), jepsenFailoverCommand(c))
}

// serveArguments makes arguments of serve of what --set was given.
func serveArguments(overrides []string) (arguments []string, err error) {
	pairs, err := settings.ParsePairs(overrides)
	if err != nil {
		return nil, clierr.Usagef("--set: write NAME=VALUE, as in num.partitions=4")
	}
	for _, pair := range pairs {
		arguments = append(arguments, "--"+pair[0], pair[1])
	}
	return arguments, nil
}

// showRound tells of a round: a terminal of each, a pipe of some.
func showRound(c *console.Console, bar *console.Progress, round int, line string) {
	bar.Show(func() string { return line })
	if !bar.Enabled() && round%roundsShown == 0 {
		fmt.Fprintln(c.Err, line)
	}
}

// killOptions are the flags of jepsen kill.
type killOptions struct {
	live.Kill
	console *console.Console
	keep    bool
	bulkMiB int64
	asJSON  *bool
}

func jepsenKillCommand(c *console.Console) *cobra.Command {
	o := &killOptions{console: c}
	command := &cobra.Command{
		Use:   "kill [flags]",
		Short: "Kill brokers with kill -9 under load, again and again",
		Long: `Kill a broker with kill -9 under load, again and again. Producers, idempotent ones and
others, and a consumer work all the time; some starts are killed while they recover. At the end
everything is read, and every acknowledged record must be there, once, unchanged, in order.

With --nodes there is a cluster, of which one node is killed at a time, or several, or all; or one
stands still until others have taken over. It is told how long partitions were without a leader.
With --cuts one is also cut off from the others. For that all connections go through this program,
which hides from the others that a node has ended: they take longer to replace it.

With --bulk-partitions the broker has a second topic to carry, whose every partition is written
to when it is killed, and of whose records only the number is checked: it shows how long a
restart takes with many partitions and much data.

With --groups there are consumer groups as well, whose members come, go and are cut off, over the
classic and the consumer protocol. A committed offset must never go back, and in the end every
record must have been read by every group.

With --transactions there are clients with transactions as well, the first of which is replaced
again and again while it works, and a group that reads what they write, and writes a record for
each. Readers of committed records must see all of a transaction or nothing, and the group's output
must have each record once.

A run that fails keeps its directory: the broker's data, and broker.log with what it said.`,
		Example: cmdline.Examples(
			"odradek jepsen kill --rounds 200",
			"odradek jepsen kill --rounds 20 --producers 8 --set shards=4 --set log.segment.bytes=1048576",
			"odradek jepsen kill --rounds 200 --groups 3",
			"odradek jepsen kill --rounds 200 --transactions 3",
			"odradek jepsen kill --rounds 200 --nodes 3 --cuts",
			"odradek jepsen kill --rounds 20 --nodes 3 --upgrade-from ./odradek-old",
			"odradek jepsen kill --rounds 20 --bulk-partitions 1000 --bulk-mib 10240 --load 2s",
		),
		Args: cmdline.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error { return o.run(command.Context()) },
	}
	overrides := o.addFlags(command)
	command.PreRunE = func(*cobra.Command, []string) (err error) {
		if o.Settings, err = serveArguments(*overrides); err != nil {
			return err
		}
		if err := o.bounds(); err != nil {
			return err
		}
		o.Bulk.Bytes = o.bulkMiB << 20
		if o.Transactions.Producers > 0 {
			o.Transactions.Transformers = o.Groups.Members
		}
		return nil
	}
	return command
}

// addFlags gives the command its flags, and returns where the settings of the broker will be.
func (o *killOptions) addFlags(command *cobra.Command) (overrides *[]string) {
	flags := command.Flags()
	overrides = new([]string)
	flags.IntVar(&o.Rounds, "rounds", 50, "kill the broker `N` times")
	flags.IntVar(&o.Nodes, "nodes", 1, "run `N` brokers, as one cluster")
	flags.BoolVar(&o.Cuts, "cuts", false, "cut the links between the nodes of a cluster, too")
	flags.StringVar(&o.UpgradeFrom, "upgrade-from", "",
		"start the cluster with this older `BINARY`, and upgrade it node by node during the run")
	flags.IntVar(&o.Producers, "producers", 6,
		"write with `N` clients; every fourth is not idempotent")
	flags.Int32Var(&o.Partitions, "partitions", 4, "write to `N` partitions")
	flags.DurationVar(&o.Load, "load", live.LoadMax,
		"kill the broker after at most this `TIME` under load")
	flags.Int32Var(&o.Bulk.Partitions, "bulk-partitions", 0,
		"have `N` more partitions, which are all written to")
	flags.Int64Var(&o.bulkMiB, "bulk-mib", 0, "fill those with `N` MiB before the first kill")
	flags.IntVar(&o.Groups.Count, "groups", 0, "have `N` consumer groups, of each protocol in turn")
	flags.IntVar(&o.Groups.Members, "members", 3, "have `N` members in each group")
	flags.IntVar(&o.Transactions.Producers, "transactions", 0,
		"have `N` clients that write in transactions, and a group that transforms what they write")
	flags.Uint64Var(&o.Seed, "seed", uint64(o.console.Now().UnixNano()),
		"draw the recoveries to kill from `SEED`; a run is not repeatable")
	flags.Lookup("seed").DefValue = "0" // the present time; no default is shown
	flags.StringVar(&o.Dir, "dir", "",
		"keep the brokers' data in this empty `DIR`, one directory each (default: a new one)")
	flags.StringArrayVar(overrides, "set", nil,
		"a setting of the broker, `NAME=VALUE`; may be repeated")
	flags.BoolVar(&o.keep, "keep", false, "keep the directory of a run that passed")
	o.asJSON = console.JSONFlag(command)
	return overrides
}

// bounds sees whether the flags are within theirs.
func (o *killOptions) bounds() error {
	if o.Rounds < 1 || o.Producers < 1 || o.Partitions < 1 {
		return clierr.Usagef("--rounds, --producers and --partitions are at least 1")
	}
	if o.Nodes < 1 || o.Nodes > cluster.NodesMax {
		return clierr.Usagef("--nodes is 1 to %d", cluster.NodesMax)
	}
	if o.Cuts && o.Nodes < 3 {
		return clierr.Usagef("--cuts needs --nodes 3 or more: the others must be a majority")
	}
	if o.Load <= 0 || o.Bulk.Partitions < 0 || o.bulkMiB < 0 {
		return clierr.Usagef("--load, --bulk-partitions and --bulk-mib are not negative")
	}
	if o.Groups.Count < 0 || o.Transactions.Producers < 0 || o.Groups.Members < 1 {
		return clierr.Usagef("--groups and --transactions are not negative, and --members at least 1")
	}
	return nil
}

func (o *killOptions) run(ctx context.Context) error {
	var err error
	if o.Binary, err = os.Executable(); err != nil {
		return err
	}
	if err := o.directory(); err != nil {
		return err
	}
	bar := console.NewProgress(o.console)
	o.Progress = func(r live.Round) {
		showRound(o.console, bar, r.Number, fmt.Sprintf("%d of %d rounds, %s acknowledged, %s",
			r.Number, o.Rounds, units.Plural(int64(r.Acknowledged), "record"), lastOf(r)))
	}
	result, err := o.Kill.Run(ctx)
	bar.Clear()
	if ctx.Err() != nil {
		err = clierr.ErrInterrupted
	}
	if err == nil && *o.asJSON {
		err = o.reportRows(result)
	} else if err == nil {
		o.report(result)
	}
	if err == nil {
		if result.Verdict.Result == check.Pass && !o.keep {
			return os.RemoveAll(o.Dir)
		}
	}
	fmt.Fprintf(o.console.Err, "the broker's data and log are in %s\n", o.Dir)
	if err == nil && result.Verdict.Result != check.Pass {
		err = errors.New("the run did not pass")
	}
	return err
}

// directory makes sure that there is an empty one.
func (o *killOptions) directory() error {
	var err error
	if o.Dir == "" {
		o.Dir, err = os.MkdirTemp("", "odradek-jepsen-")
		return err
	}
	entries, err := os.ReadDir(o.Dir)
	if err == nil && len(entries) > 0 {
		return clierr.Usagef("--dir: %s is not empty", o.Dir)
	}
	return os.MkdirAll(o.Dir, 0o755)
}

// lastOf tells what the last round came to.
func lastOf(r live.Round) string {
	if r.Restart == 0 {
		return fmt.Sprintf("others took over after %v", units.RoundDuration(r.Takeover))
	}
	text := fmt.Sprintf("last restart %v (%s)", units.RoundDuration(r.Restart), r.Recovery)
	if r.Takeover > 0 {
		text = fmt.Sprintf("others took over after %v, %s", units.RoundDuration(r.Takeover), text)
	}
	return text
}

// restartParts are what a restart, or a takeover in a cluster, is told in.
var restartParts = []struct {
	name string
	of   func(live.Round) time.Duration
}{
	{"takeover from a killed node",
		func(r live.Round) time.Duration { return takeover(r, r.Killed > 0) }},
	{"takeover from a frozen node",
		func(r live.Round) time.Duration { return takeover(r, r.Killed == 0 && !r.Stopped && !r.Cut) }},
	{"takeover from a node that is cut off",
		func(r live.Round) time.Duration { return takeover(r, r.Cut) }},
	{"pause while a node is stopped and started",
		func(r live.Round) time.Duration { return takeover(r, r.Stopped) }},
	{"restart", func(r live.Round) time.Duration { return r.Restart }},
	{"  journal replay", func(r live.Round) time.Duration { return r.Recovery.Replay }},
	{"  logs made whole", func(r live.Round) time.Duration { return r.Recovery.Logs }},
	{"  opening", func(r live.Round) time.Duration { return r.Recovery.Opening }},
}

// takeover is how long others took to lead, if that was measured and the round is of the kind.
func takeover(r live.Round, wanted bool) time.Duration {
	if !wanted {
		return 0
	}
	return r.Takeover
}

// report prints the figures and the verdict.
func (o *killOptions) report(k *live.Killed) {
	kills, recoveries := 0, 0
	for _, r := range k.Rounds {
		kills, recoveries = kills+r.Killed, recoveries+r.InRecovery
	}
	out := o.console.Out
	fmt.Fprintf(out, "%d kills under load, %d more in recovery, in %v\n",
		kills, recoveries, k.Took.Round(time.Second))
	for _, part := range restartParts {
		all := k.Times(part.of)
		if len(all) == 0 {
			continue
		}
		fmt.Fprintf(out, "%s: median %v, 99%% within %v, longest %v\n", part.name,
			units.RoundDuration(all[len(all)/2]), units.RoundDuration(all[len(all)*99/100]), units.RoundDuration(all[len(all)-1]))
	}
	fmt.Fprintf(out, "%s acknowledged, %d of unknown fate, %d read at the end\n",
		units.Plural(int64(k.Acknowledged), "record"), k.Unknown, k.Read)
	if o.Groups.Count > 0 {
		fmt.Fprintf(out, "%s of %s acknowledged\n", units.Plural(int64(k.Commits), "commit"),
			units.Plural(int64(o.Groups.Count), "group"))
	}
	if o.Transactions.Producers > 0 {
		fmt.Fprintf(out, "%s committed, %d aborted, %d of unknown outcome\n",
			units.Plural(int64(k.Ended.Committed), "transaction"), k.Ended.Aborted, k.Ended.Unknown)
	}
	fmt.Fprintf(out, "verdict: %s\n", strings.TrimSpace(k.Verdict.String()))
}

// reportRows prints the same for programs: a row for each part of a restart.
func (o *killOptions) reportRows(k *live.Killed) error {
	rows := &console.Table{Columns: []string{"part", "median us", "p99 us", "longest us", "rounds",
		"acknowledged", "unknown", "read", "transactions committed", "transactions aborted",
		"transactions unknown", "verdict"}}
	for _, part := range restartParts {
		all := k.Times(part.of)
		if len(all) == 0 {
			continue
		}
		rows.Add(strings.TrimSpace(part.name), all[len(all)/2].Microseconds(),
			all[len(all)*99/100].Microseconds(), all[len(all)-1].Microseconds(), int64(len(all)),
			int64(k.Acknowledged), int64(k.Unknown), int64(k.Read), int64(k.Ended.Committed),
			int64(k.Ended.Aborted), int64(k.Ended.Unknown), k.Verdict.Result.String())
	}
	return o.console.Print(rows, true)
}
