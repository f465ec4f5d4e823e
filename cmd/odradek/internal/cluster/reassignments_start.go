package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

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

// planBytesMax is enough for a plan of several hundred thousand partitions.
const planBytesMax = 64 << 20

const planExample = `{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[4,5]}]}`

type reassignmentsStart struct {
	*connection.Connector
	plan         admin.ReassignmentPlan
	selected     admin.Assignment
	replicas     []int32
	rollbackFile string
	limit        units.ByteSize
	asJSON       *bool
}

func reassignmentsStartCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "start (--file PLAN | --topic TOPIC[:PARTITIONS] --replicas IDS) [flags]",
		Short: "Start moving partitions to other brokers",
		Long: `Start reassignments, which continue in the background. The first replica of a partition
is its preferred leader.

A plan has the JSON format of Apache Kafka, with optional "log_dirs":

  ` + planExample + `

Scripts need --yes to lower a replication factor, to replace an ongoing reassignment, or to
assign replicas to a broker that is down.

Piped output is tab-separated: topic, partition, current replicas, target replicas.`,
		Example: cli.Examples(
			"odradek reassignments start --topic orders:0-2 --replicas 4,5,6 --dry-run",
			"odradek reassignments start --file plan.json --limit 50MiB --rollback-file undo.json",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	o := &reassignmentsStart{Connector: k, asJSON: cli.JSONFlag(command)}
	flags, topics := command.Flags(), selection.TopicFlag(command)
	guard := safety.New(command, k.Console)
	file := flags.String("file", "", "read the plan from `FILE`, or from stdin for -")
	flags.Int32SliceVar(&o.replicas, "replicas", nil, "comma-separated broker `IDS` for --topic")
	flags.StringVar(&o.rollbackFile, "rollback-file", "",
		"save the current replica lists as a plan in a new `FILE`")
	flags.Var(&o.limit, "limit", "maximum replication `RATE` per node, such as 50MiB/s")
	// hide the defaults in the help
	flags.Lookup("limit").DefValue, flags.Lookup("replicas").DefValue = "0", "0"
	command.RunE = func(command *cobra.Command, _ []string) (err error) {
		switch {
		case *file != "" && len(*topics)+len(o.replicas) == 0:
			o.plan, err = readPlan(k.Console, *file)
		case *file == "" && len(*topics) > 0 && len(o.replicas) > 0:
			o.selected, err = selection.ParseTopicFlags(*topics)
		default:
			err = cli.Usagef("specify either --file, or --topic and --replicas")
		}
		if err != nil {
			return err
		}
		if _, err := os.Lstat(o.rollbackFile); err == nil {
			return &cli.Error{Message: "save the rollback plan: " + o.rollbackFile + ": file exists",
				Hint: "choose a new file for --rollback-file"}
		}
		return k.WithChange(command, guard, o.prepare)
	}
	return command
}

func readPlan(c *cli.Console, file string) (admin.ReassignmentPlan, error) {
	text, name, err := cli.ReadText(c.In, file, planBytesMax)
	if err != nil {
		return nil, err
	}
	plan, err := admin.ParseReassignmentPlan(text)
	if err != nil {
		return nil, &cli.Error{Message: name + ": " + err.Error(),
			Hint: "a plan is one JSON object, such as " + planExample}
	}
	return plan, nil
}

func (o *reassignmentsStart) prepare(ctx context.Context,
	client *kgo.Client) (c connection.Change, err error) {
	selected, err := selection.Expand(ctx, kadm.NewClient(client), o.selected)
	if err != nil {
		return c, err
	}
	if len(selected) > 0 {
		o.plan = nil // prepare runs again after a prompt
	}
	for _, t := range selected {
		for _, p := range t.Partitions {
			o.plan = append(o.plan, admin.Placement{Topic: t.Topic, Partition: p, Replicas: o.replicas})
		}
	}
	review, err := o.plan.Review(ctx, client)
	if err == nil {
		err = o.plan.CheckLogDirs(ctx, kadm.NewClient(client))
	}
	if err != nil {
		return c, err
	}
	rows := &cli.Table{Columns: []string{"topic", "partition", "from", "to"}}
	for i, p := range o.plan {
		rows.Add(p.Topic, p.Partition, review.Rollback[i].Replicas, p.Replicas)
	}
	if len(review.Deleted) > 0 {
		c.Effects = []string{"delete these replicas when their reassignments complete: " +
			admin.Abbreviate(review.Deleted)}
	}
	c.Risks, c.Basis = review.Risks, review
	c.Show = func() error { return o.Console.Print(rows, *o.asJSON) }
	c.Apply = func(ctx context.Context) error { return o.apply(ctx, client, review.Rollback) }
	return c, nil
}

func (o *reassignmentsStart) apply(ctx context.Context, client *kgo.Client,
	undo admin.ReassignmentPlan) error {
	if o.rollbackFile != "" {
		// Fail if the file exists, so that rerunning the command cannot overwrite the saved original
		// assignment.
		file, err := os.OpenFile(o.rollbackFile, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
		if err == nil {
			err = errors.Join(json.NewEncoder(file).Encode(undo), file.Close())
		}
		if err != nil {
			return clierr.Wrap("save the rollback plan", cli.FileError(err))
		}
	}
	if o.limit > 0 {
		if err := admin.SetThrottle(ctx, client, o.limit, o.plan.Topics()); err != nil {
			return err
		}
		fmt.Fprintf(o.Console.Err, "replication is throttled to %s/s until you run `odradek "+
			"reassignments wait`\n", o.limit)
	}
	n, err := o.plan.Start(ctx, client)
	fmt.Fprintf(o.Console.Err, "started %s\n", units.Plural(int64(n), "reassignment"))
	return err
}
