package engine

import (
	"fmt"
	"hash/fnv"
	"slices"

	"odradek/internal/gateway"
	"odradek/streams/internal/assign"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/topics"
)

// TaskID identifies a task.
type TaskID struct {
	Subtopology int
	Partition   int32
}

// String returns Kafka Streams' notation, such as "1_3".
func (id TaskID) String() string { return fmt.Sprintf("%d_%d", id.Subtopology, id.Partition) }

// layout is a topology's tasks on one cluster. It is read-only.
type layout struct {
	*topics.Set
	graph   *graph.Graph
	ids     []TaskID // the group protocol identifies a task by its index here
	tasks   []assign.Task
	sources []string
	hashes  assign.Layout
}

// newLayout lists the tasks of g and computes the hashes. The hashes omit stateless steps and
// sinks, so that a rolling upgrade can change them.
func newLayout(g *graph.Graph, set *topics.Set, lagMax int64) *layout {
	l := &layout{Set: set, graph: g}
	topology, partitions := fnv.New64a(), fnv.New64a()
	for _, sub := range g.Subtopologies {
		var names []string
		for _, t := range sub.Sources {
			names = append(names, t.Name)
			l.sources = append(l.sources, set.Partitions.Names(t)...)
		}
		for _, s := range sub.Stores {
			names = append(names, s.Changelog)
		}
		slices.Sort(names)
		fmt.Fprintln(topology, names)
		fmt.Fprintln(partitions, set.Partitions.Tasks(sub))
		for p := range set.Partitions.Tasks(sub) {
			l.ids = append(l.ids, TaskID{sub.ID, p})
			l.tasks = append(l.tasks,
				assign.Task{Subtopology: sub.ID, Stateful: len(sub.Stores) > 0, LagMax: lagMax})
		}
	}
	l.hashes.Topology = fmt.Sprintf("%x", topology.Sum64())
	l.hashes.Partitions = fmt.Sprintf("%x", partitions.Sum64())
	return l
}

// inputs returns the sorted partitions that tasks read.
func (l *layout) inputs(indexes ...int) (inputs []gateway.TopicPartition) {
	for _, i := range indexes {
		id := l.ids[i]
		for _, t := range l.graph.Subtopologies[id.Subtopology].Sources {
			for _, name := range l.Partitions.Names(t) {
				if id.Partition < l.Partitions[name] {
					inputs = append(inputs, gateway.TopicPartition{Topic: name, Partition: id.Partition})
				}
			}
		}
	}
	slices.SortFunc(inputs, gateway.TopicPartition.Compare)
	return inputs
}

// setLayout puts a new set of topics into effect, and makes the engine rejoin its group.
func (e *Engine) setLayout(set *topics.Set) error {
	e.layout = newLayout(e.config.Graph, set, e.config.TakeoverLagMax)
	e.group.rejoin = true
	return nil
}
