package cluster

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/rebalance"
	"odradek/client/admin/selfheal"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
	"odradek/core/kafka"
)

// reassignOptions holds the flags of `cluster balance` and `cluster drain`.
type reassignOptions struct {
	*connection.Connector
	goal        rebalance.Goal
	inFlightMax int
	limit       units.ByteSize
	guard       *safety.Guard
	asJSON      *bool
	// byBroker prints the brokers instead of the moves.
	byBroker bool
	// allowFewer permits a plan that lowers a partition's replication factor.
	allowFewer bool
	// limitGiven distinguishes --limit 0 from no flag.
	limitGiven bool
}

// planOutputHelp describes the output of both commands.
const planOutputHelp = `Piped output is tab-separated: topic, partition, current replicas, target
replicas, bytes to copy. Replicas are comma-separated node IDs, with the preferred leader first.
A terminal and --json also show each move's reason.

Each broker's load before and after the plan goes to stderr. --by-broker prints it instead of the
moves: broker, rack, and two columns each for replicas, preferred leaders, bytes and disk usage.`

func balanceCommand(k *connection.Connector) *cobra.Command {
	o := &reassignOptions{Connector: k, goal: rebalance.Goal{Drained: kafka.NoBroker}}
	command := &cobra.Command{
		Use:   "balance [flags]",
		Short: "Distribute replicas and leaders evenly across the brokers",
		Long: `Reassign partitions, for example after adding a node. In order of priority, the plan
replaces the replicas of brokers that are down, spreads each partition over the racks, relieves
nearly full disks, and evens out each topic, the bytes and the leaders. It honours the exclusions of
"odradek cluster healing". --replicas N raises the replication factor to at least N, also for
topics that were created with a lower one on purpose.

A drained broker that is running is filled again, which ends its drain. To keep it empty, first run
"odradek cluster healing exclude --broker ID".

Without --execute or --yes this is a dry run. Partitions stay available during the reassignment.

` + planOutputHelp,
		Example: cli.Examples(
			"odradek cluster balance                          # a dry run",
			"odradek cluster balance --replicas 3 --execute",
			"odradek cluster balance --execute --limit 50MiB",
		),
		Args: cli.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error { return o.run(command.Context()) },
	}
	command.Flags().IntVar(&o.goal.ReplicasMin, "replicas", 0,
		"raise the replication factor to at least `N`")
	o.register(command)
	return command
}

func drainCommand(k *connection.Connector) *cobra.Command {
	o := &reassignOptions{Connector: k}
	command := &cobra.Command{
		Use:   "drain NODE [flags]",
		Short: "Move all replicas off a node before decommissioning it",
		Long: `Reassign all replicas on a node to the other nodes. No other replicas move. Afterwards,
stop the node and run "odradek cluster remove". A cluster with self-healing first excludes the node
from receiving replicas, until you remove it or run "odradek cluster balance" or
"odradek cluster healing include". In other clusters, new topics can still be assigned to it.
Pinned partitions and excluded topics move too.

The node may be down: its partitions are replicated from their leaders. Partitions that have no
leader or fit on no disk are skipped, and the command fails after moving the rest. The replication
factor is lowered only with --allow-fewer-replicas.

If the node could not be excluded, stop it promptly, or set its cordoned.log.dirs to *.

Without --execute or --yes this is a dry run.

` + planOutputHelp,
		Example: cli.Examples(
			"odradek cluster drain 3             # a dry run",
			"odradek cluster drain 3 --execute",
		),
		Args: cli.Args(1, 1, "the node ID"),
		RunE: func(command *cobra.Command, args []string) (err error) {
			if o.goal.Drained, err = cli.ParseNodeID(args[0]); err != nil {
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
		"maximum replication `RATE` per node, such as 50MiB/s, until the command ends;\n"+
			"overlapping commands share the latest rate; 0 removes an existing throttle")
	// hide the default in the help: omitting the flag differs from --limit 0
	flags.Lookup("limit").DefValue = "0"
	command.PreRun = func(*cobra.Command, []string) { o.limitGiven = flags.Changed("limit") }
	flags.BoolVar(&o.allowFewer, "allow-fewer-replicas", false,
		"lower the replication factor where too few brokers are available;\n"+
			"this reads each such partition once from its leader, without a throttle")
	flags.BoolVar(&o.byBroker, "by-broker", false,
		"print each broker before and after the plan, instead of the moves")
	o.asJSON = cli.JSONFlag(command)
}

func (o *reassignOptions) run(ctx context.Context) error {
	if o.inFlightMax < 1 || o.goal.ReplicasMin < 0 {
		return cli.Usagef("--at-once must be at least 1, and --replicas must not be negative")
	}
	// Keep the metadata cache short-lived, so that each poll sees the current brokers.
	client, err := o.NewClient(ctx, kgo.MetadataMinAge(cli.ProgressInterval/2))
	if err != nil {
		return err
	}
	defer client.Close()
	cluster := rebalance.Connect(client, o.Timeout)
	layout, err := cluster.ReadLayout(ctx, o.goal.Drained)
	if err != nil {
		return err
	}
	r := &reassignment{reassignOptions: o, cluster: cluster, sizes: layout.Sizes}
	exclusion, err := r.prepareExclusion(ctx, layout)
	if err != nil {
		return err
	}
	layout.Assignments = layout.WithoutDrains(r.refilled)
	plan, err := o.plan(layout)
	if err != nil {
		return err
	}
	r.inheritThrottle(ctx, plan.Moves)
	if err := o.show(plan, layout.Sizes); err != nil {
		return err
	}
	r.warnOfRefills()
	if err := o.checkReplication(plan); err != nil {
		return err
	}
	if approved, err := r.approve(ctx, plan, exclusion.Effects); !approved {
		return cmp.Or(err, incomplete(plan))
	}
	return r.apply(ctx, exclusion, plan, layout.Limits)
}

// apply executes an approved plan, and then undoes the settings that are no longer needed.
func (r *reassignment) apply(ctx context.Context, exclusion selfheal.Change, plan *rebalance.Plan,
	limits rebalance.Limits) error {
	if err := r.applyExclusion(ctx, exclusion); err != nil {
		return err
	}
	err := r.run(ctx, plan, limits)
	if err != nil && exclusion.Apply != nil {
		r.undoIdleDrain(ctx)
	}
	if failure := r.releaseThrottle(ctx); failure != nil {
		return errors.Join(err, failure)
	}
	return err
}

// approve reports whether to execute a plan, which follows some other effects.
func (r *reassignment) approve(ctx context.Context, plan *rebalance.Plan, effects []string) (
	bool, error) {
	effects = append(effects, effectsOf(plan)...)
	if len(effects) == 0 {
		return !r.guard.DryRun(), nil
	}
	approved, err := r.Approve(ctx, r.guard, safety.Impact{Effects: effects})
	if !approved || !r.guard.Prompted() {
		return approved, err
	}
	now, err := r.cluster.ReadAssignments(ctx)
	if err == nil && plan.IsOutdated(now.WithoutDrains(r.refilled)) {
		err = safety.ErrOutdated
	}
	return err == nil, err
}
