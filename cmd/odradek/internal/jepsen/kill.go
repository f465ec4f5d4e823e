package jepsen

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
	"odradek/cmd/odradek/internal/cluster"
	"odradek/core/base/units"
	"odradek/jepsen/check"
	"odradek/jepsen/live"
)

// killOptions are the flags of jepsen kill.
type killOptions struct {
	live.Kill
	console *cli.Console
	keep    bool
	history string
	bulkMiB int64
	asJSON  *bool
}

func killCommand(c *cli.Console) *cobra.Command {
	o := &killOptions{console: c}
	command := &cobra.Command{
		Use:   "kill [flags]",
		Short: "Repeatedly kill brokers under load and check for data loss",
		Long: `Repeatedly kill a broker with kill -9 while a consumer and several producers, with and
without idempotence, are running. Some kills interrupt recovery. A final read checks that no
acknowledged record was lost, duplicated, changed or reordered. Porcupine then searches for a
linearization of the history, as in "odradek jepsen check". An undecided run does not pass.

--binary tests another broker: an unpacked Apache Kafka distribution or its kafka-server-start.sh,
another Odradek build, or a script that takes the arguments of odradek serve and stays in the
foreground. Faults reach every process that it starts. Kafka is held only to its own guarantees.
JAVA_HOME and KAFKA_HEAP_OPTS apply to its nodes. A round then takes 10 to 30 s, so lower --rounds.
Its load is lighter than Odradek's, so compare recovery times with jepsen failover instead.

--nodes runs a cluster. Each round kills one, several or all nodes, or pauses or restarts a leader.
The report shows how long partitions were unavailable. --cuts adds network partitions. It proxies
all connections, which hides a node's exit from its peers and therefore slows failover.

--bulk-partitions measures restart time with many partitions and much data. It adds a topic whose
partitions are all being written at each kill. Only its end offsets are checked.

--groups adds consumer groups that use the classic and consumer protocols. Their members join,
leave and disconnect. Committed offsets must never go back, and each group must read every record.

--transactions adds transactional producers, one of which is fenced repeatedly, and a
consume-transform-produce group. read_committed consumers must see all of a transaction or none of
it, and the group must process each record exactly once.

A failed run keeps its directory, which holds each broker's data and broker.log. A run that fails or
is interrupted still writes --history, with final reads if the brokers restart.`,
		Example: cli.Examples(
			"odradek jepsen kill --rounds 200",
			"odradek jepsen kill --rounds 20 --producers 8 --set shards=4 --set log.segment.bytes=1048576",
			"odradek jepsen kill --rounds 200 --groups 3",
			"odradek jepsen kill --rounds 200 --transactions 3",
			"odradek jepsen kill --rounds 200 --nodes 3 --cuts",
			"odradek jepsen kill --rounds 10 --nodes 3 --binary /opt/kafka --history kafka.jsonl",
			"odradek jepsen kill --rounds 20 --nodes 3 --upgrade-from ./odradek-old",
			"odradek jepsen kill --rounds 20 --bulk-partitions 1000 --bulk-mib 10240 --load 2s",
		),
		Args: cli.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error { return o.run(command.Context()) },
	}
	overrides := o.addFlags(command)
	command.PreRunE = func(*cobra.Command, []string) (err error) {
		if o.Settings, err = cli.ServeArguments(*overrides); err != nil {
			return err
		}
		if err := o.validate(); err != nil {
			return err
		}
		o.External = command.Flags().Changed("binary")
		if err := o.checkBinary(); err != nil {
			return err
		}
		if err := o.checkHistory(command.Flags().Changed("history")); err != nil {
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

// addFlags registers the flags and returns the slice that receives the values of --set.
func (o *killOptions) addFlags(command *cobra.Command) (overrides *[]string) {
	flags := command.Flags()
	overrides = new([]string)
	flags.IntVar(&o.Rounds, "rounds", 50, "kill the broker `N` times")
	flags.IntVar(&o.Nodes, "nodes", 1, "run a cluster of `N` brokers")
	flags.BoolVar(&o.NetworkPartitions, "cuts", false,
		"also inject network partitions between the nodes")
	flags.StringVar(&o.Binary, "binary", "",
		"test the program or Apache Kafka distribution at this `PATH` (default: this program)")
	flags.StringVar(&o.history, "history", "", "write the history to this `FILE`, for jepsen check")
	flags.StringVar(&o.UpgradeFrom, "upgrade-from", "",
		"start the cluster with this older `BINARY`, and upgrade it node by node during the run")
	flags.IntVar(&o.Producers, "producers", 6,
		"run `N` producers; every fourth is not idempotent")
	flags.Int32Var(&o.Partitions, "partitions", 4, "write to `N` partitions")
	flags.DurationVar(&o.Load, "load", live.LoadMax,
		"kill the broker after at most this `TIME` under load")
	flags.Int32Var(&o.Bulk.Partitions, "bulk-partitions", 0,
		"add a topic with `N` partitions as background load")
	flags.Int64Var(&o.bulkMiB, "bulk-mib", 0, "write `N` MiB to the bulk partitions before the "+
		"first kill")
	flags.IntVar(&o.Groups.Count, "groups", 0, "run `N` consumer groups, cycling through the "+
		"rebalance protocols")
	flags.IntVar(&o.Groups.Members, "members", 3, "run `N` members in each group")
	flags.IntVar(&o.Transactions.Producers, "transactions", 0,
		"run `N` transactional producers and a group that transforms their records")
	flags.Uint64Var(&o.Seed, "seed", uint64(o.console.Now().UnixNano()),
		"choose faults with this `SEED`; runs are still not reproducible")
	flags.Lookup("seed").DefValue = "0" // keep the default (the current time) out of the help
	flags.StringVar(&o.Dir, "dir", "",
		"store the brokers' data under this empty `DIR` (default: a temporary directory)")
	flags.StringArrayVar(overrides, "set", nil,
		"apply the broker setting `NAME=VALUE`; may be repeated")
	flags.BoolVar(&o.keep, "keep", false, "keep the directory of a run that passed")
	o.asJSON = cli.JSONFlag(command)
	return overrides
}

// validate checks the ranges of the flags.
func (o *killOptions) validate() error {
	if o.Rounds < 1 || o.Producers < 1 || o.Partitions < 1 {
		return cli.Usagef("--rounds, --producers and --partitions must be at least 1")
	}
	if o.Nodes < 1 || o.Nodes > cluster.NodesMax {
		return cli.Usagef("--nodes must be between 1 and %d", cluster.NodesMax)
	}
	if o.NetworkPartitions && o.Nodes < 3 {
		return cli.Usagef("--cuts requires --nodes 3 or more, so that a majority stays connected")
	}
	if o.Load <= 0 || o.Bulk.Partitions < 0 || o.bulkMiB < 0 {
		return cli.Usagef("--load must be positive, and --bulk-partitions and --bulk-mib must not " +
			"be negative")
	}
	if o.Groups.Count < 0 || o.Transactions.Producers < 0 || o.Groups.Members < 1 {
		return cli.Usagef("--groups and --transactions must not be negative, and --members must be " +
			"at least 1")
	}
	return nil
}

func (o *killOptions) run(ctx context.Context) error {
	if err := o.prepareDir(); err != nil {
		return err
	}
	result, err := o.test(ctx)
	if ctx.Err() != nil {
		err = cli.ErrInterrupted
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

// test runs the rounds, and writes the file of --history.
func (o *killOptions) test(ctx context.Context) (result *live.Killed, _ error) {
	if o.history == "" {
		return o.runRounds(ctx)
	}
	err := cli.WriteOutput(o.history, func(out io.Writer) (err error) {
		o.History = out
		result, err = o.runRounds(ctx)
		return err
	})
	if o.History != nil {
		fmt.Fprintf(o.console.Err, "the history is in %s\n", o.history)
	}
	return result, err
}

// runRounds shows every round of another broker, because one can take a minute.
func (o *killOptions) runRounds(ctx context.Context) (*live.Killed, error) {
	bar := cli.NewProgress(o.console)
	defer bar.Clear()
	if o.External {
		fmt.Fprintf(o.console.Err, "starting %s of %s in %s\n", units.Plural(int64(o.Nodes), "node"),
			o.Binary, o.Dir)
	}
	o.Progress = func(r live.Round) {
		line := fmt.Sprintf("%d of %d rounds, %s acknowledged, %s", r.Number, o.Rounds,
			units.Plural(int64(r.Acknowledged), "record"), describeRound(r))
		if o.External {
			fmt.Fprintln(o.console.Err, line)
		} else {
			showRound(o.console, bar, r.Number, line)
		}
	}
	status := cli.NewStatus(o.console)
	status.Progress = bar
	saveMemory := sync.OnceFunc(func() { gctune.SetGCPercent(checkGCPercent) })
	o.Checking = func(step string) {
		saveMemory()
		status.Set("final check: " + step)
	}
	return o.Kill.Run(ctx)
}

// prepareDir creates the data directory, or checks that it is empty.
func (o *killOptions) prepareDir() error {
	var err error
	if o.Dir == "" {
		o.Dir, err = os.MkdirTemp("", "odradek-jepsen-")
		return err
	}
	entries, err := os.ReadDir(o.Dir)
	if err == nil && len(entries) > 0 {
		return cli.Usagef("--dir: %s is not empty", o.Dir)
	}
	return os.MkdirAll(o.Dir, 0o755)
}
