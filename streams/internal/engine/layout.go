package engine

import (
	"errors"
	"fmt"
	"slices"

	"odradek/client/gateway"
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
	ids     []TaskID // this member's group messages identify a task by its index here
	version *assign.Version
	loops   []string // see graph.Loops
}

// newLayout lists the tasks of g, and describes them for the group leader.
func newLayout(g *graph.Graph, set *topics.Set) *layout {
	l := &layout{Set: set, graph: g, loops: g.Loops(),
		version: &assign.Version{Revision: set.Version.Revision, Current: set.Version.Current}}
	for _, sub := range g.Subtopologies {
		identity := set.Version.Subtopologies[sub.ID]
		s := assign.Subtopology{
			Resources: identity.Resources, Hash: identity.Hash, Outdated: identity.Outdated,
			Stateful: len(sub.Stores) > 0, Tasks: set.Partitions.Tasks(sub)}
		for _, t := range sub.Sources {
			for _, name := range set.Partitions.Names(t) {
				s.Inputs = append(s.Inputs, assign.Input{Topic: name, Partitions: set.Partitions[name]})
			}
		}
		for p := range s.Tasks {
			l.ids = append(l.ids, TaskID{sub.ID, p})
		}
		l.version.Subtopologies = append(l.version.Subtopologies, s)
	}
	return l
}

// inputs returns the sorted partitions that a task reads.
func (l *layout) inputs(index int) []gateway.TopicPartition { return l.version.Inputs(index) }

// reindex translates task indexes of another layout, and omits the tasks that l lacks.
func (l *layout) reindex(from *layout, indexes []int) (translated []int) {
	for _, i := range indexes {
		if i >= 0 && i < len(from.ids) {
			if i = slices.Index(l.ids, from.ids[i]); i >= 0 {
				translated = append(translated, i)
			}
		}
	}
	return translated
}

func (l *layout) reindexOwners(from *layout, owners []assign.Owner) (translated []assign.Owner) {
	for _, o := range owners {
		o.Active = l.reindex(from, o.Active)
		translated = append(translated, o)
	}
	return translated
}

// setLayout puts a new set of topics into effect, and makes the engine rejoin its group. It may be
// called whenever no transaction is open. Only tasks whose topics have changed restart, and their
// stores stay open. It may close the producer. The set is in effect even after an error.
func (e *Engine) setLayout(set *topics.Set) (err error) {
	old, next := e.layout, newLayout(e.config.Graph, set)
	e.requestRejoin()
	if old == nil {
		e.layout = next
		return nil
	}
	outputsDiffer := func(sub *graph.Subtopology) bool { return e.outputsDiffer(sub, old, next) }
	var kept, removed, affected []*assigned
	for _, t := range e.tasks {
		index := slices.Index(next.ids, t.id)
		differs := outputsDiffer(t.sub) || writersDiffer(t.sub, old, next)
		if index < 0 || differs || !slices.Equal(old.inputs(t.index), next.inputs(index)) {
			affected = append(affected, t)
		}
	}
	rewired := slices.ContainsFunc(e.config.Graph.Subtopologies, outputsDiffer)
	if len(affected) > 0 || rewired {
		err = e.commit()
	}
	for _, t := range affected {
		e.suspend(t)
	}
	if rewired {
		e.txn.closeProducer() // it may have cached the topics' former IDs and partition counts
	}
	for _, t := range e.tasks {
		if t.index = slices.Index(next.ids, t.id); t.index < 0 {
			removed = append(removed, t)
		} else {
			kept = append(kept, t)
		}
	}
	e.layout, e.tasks, e.group.owners = next, kept, next.reindexOwners(old, e.group.owners)
	e.publish()
	return errors.Join(err, e.closeTasks(removed))
}

// outputsDiffer reports whether a topic that sub writes has another partition count or ID.
func (e *Engine) outputsDiffer(sub *graph.Subtopology, a, b *layout) bool {
	differs := func(name string) bool {
		return a.Partitions[name] != b.Partitions[name] || a.IDs[name] != b.IDs[name]
	}
	return differs(e.config.Policy.DeadLetterTopic) || slices.ContainsFunc(sub.Nodes,
		func(n *graph.Node) bool { return n.Writes != nil && differs(n.Writes.Name) })
}
