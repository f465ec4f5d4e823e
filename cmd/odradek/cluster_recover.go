package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/core/kafka"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

func clusterRecoverCommand(k *connection) *cobra.Command {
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
		Example: example(
			"odradek cluster recover 2 3                # what is lost",
			"odradek serve --lost-voters 2,3            # once, where a majority is gone",
			"odradek cluster recover 2 3 --execute",
		),
		Args: wants(1, clusterNodesMax, "the numbers of the nodes that are gone"),
	}
	asJSON := jsonFlag(command)
	execute := command.Flags().Bool("execute", false, "do it: elect leaders that lack records")
	command.RunE = func(command *cobra.Command, args []string) error {
		gone, err := nodeNumbers(args)
		if err != nil {
			return err
		}
		return k.admin(command, func(ctx context.Context, admin *kadm.Client) error {
			metadata, err := admin.Metadata(ctx)
			if err != nil {
				return fail("ask for the cluster", err)
			}
			l := lossOf(&metadata, gone)
			if err := k.console.print(l.table, *asJSON); err != nil {
				return err
			}
			fmt.Fprintf(k.console.err, "%s: %d lose nothing, %d their latest records, %d everything\n",
				plural(int64(l.kept+l.behind+l.gone), "partition"), l.kept, l.behind, l.gone)
			if !*execute {
				return nil
			}
			return electBehind(ctx, k.console, admin, l)
		})
	}
	return command
}

// nodeNumbers reads the numbers of nodes.
func nodeNumbers(args []string) (ids []kafka.BrokerID, err error) {
	for _, one := range args {
		id, err := nodeNumber(one)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// loss is what goes with some nodes.
type loss struct {
	table *table
	// kept, behind and gone count partitions: somebody else has everything, lacks the latest
	// records, or has nothing.
	kept, behind, gone int
	// elect are those that are behind.
	elect kadm.TopicsSet
}

func lossOf(metadata *kadm.Metadata, gone []kafka.BrokerID) *loss {
	l := &loss{table: &table{columns: []string{"partition", "left", "lost"}}, elect: kadm.TopicsSet{}}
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
			l.table.add(fmt.Sprintf("%s-%d", p.Topic, p.Partition), nodesText(left), what)
		}
	}
	return l
}

// electBehind gives partitions leaders that lack their latest records.
func electBehind(ctx context.Context, c *console, admin *kadm.Client, l *loss) error {
	if l.behind == 0 {
		return nil
	}
	results, err := admin.ElectLeaders(ctx, kadm.ElectLiveReplica, l.elect)
	if err != nil {
		return fail("elect leaders", err)
	}
	elected := 0
	for _, partitions := range results {
		for _, r := range partitions {
			if errors.Is(r.Err, kerr.ElectionNotNeeded) {
				continue // somebody in sync has come back
			}
			if r.Err != nil {
				return refused(fmt.Sprintf("elect a leader of %s-%d", r.Topic, r.Partition), r.Err,
					r.ErrMessage)
			}
			elected++
		}
	}
	fmt.Fprintf(c.err, "%s have a leader again\n", plural(int64(elected), "partition"))
	return nil
}
