package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/kafka"
	"odradek/internal/units"
)

func clusterRecoverCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "recover NODE... [flags]",
		Short: "Show what is lost with nodes that are gone for good, and go on without them",
		Long: `Show which partitions lose something with nodes that are gone for good: those that no other
node has, and those of which the others lack the latest records. Without --execute nothing changes.

A cluster that has lost the majority of its voters cannot change its metadata. Restart each
surviving voter once with its usual settings and --lost-voters. They continue from the metadata
that they have, and the lost nodes can only return with empty log directories.
Then --execute has partitions led by nodes that lack their latest records, where nobody has them:
what these nodes don't have is lost from that moment on.

In a pipe: tab-separated partition, replicas that are left, what is lost (latest, all).`,
		Example: cmdline.Examples(
			"odradek cluster recover 2 3                # what is lost",
			"odradek serve --lost-voters 2,3            # once, where a majority is gone",
			"odradek cluster recover 2 3 --execute",
		),
		Args: cmdline.Args(1, NodesMax, "the numbers of the nodes that are gone"),
	}
	asJSON := console.JSONFlag(command)
	execute := command.Flags().Bool("execute", false, "do it: elect leaders that lack records")
	command.RunE = func(command *cobra.Command, args []string) error {
		gone, err := cmdline.ParseNodeIDs(args)
		if err != nil {
			return err
		}
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			metadata, err := adm.Metadata(ctx)
			if err != nil {
				return clierr.Wrap("ask for the cluster", err)
			}
			l := lossOf(&metadata, gone)
			if err := k.Console.Print(l.table, *asJSON); err != nil {
				return err
			}
			fmt.Fprintf(k.Console.Err, "%s: %d lose nothing, %d their latest records, %d everything\n",
				units.Plural(int64(l.kept+l.behind+l.gone), "partition"), l.kept, l.behind, l.gone)
			if !*execute {
				return nil
			}
			return electBehind(ctx, k.Console, adm, l)
		})
	}
	return command
}

// loss is what goes with some nodes.
type loss struct {
	table *console.Table
	// kept, behind and gone count partitions: somebody else has everything, lacks the latest
	// records, or has nothing.
	kept, behind, gone int
	// elect are those that are behind.
	elect kadm.TopicsSet
}

func lossOf(metadata *kadm.Metadata, gone []kafka.BrokerID) *loss {
	l := &loss{table: &console.Table{Columns: []string{"partition", "left", "lost"}}, elect: kadm.TopicsSet{}}
	others := func(ids []int32) []int32 {
		return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool {
			return slices.Contains(gone, kafka.BrokerID(id))
		})
	}
	for _, topic := range metadata.Topics.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			left, what := others(p.Replicas), "all"
			switch {
			case len(others(p.ISR)) > 0:
				l.kept++
				continue
			case len(left) > 0:
				l.behind++
				l.elect.Add(p.Topic, p.Partition)
				what = "latest"
			default:
				l.gone++
			}
			l.table.Add(fmt.Sprintf("%s-%d", p.Topic, p.Partition), nodesText(left), what)
		}
	}
	return l
}

// electBehind gives partitions leaders that lack their latest records.
func electBehind(ctx context.Context, c *console.Console, adm *kadm.Client, l *loss) error {
	if l.behind == 0 {
		return nil
	}
	results, err := adm.ElectLeaders(ctx, kadm.ElectLiveReplica, l.elect)
	if err != nil {
		return clierr.Wrap("elect leaders", err)
	}
	elected := 0
	for _, partitions := range results {
		for _, r := range partitions {
			if errors.Is(r.Err, kerr.ElectionNotNeeded) {
				continue // somebody in sync has come back
			}
			if r.Err != nil {
				return clierr.WrapResponse(fmt.Sprintf("elect a leader of %s-%d", r.Topic, r.Partition), r.Err,
					r.ErrMessage)
			}
			elected++
		}
	}
	fmt.Fprintf(c.Err, "%s have a leader again\n", units.Plural(int64(elected), "partition"))
	return nil
}
