package storage

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
	"odradek/netio/wait"
)

// pollInterval is the pause between two progress checks.
const pollInterval = 250 * time.Millisecond

const moveHelp = `Move replicas between the log directories of one broker while they are in use.
Select them by topic, by partition, with --from, or with a combination. Without --to, each replica
goes to the uncordoned directory with the most free space.

The command prints the moves and waits for them. They continue if it is interrupted. To limit their
rate, set replica.alter.log.dirs.io.max.bytes.per.second on the broker. It must exceed the rate at
which the moving partitions are written. Name a directory as "odradek log-dirs" prints it: a
relative entry of log.dirs stays relative.

If the broker restarts, the copy starts again. Repeat the command after a power loss, and after any
restart if the topic's name has more than 220 characters.

Piped output is tab-separated: broker, topic, partition, bytes, from, to.`

// mover holds the options of `odradek log-dirs move`.
type mover struct {
	*connection.Connector
	moveRequest
	broker int32
	noWait bool
	asJSON *bool
}

func moveCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "move [TOPIC[:PARTITION,...]...] --broker ID [flags]",
		Short: "Move replicas to another log directory of their broker",
		Long:  moveHelp,
		Example: cli.Examples(
			"odradek log-dirs move orders:3 --broker 1 --to /disk2/odradek",
			"odradek log-dirs move --broker 1 --from /disk1/odradek   # empty a directory",
			"odradek log-dirs move --broker 1 --cancel",
		),
	}
	m, flags := &mover{Connector: k, asJSON: cli.JSONFlag(command)}, command.Flags()
	flags.Int32Var(&m.broker, "broker", 0, "`ID` of the broker (required)")
	flags.StringVar(&m.from, "from", "", "move only the replicas in this `DIRECTORY`")
	flags.StringVar(&m.to, "to", "", "the target `DIRECTORY`")
	flags.BoolVar(&m.cancel, "cancel", false, "cancel the moves of the selected replicas")
	guard := safety.New(command, k.Console)
	flags.BoolVar(&m.noWait, "no-wait", false, "return once the moves have started")
	safety.Once(command, "broker", "from")
	command.RunE = func(command *cobra.Command, args []string) (err error) {
		switch {
		case !flags.Changed("broker"):
			return cli.Usagef("specify the broker with --broker")
		case m.cancel && m.to != "":
			return cli.Usagef("--cancel and --to cannot be combined")
		case !m.cancel && m.from == "" && (len(args) == 0 || m.to == ""):
			return cli.Usagef("specify --from, or a topic and --to")
		}
		if m.topics, err = selection.ParseTopicFlags(args); err != nil {
			return err
		}
		return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
			connection.Change, error) {
			adm := kadm.NewClient(client)
			dirs, err := m.describe(ctx, adm)
			if err != nil {
				return connection.Change{}, err
			}
			moves, err := m.plan(dirs)
			c := m.review(moves)
			if len(moves) > 0 {
				c.Apply = func(ctx context.Context) error {
					if err := m.start(ctx, adm, moves); err != nil || m.noWait {
						return err
					}
					return m.wait(command.Context(), adm, moves)
				}
			}
			return c, err
		})
	}
	return command
}

func (m *mover) describe(ctx context.Context, adm *kadm.Client) (kadm.DescribedLogDirs, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*m.Timeout)
	defer cancel()
	dirs, err := adm.DescribeBrokerLogDirs(ctx, m.broker, nil)
	if err != nil {
		return nil, clierr.Wrap(fmt.Sprint("describe the log directories of broker ", m.broker), err)
	}
	return dirs, nil
}

// review describes the moves. The basis omits sizes and targets, which vary as records arrive.
func (m *mover) review(moves []move) (c connection.Change) {
	rows := &cli.Table{Columns: []string{"broker", "topic", "partition", "size", "from", "to"},
		Empty: "nothing to move"}
	sources := map[string]string{}
	for _, one := range moves {
		rows.Add(m.broker, one.Topic, one.Partition, units.ByteSize(one.Size), one.Dir, one.to)
		sources[fmt.Sprint(one.Topic, "-", one.Partition)] = one.Dir
	}
	effect := "move %s on broker %d, and then delete the old files"
	if m.cancel {
		effect = "stop moving %s on broker %d, and delete what has been copied"
	}
	c.Effects = []string{fmt.Sprintf(effect, units.Plural(int64(len(moves)), "replica"), m.broker)}
	c.Basis, c.Show = sources, func() error { return m.Console.Print(rows, *m.asJSON) }
	return c
}

func (m *mover) start(ctx context.Context, adm *kadm.Client, moves []move) error {
	var alter kadm.AlterReplicaLogDirsReq
	for _, one := range moves {
		alter.Add(one.to, kadm.TopicsSet{one.Topic: {one.Partition: {}}})
	}
	responses, err := adm.AlterBrokerReplicaLogDirs(ctx, m.broker, alter)
	if err != nil {
		return clierr.Wrap("move replicas", err)
	}
	for _, r := range responses.Sorted() {
		if r.Err != nil {
			return clierr.Wrap(fmt.Sprintf("move %s-%d to %s", r.Topic, r.Partition, r.Dir), r.Err)
		}
	}
	return nil
}

// wait reports progress until every move has ended.
func (m *mover) wait(ctx context.Context, adm *kadm.Client, moves []move) error {
	status := cli.NewStatus(m.Console)
	defer status.Clear()
	for {
		dirs, err := m.describe(ctx, adm)
		if err != nil {
			status.Clear()
			fmt.Fprintln(m.Console.Err, "the moves continue; rerun the command to wait for them")
			return err
		}
		p := progressOf(moves, dirs)
		if p.running == 0 && len(p.failed) > 0 {
			first := p.failed[0]
			return &cli.Error{Message: fmt.Sprintf("%d of %d replicas did not move, including %s-%d",
				len(p.failed), len(moves), first.Topic, first.Partition),
				Hint: fmt.Sprintf("the log of broker %d has the cause; fix it and rerun the command", m.broker)}
		}
		if p.running == 0 {
			status.Clear()
			outcome := "completed"
			if m.cancel {
				outcome = "cancelled"
			}
			fmt.Fprintln(m.Console.Err, outcome, units.Plural(int64(len(moves)), "move"))
			return nil
		}
		status.Set(fmt.Sprintf("%d of %d replicas have moved, %s to copy",
			len(moves)-p.running-len(p.failed), len(moves), units.ByteSize(p.bytesLeft)))
		wait.Sleep(ctx, pollInterval)
	}
}
