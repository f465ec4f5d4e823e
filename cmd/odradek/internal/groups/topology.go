package groups

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

// printTopologies prints one row for each node of the groups' topologies.
func (o *describeOptions) printTopologies(
	ctx context.Context, client *kgo.Client, groups []*admin.Group,
) (failed error) {
	rows := &cli.Table{Empty: "no topology nodes",
		Columns: []string{"group", "subtopology", "node", "type", "topics", "stores", "successors"}}
	for _, g := range groups {
		d, err := admin.DescribeTopology(ctx, client, g)
		if err != nil {
			failed = errors.Join(failed, clierr.Wrap("describe the topology of group "+g.Name, err))
			continue
		}
		for _, s := range d.Subtopologies {
			addNodes(rows, g.Name, s.SubtopologyID, s.Nodes...)
		}
		for _, s := range d.GlobalStores {
			addNodes(rows, g.Name, "global", s.Source, s.Processor)
		}
	}
	if len(rows.Rows) == 0 && failed != nil {
		return failed
	}
	return errors.Join(o.Console.Print(rows, *o.asJSON), failed)
}

func addNodes(rows *cli.Table, group, subtopology string,
	nodes ...kmsg.TopologyDescriptionNode) {
	types := map[int8]string{1: "source", 2: "processor", 3: "sink"}
	for _, n := range nodes {
		topics := append([]string{}, n.SourceTopics...) // never null in JSON
		if n.SinkTopic != nil {
			topics = append(topics, *n.SinkTopic)
		}
		rows.Add(group, subtopology, n.Name, orNil(types[n.NodeType]), topics,
			append([]string{}, n.Stores...), append([]string{}, n.Successors...))
	}
}
