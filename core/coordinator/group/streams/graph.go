package streams

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file validates and copies the processor graph that a Kafka Streams application sends as
// its topology description. Source: KIP-1331.

// processorGraph is an immutable topology description.
type processorGraph = kmsg.StreamsGroupDescribeResponseGroupTopologyDescription

// The node types.
const (
	sourceNode    = 1
	processorNode = 2
	sinkNode      = 3
)

// The approximate memory of a string and of a node or subtopology, apart from their contents.
const (
	textBytes   = 16
	structBytes = 112
)

type graphCopier struct {
	bytes   int
	problem string
}

// copyGraph returns a description without duplicate names in a list, fields that do not apply to a
// node's type, and unknown tags, which point into the request's buffer. bytes is its approximate
// size in memory. problem is an error message, or "" if the description is valid.
func copyGraph(sent *kmsg.TopologyDescription) (g *processorGraph, bytes int, problem string) {
	g, c := &processorGraph{}, &graphCopier{}
	for _, s := range sent.Subtopologies {
		c.bytes += structBytes + len(s.SubtopologyID)
		copied := kmsg.TopologyDescriptionSubtopology{SubtopologyID: s.SubtopologyID,
			Nodes: make([]kmsg.TopologyDescriptionNode, len(s.Nodes))}
		for i, n := range s.Nodes {
			copied.Nodes[i] = c.node(n)
		}
		g.Subtopologies = append(g.Subtopologies, copied)
	}
	for _, s := range sent.GlobalStores {
		g.GlobalStores = append(g.GlobalStores, kmsg.TopologyDescriptionGlobalStore{
			Source: c.node(s.Source), Processor: c.node(s.Processor)})
		if s.Source.NodeType != sourceNode || s.Processor.NodeType != processorNode {
			c.problem = cmp.Or(c.problem,
				"Global store must be composed of a source and a processor node.")
		}
	}
	return g, c.bytes, c.problem
}

func (c *graphCopier) node(sent kmsg.TopologyDescriptionNode) kmsg.TopologyDescriptionNode {
	c.bytes += structBytes + len(sent.Name)
	n := kmsg.TopologyDescriptionNode{Name: sent.Name, NodeType: sent.NodeType,
		Successors: c.names(sent.Successors)}
	switch sent.NodeType {
	case sourceNode:
		n.SourceTopics = c.names(sent.SourceTopics)
	case processorNode:
		n.Stores = c.names(sent.Stores)
	case sinkNode:
		if n.SinkTopic = sent.SinkTopic; n.SinkTopic != nil {
			c.bytes += textBytes + len(*n.SinkTopic)
		}
	default:
		c.problem = cmp.Or(c.problem, fmt.Sprint("Unknown topology node type: ", sent.NodeType))
	}
	return n
}

func (c *graphCopier) names(sent []string) (names []string) {
	seen := map[string]bool{}
	for _, name := range sent {
		if !seen[name] {
			seen[name], names = true, append(names, name)
			c.bytes += textBytes + len(name)
		}
	}
	return names
}
