package driver

import (
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// Restart commits, discards all tasks and stores, and rebuilds them from changelogs and offsets.
func (d *Driver) Restart() error { return d.Upgrade(d.config.Graph) }

// Upgrade is Restart with another graph, which then processes the records that it has yet to read.
// If the graph conflicts with the manifest or the topics, Upgrade only commits.
func (d *Driver) Upgrade(g *graph.Graph) error {
	if err := d.Commit(); err != nil {
		return err
	}
	g = g.Continuing(&d.manifest.Topology)
	next, _, err := d.plan(g)
	if err != nil {
		return err
	}
	for _, topic := range sortedKeys(d.counts) {
		if next.ids[topic] != d.ids[topic] {
			delete(d.logs, topic)
			for p := range d.counts[topic] {
				delete(d.partitions, gateway.TopicPartition{Topic: topic, Partition: p})
			}
		}
	}
	if next.manifest.Deployment != d.manifest.Deployment {
		d.sightings = manifest.Sightings{} // unlike those of the engine, they do not end with a store
	}
	d.catalog, d.config.Graph = next, g
	if err := d.start(); err != nil {
		return err
	}
	return d.drain()
}

// Exclusive reports whether all instances of a graph must stop before the next one can start, given
// the partition counts of the user's topics. It assumes that the first graph has stored nothing.
func Exclusive(first, next *graph.Graph, counts graph.Partitions) (exclusive bool, err error) {
	d := newDriver(Config{Graph: first}, counts)
	if d.catalog, _, err = d.plan(first); err == nil {
		_, exclusive, err = d.plan(next)
	}
	return exclusive, err
}

// plan returns the catalog after a deployment of g. It does not change the driver.
func (d *Driver) plan(g *graph.Graph) (c catalog, exclusive bool, err error) {
	if id := d.config.Graph.Application; g.Application != id {
		return c, false, fmt.Errorf("topology %q is another application than %q; keep the "+
			"application ID in an upgrade", g.Application, id)
	} else if err := g.CheckDeadLetterTopic(d.config.Policy.DeadLetterTopic); err != nil {
		return c, false, err
	}
	c = d.catalog.clone()
	for _, topic := range declaredTopics(g, d.config.Policy) {
		c.create(topic, 1)
	}
	for _, topic := range sortedKeys(c.counts) {
		if err := g.CheckPatterns(topic); err != nil {
			return c, false, err
		}
	}
	instance := manifest.Instance{Application: g.Application, Topology: g.Describe(),
		Declarations: g.Declarations, Deploys: true}
	for {
		needs, err := c.createInternal(g)
		if err != nil {
			return c, false, err
		}
		plan := manifest.Reconcile(c.manifest, instance, d.observe(&c, g, needs))
		if exclusive = exclusive || plan.Exclusive != ""; plan.Err != nil || !plan.Changed {
			return c, exclusive, plan.Err
		}
		c.manifest = plan.Next
		for _, b := range c.manifest.Discarded {
			if c.ids[b.Topic] == b.ID {
				delete(c.counts, b.Topic)
				delete(c.ids, b.Topic)
			}
		}
	}
}

// createInternal creates the missing internal topics of g, and returns what g requires of each.
func (c *catalog) createInternal(g *graph.Graph) (map[string]manifest.Need, error) {
	counts, err := g.Resolve(c.counts)
	if err != nil {
		return nil, err
	}
	needs := map[string]manifest.Need{}
	for _, t := range g.Topics {
		if t.Repartition {
			counts[t.Name] = max(counts[t.Name], 1) // a pattern that feeds it may match nothing yet
			needs[t.Name] = manifest.Need{Partitions: counts[t.Name], Keyed: counts[t.Name]}
			c.create(t.Name, counts[t.Name])
		}
	}
	for _, sub := range g.Subtopologies {
		for _, s := range sub.Stores {
			needs[s.Changelog] = manifest.Need{
				Partitions: max(counts.Tasks(sub), 1), Keyed: g.KeyPartitions(counts, s)}
			c.create(s.Changelog, needs[s.Changelog].Partitions)
		}
	}
	return needs, nil
}

// observe describes the topics of c. Those that the driver does not have yet are empty.
func (d *Driver) observe(
	c *catalog, g *graph.Graph, needs map[string]manifest.Need,
) manifest.Cluster {
	kept := func(topic string) bool { return c.ids[topic] == d.ids[topic] }
	cluster := manifest.Cluster{
		Topics: map[string]gateway.Topic{}, Matched: map[string][]string{}, Needs: needs,
		Committed: map[gateway.TopicPartition]bool{},
		// After a commit, no repartition topic has unprocessed records.
		HasData: func(topic string) bool {
			return kept(topic) && len(d.logs[topic]) > 0 && manifest.State{Topic: topic}.IsStore()
		},
		StartOffsets: func(source, topic string) []int64 {
			return d.startOffsets(topic, g.StartPosition(source))
		},
	}
	for _, topic := range sortedKeys(c.counts) {
		cluster.Topics[topic] = gateway.Topic{Name: topic, ID: c.ids[topic], Partitions: c.counts[topic]}
		for i := range c.counts[topic] {
			id := gateway.TopicPartition{Topic: topic, Partition: i}
			if p := d.partitions[id]; p != nil && p.committed != nil && kept(topic) {
				cluster.Committed[id] = true
			}
		}
	}
	for _, t := range g.Topics {
		if t.IsPattern() {
			cluster.Matched[t.Name] = c.counts.Names(t)
		}
	}
	return cluster
}

// startOffsets returns the offset of a start position in each partition of a topic.
func (d *Driver) startOffsets(topic string, position int64) []int64 {
	if position == graph.Earliest {
		return nil
	}
	offsets := make([]int64, d.counts[topic])
	for i := range offsets {
		offsets[i] = d.partition(gateway.TopicPartition{Topic: topic, Partition: int32(i)}).end
	}
	for _, e := range slices.Backward(d.logs[topic]) {
		if position != graph.Latest && e.Timestamp >= position {
			offsets[e.Partition] = e.Offset
		}
	}
	return offsets
}
