package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/controller/balance"
	"odradek/core/kafka"
	"odradek/internal/units"
)

// clusterMove is a command that moves partitions between nodes.
type clusterMove struct {
	*connection.Connector
	// leaves is the node that is to have none, or NoBroker.
	leaves   kafka.BrokerID
	replicas int
	atOnce   int
	limit    units.ByteSize
	execute  bool
	asJSON   *bool
	// allowFewer permits a lower replication factor.
	allowFewer bool
	// limitGiven distinguishes --limit 0 from no flag.
	limitGiven bool
}

// movesInAPipe says what is printed.
const movesInAPipe = `In a pipe: tab-separated topic, partition, from, to (numbers of nodes with
commas, the first of which leads), bytes to copy.`

func clusterBalanceCommand(k *connection.Connector) *cobra.Command {
	o := &clusterMove{Connector: k, leaves: kafka.NoBroker}
	command := &cobra.Command{
		Use:   "balance [flags]",
		Short: "Give each node an equal part of the partitions",
		Long: `Move partitions, so that each node has as many as any other, and leads as many: after
one has joined. Replicas of a partition stay in different racks, as far as there are any. With
--replicas each partition gets at least so many, as those do not have which a single node made.

Without --execute nothing is moved: it shows what would be. Clients go on meanwhile.

` + movesInAPipe,
		Example: cmdline.Examples(
			"odradek cluster balance                          # a dry run",
			"odradek cluster balance --replicas 3 --execute   # after the third node has joined",
			"odradek cluster balance --execute --limit 50MiB",
		),
		Args: cmdline.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error { return o.run(command.Context()) },
	}
	command.Flags().IntVar(&o.replicas, "replicas", 0, "give each partition at least `N` replicas")
	o.register(command)
	return command
}

func clusterDrainCommand(k *connection.Connector) *cobra.Command {
	o := &clusterMove{Connector: k}
	command := &cobra.Command{
		Use:   "drain NODE [flags]",
		Short: "Move everything away from a node, before it is taken out",
		Long: `Move all partitions of a node to the others. Nothing else moves. New topics may still be
given to it, so stop it then, and take it out with odradek cluster remove.

The node may be dead: its partitions are replicated from their leaders. Those without a leader stay,
and the command fails after moving the rest. It refuses to lower a replication factor unless
--allow-fewer-replicas is given.

Without --execute nothing is moved: it shows what would be.

` + movesInAPipe,
		Example: cmdline.Examples(
			"odradek cluster drain 3             # a dry run",
			"odradek cluster drain 3 --execute",
		),
		Args: cmdline.Args(1, 1, "the number of the node"),
		RunE: func(command *cobra.Command, args []string) (err error) {
			if o.leaves, err = cmdline.ParseNodeID(args[0]); err != nil {
				return err
			}
			return o.run(command.Context())
		},
	}
	o.register(command)
	return command
}

func (o *clusterMove) register(command *cobra.Command) {
	flags := command.Flags()
	flags.BoolVar(&o.execute, "execute", false, "do it: move the partitions")
	flags.IntVar(&o.atOnce, "at-once", 10, "move `N` partitions at a time")
	flags.Var(&o.limit, "limit",
		"have each node copy so much a second at most, as 50MiB; 0 removes a limit")
	command.PreRun = func(*cobra.Command, []string) { o.limitGiven = flags.Changed("limit") }
	flags.BoolVar(&o.allowFewer, "allow-fewer-replicas", false,
		"lower the replication factor where too few brokers are available")
	o.asJSON = console.JSONFlag(command)
}

func (o *clusterMove) run(ctx context.Context) error {
	if o.atOnce < 1 || o.replicas < 0 {
		return clierr.Usagef("--at-once is 1 or more, and --replicas 0 or more")
	}
	client, err := o.NewClient(ctx, kgo.MetadataMinAge(console.ProgressInterval/2)) // else it tells of the past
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
	m := &movement{clusterMove: o, admin: adm, waiting: plan.moves, sizes: layout.sizes}
	m.inheritLimit(ctx, layout.metadata.Topics.Names(), plan.resumed > 0)
	if len(plan.moves) == 0 {
		if o.execute && m.inherited {
			if err := m.lift(ctx); err != nil {
				return err
			}
		}
		if len(plan.leaderless) == 0 {
			fmt.Fprintln(o.Console.Err, "there is nothing to move")
		}
		return plan.incomplete()
	}
	if err := o.show(plan.moves, layout.sizes); err != nil {
		return err
	}
	if err := o.checkReplication(&plan); err != nil {
		return err
	}
	if !o.execute {
		fmt.Fprintln(o.Console.Err, "nothing was moved: --execute does it")
		return plan.incomplete()
	}
	if err := m.run(ctx); err != nil {
		return err
	}
	return plan.incomplete()
}

// sizesOf is how large each replica is. The broker that leaves need not
// respond: it may be dead and not fenced yet.
func sizesOf(ctx context.Context, adm *kadm.Client, leaves kafka.BrokerID) (
	replicaSizes, error) {
	dirs, err := adm.DescribeAllLogDirs(ctx, nil)
	if failed, ok := errors.AsType[*kadm.ShardErrors](err); ok && len(failed.Errs) == 1 &&
		leaves != kafka.NoBroker && dirs[int32(leaves)] == nil {
		err = nil
	}
	if err != nil {
		return nil, clierr.Wrap("ask how large the partitions are", err)
	}
	sizes := replicaSizes{}
	dirs.Each(func(d kadm.DescribedLogDir) {
		d.Topics.Each(func(p kadm.DescribedLogDirPartition) {
			name := fmt.Sprint(p.Topic, "-", p.Partition)
			if sizes[name] == nil {
				sizes[name] = map[int32]int64{}
			}
			sizes[name][d.Broker] = p.Size
		})
	})
	return sizes, nil
}

func (o *clusterMove) show(moves []balance.Move, sizes replicaSizes) error {
	rows := &console.Table{Columns: []string{"topic", "partition", "from", "to", "copied"}}
	total := int64(0)
	for i := range moves {
		m := &moves[i]
		bytes := sizes.remaining(*m)
		total += bytes
		rows.Add(m.Topic, m.Number, nodesText(m.Replicas), nodesText(m.To), units.ByteSize(bytes))
	}
	if err := o.Console.Print(rows, *o.asJSON); err != nil {
		return err
	}
	fmt.Fprintf(o.Console.Err, "%s, %s to copy\n", units.Plural(int64(len(moves)), "partition"),
		units.ByteSize(total))
	return nil
}

// nodesText is the numbers of nodes, with commas.
func nodesText[ID ~int32](ids []ID) string {
	var texts []string
	for _, id := range ids {
		texts = append(texts, fmt.Sprint(id))
	}
	return strings.Join(texts, ",")
}

// movement carries out a plan, some partitions at a time.
type movement struct {
	*clusterMove
	admin          *kadm.Client
	waiting, moves []balance.Move
	done           int
	// topics are those that the partitions are of.
	topics []string
	// inherited is set if this run removes the limit of an earlier one.
	inherited          bool
	sizes              replicaSizes
	sizedAt, printedAt time.Time
}

func (m *movement) run(ctx context.Context) error {
	for _, one := range m.waiting {
		if !slices.Contains(m.topics, one.Topic) {
			m.topics = append(m.topics, one.Topic)
		}
	}
	if err := m.bound(ctx); err != nil {
		return err
	}
	progress := console.NewProgress(m.Console)
	defer progress.Clear()
	all := len(m.waiting)
	m.sizedAt, m.printedAt = m.Console.Now(), m.Console.Now()
	for m.done < all {
		if err := m.begin(ctx); err != nil {
			return m.interrupted(ctx, err)
		}
		topics, err := m.admin.Metadata(ctx)
		if err != nil {
			return m.interrupted(ctx, clierr.Wrap("ask how far the partitions are", err))
		}
		m.moves = slices.DeleteFunc(m.moves, func(one balance.Move) bool {
			p := topics.Topics[one.Topic].Partitions[one.Number]
			arrived := nodesText(one.To) == nodesText(p.Replicas) && len(p.ISR) == len(p.Replicas)
			if topics.Topics.Has(one.Topic) && !arrived {
				return false
			}
			m.done++
			return true
		})
		m.refreshSizes(ctx)
		m.report(progress, all)
		select {
		case <-ctx.Done():
		case <-time.After(console.ProgressInterval):
		}
	}
	progress.Clear()
	fmt.Fprintf(m.Console.Err, "%s moved\n", units.Plural(int64(all), "partition"))
	return m.lift(ctx)
}

// interrupted says what becomes of the partitions that are on their way.
func (m *movement) interrupted(ctx context.Context, err error) error {
	if len(m.moves) > 0 {
		fmt.Fprintf(m.Console.Err, "%s on their way go on, and the limit stays; run it again for the"+
			" rest\n", units.Plural(int64(len(m.moves)), "partition"))
	}
	if ctx.Err() != nil {
		return clierr.ErrInterrupted
	}
	return err
}

// begin sends the next partitions on their way.
func (m *movement) begin(ctx context.Context) error {
	next := m.waiting[:min(m.atOnce-len(m.moves), len(m.waiting))]
	if len(next) == 0 {
		return nil
	}
	var request kadm.AlterPartitionAssignmentsReq
	for _, one := range next {
		var to []int32
		for _, id := range one.To {
			to = append(to, int32(id))
		}
		request.Assign(one.Topic, one.Number, to)
	}
	answers, err := m.admin.AlterPartitionAssignments(ctx, request)
	if err != nil {
		return clierr.Wrap("move partitions", err)
	}
	for _, a := range answers.Sorted() {
		if a.Err != nil {
			return clierr.WrapResponse(fmt.Sprintf("move %s-%d", a.Topic, a.Partition), a.Err, a.ErrMessage)
		}
	}
	m.moves, m.waiting = append(m.moves, next...), m.waiting[len(next):]
	return nil
}
