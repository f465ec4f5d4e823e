package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/impact"
	"odradek/client/admin/queue"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

// off is the flag value that disables backoff or dead letters.
const off = "off"

// queueConfigureOptions are the flags of create and alter.
type queueConfigureOptions struct {
	*connection.Connector
	spec                       queue.Spec
	from, backoff, deadLetters string
	maxDeliveries              int
	lock                       time.Duration
	settings                   selection.Settings
	guard                      *safety.Guard
	asJSON                     *bool
}

func queueCreateCommand(k *connection.Connector) *cobra.Command {
	o := &queueConfigureOptions{Connector: k}
	return o.register(&cobra.Command{
		Use:   "create QUEUE --topic TOPIC [flags]",
		Short: "Create a queue, its topics and its dead-letter topic",
		Long: `Create a queue, and any of its topics that do not exist. The start offsets are set at once,
so no job that is produced before the first worker starts is skipped. Records that are already in a
topic become jobs too, unless you pass --from latest.

Everything is validated before the first change. Running the command again applies only what
differs, and never moves the start offsets.

A queue that has no setting of its own gets --backoff 2s..5m, --dead-letters dlq.QUEUE and
share.isolation.level=read_committed. Dead letters never expire, unless their topic sets its own
retention. With the broker's default configs, --max-deliveries is 5 and can be 2 to 10, --lock is
30s and can be 15s to 60s, and a dead-letter topic's name must start with "dlq.". Queues can share a
dead-letter topic.

The flags set group configs, so they apply to every client. --dry-run shows their names, and
docs/reference/group-configs.md lists the others, for --config.`,
		Example: cli.Examples(
			"odradek queues create mail --topic jobs",
			"odradek queues create mail --topic jobs --max-deliveries 5 --backoff 1s..5m "+
				"--dead-letters dlq.jobs",
			"odradek queues create audit --topic orders --from latest --dry-run",
		),
	})
}

func queueAlterCommand(k *connection.Connector) *cobra.Command {
	o := &queueConfigureOptions{Connector: k, spec: queue.Spec{MustExist: true}}
	command := o.register(&cobra.Command{
		Use:   "alter QUEUE [flags]",
		Short: "Change a queue's settings, or add a topic",
		Long: `Change a queue's settings. Settings that you omit keep their values. Workers can keep
running, except when you add a topic. A topic that you add must already exist.`,
		Example: cli.Examples(
			"odradek queues alter mail --max-deliveries 10 --backoff 5s..1h",
			"odradek queues alter mail --dead-letters off",
			"odradek queues alter mail --config share.partition.max.record.locks=500",
		),
	})
	command.Flags().StringArrayVar(&o.settings.Unset, "unset", nil,
		"restore the default of the group config `NAME`; may be repeated")
	// parse rejects this flag for alter, with a hint
	command.Flags().Lookup("partitions").Hidden = true
	return command
}

func (o *queueConfigureOptions) register(command *cobra.Command) *cobra.Command {
	command.Args, command.RunE = cli.Args(1, 1, "the queue"), o.run
	flags := command.Flags()
	flags.StringSliceVarP(&o.spec.Topics, "topic", "t", nil, "take jobs from `TOPIC`; may be repeated")
	flags.IntVar(&o.maxDeliveries, "max-deliveries", 0, "deliver a job at most `N` times")
	flags.StringVar(&o.backoff, "backoff", "",
		"wait for `DELAY` before a retry: 10s is fixed, 1s..5m doubles\nup to a maximum, off retries "+
			"at once")
	flags.StringVar(&o.deadLetters, "dead-letters", "",
		"copy jobs that finally fail to `TOPIC`, such as dlq.jobs; or off")
	flags.DurationVar(&o.lock, "lock", 0, "redeliver a job if its worker is silent for this `TIME`")
	flags.StringArrayVarP(&o.settings.Set, "config", "c", nil,
		"set another group config (`NAME=VALUE`); may be repeated")
	flags.StringVar(&o.from, "from", "earliest",
		"start added topics at `POSITION`: earliest, latest, -N, @TIME")
	flags.Int32VarP(&o.spec.Partitions, "partitions", "p", -1,
		"create topics with `N` partitions; -1 uses the broker default")
	flags.Int16VarP(&o.spec.Replicas, "replicas", "r", -1,
		"create topics with `N` replicas; -1 uses the broker default")
	o.guard = safety.New(command, o.Console, safety.Force("allow an internal topic"))
	o.asJSON = cli.JSONFlag(command)
	return command
}

// parse validates the flags and fills in o.spec. given reports whether a flag was set.
func (o *queueConfigureOptions) parse(given func(flag string) bool) (err error) {
	if o.spec.Configs, err = o.configs(given); err != nil {
		return err
	}
	switch s := o.spec; {
	case len(s.Topics) == 0 && !s.MustExist, slices.Contains(s.Topics, ""):
		return cli.Usagef("specify the topic that holds the jobs with --topic TOPIC")
	case s.MustExist && given("partitions"):
		return cli.Usagef("--partitions applies only to create; see `odradek topics alter`")
	case len(s.Topics) == 0 && given("from"):
		return cli.Usagef("--from applies only to a new --topic; see `odradek queues reset`")
	case len(s.Topics)+len(s.Configs) == 0:
		return cli.Usagef("specify a change, such as --max-deliveries, --backoff or --dead-letters")
	case s.Partitions == 0 || s.Partitions < -1 || s.Replicas == 0 || s.Replicas < -1:
		return cli.Usagef("--partitions and --replicas must be at least 1, or -1 for the broker " +
			"default")
	}
	o.spec.FromText = o.from
	o.spec.From, err = parsePosition("--from", o.from, o.Console.Now())
	return err
}

// configs converts the flags to group configs.
func (o *queueConfigureOptions) configs(given func(flag string) bool) (map[string]*string, error) {
	configs := map[string]*string{}
	if given("max-deliveries") {
		configs[queue.MaxDeliveries] = new(strconv.Itoa(o.maxDeliveries))
	}
	if given("lock") {
		configs[queue.LockDuration] = millis(o.lock)
	}
	if o.backoff == off {
		configs[queue.Backoff], configs[queue.BackoffMax] = new("0"), nil
	} else if given("backoff") {
		first, longest, err := parseBackoff(o.backoff)
		if err != nil {
			return nil, err
		}
		configs[queue.Backoff], configs[queue.BackoffMax] = millis(first), millis(longest)
	}
	if o.deadLetters == off {
		configs[queue.DeadLetterTopic] = new("")
	} else if o.deadLetters != "" {
		configs[queue.DeadLetterTopic] = &o.deadLetters
	} else if given("dead-letters") {
		return nil, cli.Usagef("--dead-letters: expected a topic, such as dlq.jobs, or off")
	}
	others, err := o.settings.Values()
	if err != nil {
		return nil, err
	}
	for _, name := range append(slices.Sorted(maps.Keys(others)), o.settings.Unset...) {
		if _, found := configs[name]; found {
			return nil, cli.Usagef("two flags change %s; remove one", name)
		}
		configs[name] = others[name]
	}
	return configs, nil
}

// parseBackoff parses DELAY or FIRST..LONGEST.
func parseBackoff(text string) (first, longest time.Duration, err error) {
	from, to, isRange := strings.Cut(text, "..")
	if !isRange {
		to = from
	}
	first, firstErr := units.ParseDuration(from)
	longest, longestErr := units.ParseDuration(to)
	if err := cmp.Or(firstErr, longestErr); err != nil {
		return 0, 0, cli.Usagef("--backoff: %v; a range is written as 1s..5m", err)
	}
	if first < time.Millisecond || longest < first || strings.HasPrefix(to, ".") {
		return 0, 0, cli.Usagef("--backoff: invalid value %q: expected a delay such as 10s, an "+
			"ascending range such as 1s..5m, or off", text)
	}
	return first, longest, nil
}

func millis(d time.Duration) *string { return new(strconv.FormatInt(d.Milliseconds(), 10)) }

func (o *queueConfigureOptions) run(command *cobra.Command, args []string) error {
	if err := o.parse(command.Flags().Changed); err != nil {
		return err
	}
	ctx := command.Context()
	o.spec.Name = args[0]
	err := withQueue(ctx, o.Connector, o.spec.Name, func(c queueClients) error {
		if !o.spec.MustExist {
			var err error
			if o.spec, err = c.WithDefaults(ctx, o.spec); err != nil {
				return err
			}
		}
		changes, err := c.Plan(ctx, o.spec)
		if err != nil {
			return err
		}
		if len(changes) > 0 {
			snapshot := impact.ObserveConfigs(o.guard.Context(ctx), c.kafka,
				kmsg.ConfigResourceTypeGroupConfig, o.spec.Name)
			found := impact.OfQueueSpec(ctx, c.kafka, o.spec)
			_, err := o.Approve(ctx, o.guard, safety.From(found))
			if err == nil && o.guard.Prompted() {
				err = snapshot.Verify(ctx)
			}
			if err != nil {
				return err
			}
		}
		note, descriptions := o.failureNote(ctx, c), []string{}
		for _, change := range changes {
			if !o.guard.DryRun() {
				if err := change.Apply(ctx); err != nil {
					return err
				}
			}
			descriptions = append(descriptions, change.Effects...)
			fmt.Fprintln(o.Console.Err, strings.Join(change.Effects, "\n"))
		}
		if note != "" && len(changes) > 0 {
			fmt.Fprintln(o.Console.Err, "note: "+note)
		}
		switch {
		case len(changes) == 0:
			fmt.Fprintf(o.Console.Err, "queue %s is up to date\n", o.spec.Name)
		case !o.guard.DryRun():
			fmt.Fprintf(o.Console.Err, "queue %s is ready\n", o.spec.Name)
		}
		if !*o.asJSON {
			return nil
		}
		return o.Console.Print(&cli.Table{Columns: []string{"queue", "changes", "dry run"},
			Rows: [][]any{{o.spec.Name, descriptions, o.guard.DryRun()}}}, true)
	})
	denied := errors.Is(err, kerr.GroupAuthorizationFailed) ||
		errors.Is(err, kerr.TopicAuthorizationFailed)
	if denied && !o.spec.MustExist {
		return &cli.Error{Cause: err, Message: clierr.Message(err), Hint: o.permissionsHint()}
	}
	return err
}

// permissionsHint lists all ACLs that create needs, because a broker names only one at a time.
func (o *queueConfigureOptions) permissionsHint() string {
	hint := fmt.Sprintf("this command needs Read and AlterConfigs on group %s; Read on topic %s, and "+
		"Create if it is new", o.spec.Name, strings.Join(o.spec.Topics, ", "))
	topic := "the dead-letter topic (by default dlq.QUEUE)"
	if name := o.spec.Configs[queue.DeadLetterTopic]; name != nil && *name == "" {
		return hint
	} else if name != nil {
		topic = "topic " + *name
	}
	return hint + "; and Write, DescribeConfigs and Create on " + topic + ", with AlterConfigs " +
		"instead of Create if it exists. To discard failed jobs instead, pass --dead-letters off"
}

// failureNote returns a note on how a new queue handles failed jobs, or "".
func (o *queueConfigureOptions) failureNote(ctx context.Context, c queueClients) string {
	if o.spec.MustExist {
		return ""
	}
	policy, err := c.FailurePolicy(ctx, o.spec.Name)
	topic := policy.DeadLetterTopic
	if value, changed := o.spec.Configs[queue.DeadLetterTopic]; changed {
		topic = *cmp.Or(value, new(""))
	}
	switch {
	case err != nil:
		return ""
	case topic == "":
		return "the queue has no dead-letter topic, so jobs that are rejected or fail their last " +
			"delivery are discarded"
	case topic != policy.DeadLetterTopic && c.MayHaveDeadLetters(ctx, o.spec.Name, topic):
		return fmt.Sprintf("%s already has records; `odradek queues redrive %s` would also republish "+
			"earlier dead letters of a queue of this name", topic, o.spec.Name)
	}
	return ""
}
