package driver

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// partitionsMax bounds a topic, since each partition costs a task.
const partitionsMax = 10_000

// UserTopics returns the partition counts of the topics that the graphs use, except for internal
// ones. A topic that given omits has defaultCount.
func UserTopics(given graph.Partitions, defaultCount int32, policy task.Policy,
	graphs ...*graph.Graph) (graph.Partitions, error) {
	counts := graph.Partitions{}
	for _, g := range graphs {
		for _, topic := range declaredTopics(g, policy) {
			counts[topic] = defaultCount
		}
	}
	for _, topic := range sortedKeys(given) {
		mayUse := func(g *graph.Graph) bool { return MayUse(g, topic) }
		if counts[topic] == 0 && !slices.ContainsFunc(graphs, mayUse) {
			return nil, fmt.Errorf("topic %q has a partition count, but is no input or output", topic)
		}
		if err := checkCount(topic, given[topic]); err != nil {
			return nil, err
		}
		counts[topic] = given[topic]
	}
	return counts, nil
}

// MayUse reports whether a pattern of g matches a topic, or a sink of g may choose it.
func MayUse(g *graph.Graph, topic string) bool {
	matches := func(t *graph.Topic) bool { return t.IsPattern() && t.Matches(topic) }
	return slices.ContainsFunc(g.Topics, matches) ||
		task.HasRoutes(g) && !manifest.IsInternal(g.Application, topic)
}

// Reads reports whether g reads a topic as a stream, a table or a global table.
func Reads(g *graph.Graph, topic string) bool {
	loads := func(s *graph.Store) bool { return s.Changelog == topic }
	return g.Reader(topic) != nil || slices.ContainsFunc(g.Globals, loads)
}

// declaredTopics returns the user's topics that g and the policy name.
func declaredTopics(g *graph.Graph, policy task.Policy) []string {
	d := g.Describe()
	names := slices.Concat(d.Inputs, d.Globals, d.Outputs)
	if policy.DeadLetterTopic != "" {
		names = append(names, policy.DeadLetterTopic)
	}
	return names
}

func checkCount(topic string, count int32) error {
	if count < 1 || count > partitionsMax {
		return fmt.Errorf("topic %q has %d partitions; set 1 to %d", topic, count, partitionsMax)
	}
	return nil
}

// catalog is the metadata of the driver's cluster.
type catalog struct {
	counts   graph.Partitions
	ids      map[string]manifest.ID
	created  uint64 // the number of topics that were ever created
	manifest *manifest.Manifest
}

func (c catalog) clone() catalog {
	c.counts, c.ids = maps.Clone(c.counts), maps.Clone(c.ids)
	return c
}

// create creates a topic unless it exists.
func (c *catalog) create(topic string, partitions int32) {
	if c.counts[topic] == 0 {
		var id manifest.ID
		c.created++
		binary.BigEndian.PutUint64(id[8:], c.created)
		c.counts[topic], c.ids[topic] = partitions, id
	}
}

// CreateTopic creates a topic that no topology has used yet.
func (d *Driver) CreateTopic(topic string, partitions int32) error {
	if err := checkCount(topic, partitions); err != nil {
		return err
	} else if d.counts[topic] > 0 {
		return fmt.Errorf("topic %q already exists", topic)
	}
	d.create(topic, partitions)
	d.extra = append(d.extra, topic)
	if d.config.Graph.Reader(topic) != nil {
		return d.Restart()
	}
	return nil
}

// IsInput reports whether the graph reads a topic, or CreateTopic has created it for a later one.
func (d *Driver) IsInput(topic string) bool {
	return Reads(d.config.Graph, topic) || slices.Contains(d.extra, topic)
}

// Topic describes a topic. One that is created by its first record has one partition and no ID
// until then. Any other missing topic has no partitions.
func (d *Driver) Topic(name string) gateway.Topic {
	t := gateway.Topic{Name: name, ID: d.ids[name], Partitions: d.counts[name]}
	if t.Partitions == 0 && MayUse(d.config.Graph, name) {
		t.Partitions = 1
	}
	return t
}

func sortedKeys(counts graph.Partitions) []string {
	//tidy:allow map-keys the keys are sorted
	return slices.Sorted(maps.Keys(counts))
}
