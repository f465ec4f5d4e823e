package jepsen

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/jepsen/live/connectkill"
)

// scaleMax is the upper limit of --scale, because the tables are compared in memory.
const scaleMax = 20

// connectOptions are the flags of jepsen connect.
type connectOptions struct {
	connectkill.Test
	console *cli.Console
	asJSON  *bool
}

func connectCommand(c *cli.Console) *cobra.Command {
	o := &connectOptions{console: c}
	command := &cobra.Command{
		Use:   "connect [flags]",
		Short: "Kill workers, brokers and PostgreSQL, and compare replicated tables",
		Long: `Replicate one temporary PostgreSQL server to another through three brokers, under
pgbench with deletes and key changes. PostgreSQL must be installed. Kill the workers, both
databases and a broker during the snapshot, and then inject faults in turn.

The faults are:

  kill         kill -9 a worker and restart it at once
  kill-broker  kill -9 a broker until the target has caught up
  kill-source  kill -9 the source database and restart it
  takeover     kill -9 a worker until the others have taken over
  kill-target  kill -9 the target database and restart it
  pause        pause a worker until the others have taken over
  kill-all     kill -9 everything but one worker

The run passes if the target tables equal the source tables, and no streamed change was published
or applied twice. It reports each fault's delay: the time until the target has caught up. A failed
run keeps the brokers' data and the logs.`,
		Example: cli.Examples("odradek jepsen connect",
			"odradek jepsen connect --time 30s --faults kill,kill-source"),
		Args: cli.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error { return o.run(command.Context()) },
	}
	flags := command.Flags()
	flags.DurationVar(&o.Duration, "time", 5*time.Minute,
		"inject faults for `TIME`, and each at least once")
	flags.DurationVar(&o.Interval, "interval", time.Second, "wait `TIME` on average between rounds")
	flags.StringSliceVar(&o.Faults, "faults", nil, "inject only the faults in `LIST`")
	flags.IntVar(&o.Rate, "rate", 100, "run `RATE` database transactions per second")
	flags.IntVar(&o.Scale, "scale", 1, "start with `N` times 100,000 rows")
	flags.IntVar(&o.Workers, "workers", 3, "run `N` workers")
	o.asJSON = cli.JSONFlag(command)
	return command
}

func (o *connectOptions) prepare() (err error) {
	if min(o.Duration, o.Interval) <= 0 || min(o.Rate, o.Scale) < 1 || o.Scale > scaleMax ||
		o.Workers < 2 || o.Workers > instancesMax {
		return cli.Usagef("--time, --interval and --rate must be positive, --workers between 2 "+
			"and %d, and --scale between 1 and %d", instancesMax, scaleMax)
	}
	if o.Faults, err = selectFaults(o.Faults, connectkill.Faults()); err != nil {
		return err
	}
	if o.Binary, err = os.Executable(); err != nil {
		return err
	}
	o.Dir, err = os.MkdirTemp("", "odradek-jepsen-")
	return err
}

func (o *connectOptions) run(ctx context.Context) error {
	if err := o.prepare(); err != nil {
		return err
	}
	bar := cli.NewProgress(o.console)
	o.Progress = faultProgress(o.console, bar, o.Duration)
	r, err := o.Run(ctx)
	bar.Clear()
	if err := runError(ctx, err, o.Dir); err != nil {
		return err
	}
	fmt.Fprintf(o.console.Err, "ok: %d rows are equal after %d snapshot attempts, %d changes, "+
		"%d worker kills, %d broker kills and %d database kills\n",
		r.Rows, r.Snapshots, r.Changes, r.WorkerKills, r.BrokerKills, r.DatabaseKills)
	return errors.Join(o.console.Print(delayTable(r.Recoveries), *o.asJSON), os.RemoveAll(o.Dir))
}
