package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/cmd/odradek/internal/cli/safety"
	"odradek/controller/balance"
	"odradek/core/kafka"
	"odradek/internal/admin"
	"odradek/internal/base/units"
)

// reassignOptions holds the flags of `cluster balance` and `cluster drain`.
type reassignOptions struct {
	*connection.Connector
	// drained is the node to drain, or NoBroker when balancing.
	drained     kafka.BrokerID
	replicas    int
	inFlightMax int
	limit       units.ByteSize
	guard       *safety.Guard
	asJSON      *bool
	// allowFewer permits a plan that lowers a partition's replication factor.
	allowFewer bool
	// limitGiven distinguishes --limit 0 from no flag.
	limitGiven bool
}

// planOutputHelp describes the output of both commands.
const planOutputHelp = `Piped output is tab-separated: topic, partition, current replicas, target
replicas, bytes to copy. Replicas are comma-separated node IDs, with the preferred leader first.`

func balanceCommand(k *connection.Connector) *cobra.Command {
	o := &reassignOptions{Connector: k, drained: kafka.NoBroker}
	command := &cobra.Command{
		Use:   "balance [flags]",
		Short: "Distribute replicas and leaders evenly across the brokers",
		Long: `Reassign partitions so that replicas and leaders are distributed evenly, for example after
adding a node. The replicas of a partition stay in different racks where possible. --replicas N
raises the replication factor to at least N; use it for topics created on a single node.

Without --execute or --yes this is a dry run. Partitions stay available during the reassignment.

` + planOutputHelp,
		Example: cmdline.Examples(
			"odradek cluster balance                          # a dry run",
			"odradek cluster balance --replicas 3 --execute   # after the third node has joined",
			"odradek cluster balance --execute --limit 50MiB",
		),
		Args: cmdline.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error { return o.run(command.Context()) },
	}
	command.Flags().IntVar(&o.replicas, "replicas", 0, "raise the replication factor to at least `N`")
	o.register(command)
	return command
}

func drainCommand(k *connection.Connector) *cobra.Command {
	o := &reassignOptions{Connector: k}
	command := &cobra.Command{
		Use:   "drain NODE [flags]",
		Short: "Move all replicas off a node before decommissioning it",
		Long: `Reassign all replicas on a node to the other nodes. No other replicas move. New topics can
still be assigned to the node, so stop it afterwards and run "odradek cluster remove".

The node may be down: its partitions are replicated from their leaders. Partitions without a leader
are skipped, and the command fails after moving the rest. The replication factor is lowered only
with --allow-fewer-replicas.

Without --execute or --yes this is a dry run.

` + planOutputHelp,
		Example: cmdline.Examples(
			"odradek cluster drain 3             # a dry run",
			"odradek cluster drain 3 --execute",
		),
		Args: cmdline.Args(1, 1, "the node ID"),
		RunE: func(command *cobra.Command, args []string) (err error) {
			if o.drained, err = cmdline.ParseNodeID(args[0]); err != nil {
				return err
			}
			return o.run(command.Context())
		},
	}
	o.register(command)
	return command
}

func (o *reassignOptions) register(command *cobra.Command) {
	flags := command.Flags()
	o.guard = safety.New(command, o.Console, safety.Execute)
	flags.IntVar(&o.inFlightMax, "at-once", 10, "reassign `N` partitions at a time")
	flags.Var(&o.limit, "limit",
		"maximum replication `RATE` per node, such as 50MiB/s;\n"+
			"--limit 0 removes an existing throttle")
	// hide the default in the help: omitting the flag differs from --limit 0
	flags.Lookup("limit").DefValue = "0"
	command.PreRun = func(*cobra.Command, []string) { o.limitGiven = flags.Changed("limit") }
	flags.BoolVar(&o.allowFewer, "allow-fewer-replicas", false,
		"lower the replication factor where too few brokers are available")
	o.asJSON = console.JSONFlag(command)
}

func (o *reassignOptions) run(ctx context.Context) error {
	if o.inFlightMax < 1 || o.replicas < 0 {
		return clierr.Usagef("--at-once must be at least 1, and --replicas must not be negative")
	}
	// Keep the metadata cache short-lived, so that each poll sees the reassignment's progress.
	client, err := o.NewClient(ctx, kgo.MetadataMinAge(console.ProgressInterval/2))
	if err != nil {
		return err
	}
	defer client.Close()
	adm := kadm.NewClient(client)
	adm.SetTimeoutMillis(int32(o.Timeout.Milliseconds()))
	layout, err := o.readLayout(ctx, client, adm)
	if err != nil {
		return err
	}
	plan, err := o.plan(&layout)
	if err != nil {
		return err
	}
	o.explainCordons(&layout)
	m := &reassignment{reassignOptions: o, client: client, admin: adm, waiting: plan.moves,
		sizes: layout.sizes}
	m.inheritThrottle(ctx, layout.metadata.Topics.Names(), plan.resumed > 0)
	if len(plan.moves) == 0 {
		if !o.guard.DryRun() && m.inherited {
			if err := m.removeThrottle(ctx); err != nil {
				return err
			}
		}
		if len(plan.leaderless) == 0 {
			fmt.Fprintln(o.Console.Err, "no partitions need to move")
		}
		return plan.incomplete()
	}
	if err := o.show(plan.moves, layout.sizes); err != nil {
		return err
	}
	if err := o.checkReplication(&plan); err != nil {
		return err
	}
	if approved, err := o.Approve(ctx, o.guard, plan.impact()); !approved {
		return cmp.Or(err, plan.incomplete())
	}
	if o.guard.Asked() {
		now, err := admin.ReadMetadata(ctx, client)
		if err != nil {
			return err
		}
		if plan.outdated(&layout.metadata, now) {
			return safety.ErrOutdated
		}
	}
	if err := m.run(ctx); err != nil {
		return err
	}
	return plan.incomplete()
}

// fetchSizes returns the size of each replica. It tolerates a failed request to the broker being
// drained, which may be down but not yet fenced.
func fetchSizes(ctx context.Context, client *kgo.Client, drained kafka.BrokerID) (
	sizes replicaSizes, cordoned []int32, err error) {
	dirs, err := admin.DescribeLogDirs(ctx, client, nil)
	if failed, ok := errors.AsType[*kadm.ShardErrors](err); ok && len(failed.Errs) == 1 &&
		drained != kafka.NoBroker && dirs.DescribedAllLogDirs[int32(drained)] == nil {
		err = nil
	}
	if err != nil {
		return nil, nil, clierr.Wrap("fetch replica sizes", err)
	}
	sizes = replicaSizes{}
	dirs.Each(func(d kadm.DescribedLogDir) {
		d.Topics.Each(func(p kadm.DescribedLogDirPartition) {
			name := fmt.Sprint(p.Topic, "-", p.Partition)
			s := sizes[name]
			if s.local == nil {
				s.local = map[int32]int64{}
			}
			s.local[d.Broker], s.tiers = p.Size, cmp.Or(dirs.Tiers(p), s.tiers)
			sizes[name] = s
		})
	})
	return sizes, dirs.CordonedBrokers(), nil
}

func (o *reassignOptions) show(moves []balance.Move, sizes replicaSizes) error {
	rows := &console.Table{Columns: []string{"topic", "partition", "from", "to", "copied"}}
	total := int64(0)
	for i := range moves {
		m := &moves[i]
		bytes := sizes.remaining(*m)
		total += bytes
		rows.Add(m.Topic, m.Number, joinIDs(m.Replicas), joinIDs(m.To), units.ByteSize(bytes))
	}
	if err := o.Console.Print(rows, *o.asJSON); err != nil {
		return err
	}
	fmt.Fprintf(o.Console.Err, "%s, %s to copy\n", units.Plural(int64(len(moves)), "partition"),
		units.ByteSize(total))
	return nil
}

// joinIDs returns a comma-separated list of node IDs.
func joinIDs[ID ~int32](ids []ID) string {
	var texts []string
	for _, id := range ids {
		texts = append(texts, fmt.Sprint(id))
	}
	return strings.Join(texts, ",")
}
