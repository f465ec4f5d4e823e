package jepsen

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/cluster"
	"odradek/core/base/units"
	"odradek/jepsen/live"
)

// queueOptions are the flags of jepsen queue.
type queueOptions struct {
	live.Queue
	console  *cli.Console
	settings []string
	asJSON   *bool
}

func queueCommand(c *cli.Console) *cobra.Command {
	o := &queueOptions{console: c}
	command := &cobra.Command{
		Use:   "queue [flags]",
		Short: "Kill brokers and workers of a queue, and check every job",
		Long: `Run a queue with backoff and dead letters on a real cluster, with odradek queues work as
its workers. Some jobs fail once, some always fail, and some outlast their lock. Each round kills a
worker and one, several or all brokers with kill -9, and restarts them.

The run passes if the backlog then reaches 0, every job was accepted or has a dead letter, and no
job was delivered again after a confirmed accept. A failed run keeps its data and logs.`,
		Example: cli.Examples("odradek jepsen queue", "odradek jepsen queue --time 30s --rate 200"),
		Args:    cli.Args(0, 0, "nothing"),
		RunE:    func(command *cobra.Command, _ []string) error { return o.run(command.Context()) },
	}
	flags := command.Flags()
	flags.DurationVar(&o.Duration, "time", 5*time.Minute, "produce jobs and inject faults for `TIME`")
	flags.DurationVar(&o.Interval, "interval", 8*time.Second, "make a round last `TIME` on average")
	flags.IntVar(&o.Rate, "rate", 50, "produce `RATE` jobs per second")
	flags.IntVar(&o.Workers, "workers", 4, "run `N` worker processes")
	flags.IntVar(&o.Nodes, "nodes", 3, "run a cluster of `N` brokers")
	flags.StringArrayVar(&o.settings, "set", nil,
		"apply the broker setting `NAME=VALUE`; may be repeated")
	o.asJSON = cli.JSONFlag(command)
	return command
}

func (o *queueOptions) run(ctx context.Context) (err error) {
	if min(o.Duration, o.Interval) <= 0 || min(o.Rate, o.Workers, o.Nodes) < 1 ||
		o.Nodes > cluster.NodesMax {
		return cli.Usagef("--time, --interval, --rate and --workers must be positive, and --nodes "+
			"between 1 and %d", cluster.NodesMax)
	}
	if o.Settings, err = cli.ServeArguments(o.settings); err != nil {
		return err
	}
	if o.Binary, err = os.Executable(); err != nil {
		return err
	}
	if o.Dir, err = os.MkdirTemp("", "odradek-jepsen-"); err != nil {
		return err
	}
	bar, began := cli.NewProgress(o.console), time.Now()
	o.Progress = func(round int) {
		showRound(o.console, bar, round,
			fmt.Sprintf("round %d, %s of %v", round, units.Elapsed(time.Since(began)), o.Duration))
	}
	r, err := o.Run(ctx)
	bar.Clear()
	if ctx.Err() != nil {
		_ = os.RemoveAll(o.Dir) // best effort: the interrupt matters more
		return cli.ErrInterrupted
	}
	if err != nil {
		return fmt.Errorf("%v\nthe data and logs are in %s", err, o.Dir)
	}
	rows := &cli.Table{Columns: []string{"broker kills", "worker kills", "jobs", "deliveries",
		"accepted", "accepted unconfirmed", "dead", "always failing", "duplicate dead letters"}}
	rows.Add(r.BrokerKills, r.WorkerKills, r.Jobs, r.Deliveries, r.Accepted, r.Unconfirmed, r.Dead,
		r.Poisoned, r.DuplicateLetters)
	fmt.Fprintln(o.console.Err, "ok: every job was accepted or dead-lettered, and none was "+
		"redelivered after a confirmed accept")
	return errors.Join(o.console.Print(rows, *o.asJSON), os.RemoveAll(o.Dir))
}
