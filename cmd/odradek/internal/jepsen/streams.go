package jepsen

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/cluster"
	"odradek/jepsen/live/streamkill"
	"odradek/streams"
)

// instancesMax is the upper limit of --instances, and of --workers in jepsen connect.
const instancesMax = 12

// streamsOptions are the flags of jepsen streams.
type streamsOptions struct {
	streamkill.Test
	console  *cli.Console
	settings []string
	child    string
	asJSON   *bool
}

func streamsCommand(c *cli.Console) *cobra.Command {
	o := &streamsOptions{console: c}
	command := &cobra.Command{
		Use:   "streams [flags]",
		Short: "Kill brokers and stream processors, and check every result",
		Long: `Run a stream-processing application with repartitioning, counts, windows, a join and
standby replicas on a real cluster, and inject faults in turn.

The faults are:

  kill          kill -9 an instance and restart it at once
  takeover      kill -9 an instance until the others have taken over
  stop          stop an instance cleanly until the others have taken over
  pause         pause an instance for longer than its session timeout
  lose-state    kill -9 an instance and delete its state directory
  kill-broker   kill -9 a broker until the application has recovered
  pause-broker  pause a broker until the application has recovered
  kill-all      kill -9 all brokers and all instances but one
  overlap       kill -9 a broker and then four instances in quick succession

The run passes if the committed output equals an independent computation, update for update. It
reports each fault's delay: a round's longest time from an input to its result. A failed run keeps
its data and logs.`,
		Example: cli.Examples("odradek jepsen streams",
			"odradek jepsen streams --time 30s --faults kill,kill-broker"),
		Args: cli.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error {
			if o.child != "" {
				return streamkill.RunInstance(command.Context(), o.child, streams.Config{})
			}
			return o.run(command.Context())
		},
	}
	flags := command.Flags()
	flags.DurationVar(&o.Duration, "time", 5*time.Minute,
		"inject faults for `TIME`, and each at least once")
	flags.DurationVar(&o.Interval, "interval", time.Second, "wait `TIME` on average between rounds")
	flags.StringSliceVar(&o.Faults, "faults", nil, "inject only the faults in `LIST`")
	flags.IntVar(&o.Rate, "rate", 200, "produce `RATE` orders per second")
	flags.IntVar(&o.Instances, "instances", 3, "run `N` instances of the application")
	flags.IntVar(&o.Nodes, "nodes", 3, "run a cluster of `N` brokers")
	flags.StringVar(&o.Binary, "binary", "", "run the brokers from `FILE` instead of this program")
	flags.StringArrayVar(&o.settings, "set", nil,
		"apply the broker setting `NAME=VALUE`; may be repeated")
	flags.StringVar(&o.child, "child", "", "run one instance with the configuration `JSON`")
	flags.Lookup("child").Hidden = true
	o.asJSON = cli.JSONFlag(command)
	return command
}

func (o *streamsOptions) prepare() (err error) {
	if min(o.Duration, o.Interval) <= 0 || min(o.Rate, o.Nodes) < 1 || o.Nodes > cluster.NodesMax ||
		o.Instances < 2 || o.Instances > instancesMax {
		return cli.Usagef("--time, --interval and --rate must be positive, --instances between 2 "+
			"and %d, and --nodes between 1 and %d", instancesMax, cluster.NodesMax)
	}
	if o.Faults, err = selectFaults(o.Faults, streamkill.Faults()); err != nil {
		return err
	}
	if o.Settings, err = cli.ServeArguments(o.settings); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	o.Binary, o.Instance = cmp.Or(o.Binary, self), []string{self, "jepsen", "streams", "--child"}
	o.SessionTimeout = 6 * time.Second // the shortest that brokers accept by default
	o.Dir, err = os.MkdirTemp("", "odradek-jepsen-")
	return err
}

func (o *streamsOptions) run(ctx context.Context) error {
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
	fmt.Fprintf(o.console.Err, "ok: %d results of %d orders are exact after %d instance kills and "+
		"%d broker kills\n", r.Results, r.Orders, r.InstanceKills, r.BrokerKills)
	return errors.Join(o.console.Print(delayTable(r.Delays), *o.asJSON), os.RemoveAll(o.Dir))
}
