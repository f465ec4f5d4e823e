package cluster

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

// LeadersCommand returns `odradek leaders`.
func LeadersCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:     "leaders",
		Short:   "Show and elect partition leaders",
		Example: cli.Examples("odradek leaders elect --all"),
	}
	k := connection.Register(c, command)
	return cli.Group(command, leadersDescribeCommand(k), electCommand(k))
}

type election struct {
	*connection.Connector
	selected admin.Assignment
	unclean  bool
	guard    *safety.Guard
	asJSON   *bool
}

func electCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "elect (--topic TOPIC[:PARTITIONS] | --all) [flags]",
		Short: "Run preferred or unclean leader elections",
		Long: `Move the leadership of partitions to their preferred leaders, which must be in the ISR.

--unclean instead elects a running replica for partitions without a leader, even if it is out of
sync. Records that it does not have are permanently lost, so this needs confirmation.

Partitions that need no election are skipped. The exit status is 1 if any election fails.

Piped output is tab-separated: topic, partition, previous leader, replicas, result.`,
		Example: cli.Examples(
			"odradek leaders elect --all",
			"odradek leaders elect --unclean --topic orders:0,2 --dry-run",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	o := &election{Connector: k, asJSON: cli.JSONFlag(command), guard: safety.New(command, k.Console)}
	selected := selection.TopicsOrAll(command)
	command.Flags().BoolVar(&o.unclean, "unclean", false, "elect out-of-sync replicas; can lose data")
	command.RunE = func(command *cobra.Command, _ []string) (err error) {
		if o.selected, err = selected(); err != nil {
			return err
		}
		return k.WithChange(command, o.guard, o.prepare)
	}
	return command
}

func (o *election) prepare(ctx context.Context,
	client *kgo.Client) (c connection.Change, err error) {
	adm, how := kadm.NewClient(client), kadm.ElectPreferredReplica
	if o.unclean {
		how = kadm.ElectLiveReplica
	}
	if _, err := selection.Expand(ctx, adm, o.selected); err != nil {
		return c, err
	}
	elections, err := admin.PlanElections(ctx, client, how, o.selected)
	if err != nil {
		return c, err
	}
	if len(elections) == 0 {
		fmt.Fprintln(o.Console.Err, "no partition needs an election")
		return c, nil
	}
	if o.unclean {
		c.Risks = []string{"an unclean election can permanently lose acknowledged records of " +
			admin.Abbreviate(elections)}
	}
	c.Basis = elections
	c.Preview = func() error { return o.print(elections) }
	c.Apply = func(ctx context.Context) error {
		if err := admin.ElectLeaders(ctx, adm, how, elections); err != nil {
			return err
		}
		return o.print(elections)
	}
	return c, nil
}

func (o *election) print(elections []admin.Election) error {
	rows := &cli.Table{
		Columns: []string{"topic", "partition", "previous leader", "replicas", "result"}}
	failed := int64(0)
	for _, e := range elections {
		result := "not needed"
		switch {
		case o.guard.DryRun():
			result = "dry run"
		case e.Elected:
			result = "elected"
		case e.Err != nil:
			result = clierr.Message(e.Err)
			failed++
		}
		rows.Add(e.Topic, e.Partition, cli.NonNegative(int64(e.Leader)), e.Replicas, result)
	}
	if err := o.Console.Print(rows, *o.asJSON); err != nil || failed == 0 {
		return err
	}
	return &cli.Error{Message: units.Plural(failed, "election") + " failed",
		Hint: "`odradek cluster health` shows the brokers that are down or out of sync"}
}
