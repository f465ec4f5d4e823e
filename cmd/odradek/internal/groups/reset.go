package groups

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/client/admin/lag"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
)

type resetOptions struct {
	*connection.Connector
	group     string
	selection selectionFlags
	flags     resetFlags
	rule      admin.ResetRule
	export    string
	guard     *safety.Guard
	asJSON    *bool
}

func resetOffsetsCommand(k *connection.Connector) *cobra.Command {
	o := &resetOptions{Connector: k}
	command := &cobra.Command{
		Use:   "reset-offsets GROUP [flags]",
		Short: "Reset a group's committed offsets to replay or skip records",
		Long: `Reset a group's committed offsets. Its consumers resume from the new offsets.

Without --execute this is a dry run. Stop all members first, because their commits would overwrite
the reset. A group that does not exist is created.

--to accepts earliest, latest, current (the committed offset, or else the end offset), an offset,
-N (the last N records of each partition) or @TIME (@2026-01-31T18:00:00Z, @-2h, @milliseconds). An
out-of-range offset is replaced by the nearest valid one. Kafka's --to-earliest, --to-latest,
--to-current, --to-offset and --to-datetime are also accepted.

--export writes the new offsets as topic,partition,offset lines, which --from-file and Kafka's tool
can read. Combine it with --to current to back up the committed offsets. --from-file also accepts
spreadsheet exports with semicolons or tabs and a header line.

Piped output is tab-separated: topic, partition, committed, new offset, end, resulting lag.`,
		Example: cli.Examples(
			"odradek groups reset-offsets payments --topic orders --to earliest             # a dry run",
			"odradek groups reset-offsets payments --topic orders --to earliest --execute",
			"odradek groups reset-offsets payments --topic orders:0,2-4 --shift-by -100",
			"odradek groups reset-offsets payments --all-topics --by-duration 2h",
			"odradek groups reset-offsets payments --all-topics --to current --export backup.csv",
			"odradek groups reset-offsets payments --from-file backup.csv --execute",
		),
		Args: cli.Args(1, 1, "the group"),
		RunE: func(command *cobra.Command, args []string) error {
			o.group = args[0]
			return o.run(command)
		},
	}
	o.register(command)
	o.guard = safety.New(command, k.Console, safety.Execute)
	return command
}

func (o *resetOptions) register(command *cobra.Command) {
	o.selection.register(command, "select all topics with committed offsets")
	flags := command.Flags()
	flags.StringVar(&o.flags.to, "to", "",
		"reset to `POSITION`: earliest, latest, current, an offset, -N, @TIME")
	flags.Int64Var(&o.flags.shiftBy, "shift-by", 0,
		"shift the committed offsets by `N` records; negative rewinds")
	flags.StringVar(&o.flags.byDuration, "by-duration", "",
		"reset to this `TIME` before now: 15m, 1h30m, 7d, PT1H")
	flags.StringVar(&o.flags.fromFile, "from-file", "",
		"read the new offsets from `FILE` (- for stdin)")
	flags.StringVar(&o.export, "export", "",
		"write the new offsets to `FILE` (- for stdout)")
	for _, name := range []string{"earliest", "latest", "current"} {
		flags.Bool("to-"+name, false, "same as --to "+name)
	}
	flags.Int64Var(&o.flags.toOffset, "to-offset", 0, "same as --to `OFFSET`")
	flags.StringVar(&o.flags.toDatetime, "to-datetime", "", "same as --to @`TIME`")
	for _, name := range ruleFlags {
		flags.Lookup(name).Hidden = strings.HasPrefix(name, "to-")
	}
	o.asJSON = cli.JSONFlag(command)
}

func (o *resetOptions) run(command *cobra.Command) error {
	rule, err := o.flags.rule(command.Flags().Changed, o.Console.Now())
	if err != nil {
		return err
	}
	o.rule = rule
	if err := o.guard.CheckExclusive(); err != nil {
		return err
	}
	var selections []admin.TopicPartitions
	var plan []plannedOffset
	if rule.Kind == admin.ResetToListed {
		if o.selection.all || len(o.selection.topics) > 0 {
			return cli.Usagef("--from-file cannot be combined with --topic or --all-topics")
		}
		if plan, err = readPlan(o.Console, o.flags.fromFile, o.group); err != nil {
			return err
		}
	} else if selections, err = o.selection.parse(); err != nil {
		return err
	}
	return o.WithChange(command, o.guard, func(
		ctx context.Context, client *kgo.Client,
	) (change connection.Change, err error) {
		committed, err := o.describeInactive(ctx, client)
		if err != nil {
			return change, err
		}
		adm := kadm.NewClient(client)
		resets, err := o.resets(ctx, adm, committed, selections, plan)
		if err != nil {
			return change, err
		}
		lag.AddMarkers(ctx, client, resets)
		change.Impact = safety.From(impact.OfReset("group "+o.group, resets))
		change.Apply = impact.ObserveReset(ctx, client, o.group, resets).Then(
			func(ctx context.Context) error { return o.commit(ctx, adm, resets) })
		return change, o.show(resets)
	})
}

// describeInactive describes the group and fails if it has members. A missing group counts as
// empty.
func (o *resetOptions) describeInactive(
	ctx context.Context, client *kgo.Client,
) (*admin.Group, error) {
	g, err := describeExisting(ctx, client, o.group)
	if errors.Is(err, errUnknownGroup) {
		var missing *cli.Error
		errors.As(err, &missing)
		fmt.Fprintf(o.Console.Err, "%s; the reset will create it\nhint: %s\n",
			missing.Message, missing.Hint)
		return &admin.Group{Name: o.group}, nil
	}
	if err != nil {
		return nil, err
	}
	if g.Active() {
		return nil, o.notEmptyError(g.State, len(g.Members))
	}
	return g, nil
}

// notEmptyError returns the error for a group whose members would overwrite the reset.
func (o *resetOptions) notEmptyError(state string, members int) error {
	return &cli.Error{
		Message: fmt.Sprintf("group %s is %s with %s, whose next commit would overwrite the reset",
			o.group, state, units.Plural(int64(members), "member")),
		Hint: fmt.Sprintf("stop the members first; `odradek groups describe %s --members` shows them. "+
			"A crashed member is removed after its session timeout", o.group),
		Cause: kerr.NonEmptyGroup,
	}
}

// show prints the plan and exports it if --export is set.
func (o *resetOptions) show(resets []admin.OffsetReset) error {
	var plan []plannedOffset
	rows := &cli.Table{Columns: []string{"topic", "partition", "committed", "new", "end", "lag"},
		Empty: "the group has no committed offsets"}
	for _, r := range resets {
		if r.Note != "" {
			fmt.Fprintf(o.Console.Err, "%s partition %d: %s\n", r.Topic, r.Partition, r.Note)
		}
		plan = append(plan, plannedOffset{r.Topic, r.Partition, r.Offset})
		rows.Add(r.Topic, r.Partition, cli.NonNegative(r.Committed), r.Offset, r.End, r.Lag(r.Offset))
	}
	if o.export != "-" {
		if err := o.Console.Print(rows, *o.asJSON); err != nil {
			return err
		}
	}
	if o.export == "" {
		return nil
	}
	return exportPlan(o.Console, o.export, plan)
}

// commit commits the new offsets.
func (o *resetOptions) commit(
	ctx context.Context, adm *kadm.Client, resets []admin.OffsetReset,
) error {
	if len(resets) == 0 {
		return nil
	}
	responses, err := admin.CommitReset(ctx, adm, o.group, resets)
	if errors.Is(err, kerr.NonEmptyGroup) { // a member joined after the check
		return o.notEmptyError("in use", 1)
	}
	if err != nil {
		return clierr.Wrap("commit offsets of group "+o.group, err)
	}
	var failed error
	done := int64(0)
	for _, response := range responses {
		if response.Err == nil {
			done++
		} else {
			failed = errors.Join(failed, clierr.Wrap(fmt.Sprintf("commit %s partition %d", response.Topic,
				response.Partition), response.Err))
		}
	}
	fmt.Fprintf(o.Console.Err, "reset %s of group %s\n", units.Plural(done, "offset"), o.group)
	return failed
}
