package groups

import (
	"context"
	"fmt"
	"slices"

	"odradek/client/admin"
	"odradek/client/admin/lag"
	"odradek/client/gateway"
	"odradek/client/manifest"
)

// appPart is a topic or a pattern of an application.
type appPart struct {
	Role       string
	Name       string // in the application's code, for a store or a repartition topic
	Topic      string
	Partitions int32  // 0 for a pattern or a missing topic
	Lag        int64  // in offsets, or -1 if no task reads the topic
	Format     string // of a store or a repartition topic
	// Problem is a difference between the topic and the manifest.
	Problem string
}

// Parts describes the application's topics.
func (a *streamsApp) Parts(ctx context.Context) (parts []appPart, err error) {
	t := &a.Manifest.Topology
	add := func(role string, topics ...string) {
		for _, topic := range topics {
			parts = append(parts, appPart{Role: role, Topic: topic})
		}
	}
	add("input", t.Inputs...)
	add("pattern", t.Patterns...)
	add("match", a.matches()...)
	add("global table", t.Globals...)
	for _, s := range t.States {
		p := appPart{Role: "repartition", Name: s.Name, Topic: s.Topic, Format: s.Format.String()}
		if s.IsStore() {
			p.Role = "store"
		}
		parts = append(parts, p)
	}
	add("output", t.Outputs...)
	for _, topic := range a.unrecorded {
		if !a.foreign[topic] {
			add("unused", topic)
		}
	}
	for i := range parts {
		if err := a.inspect(&parts[i]); err != nil {
			return nil, err
		}
	}
	if err := a.measureLags(ctx, parts); err != nil {
		return nil, err
	}
	return parts, nil
}

// matches returns the topics that the application has read through its patterns.
func (a *streamsApp) matches() (topics []string) {
	for _, pattern := range a.Manifest.Topology.Patterns {
		match, err := manifest.CompilePattern(a.ID, pattern)
		for _, o := range a.offsets {
			if err == nil && match(o.Topic) {
				topics = append(topics, o.Topic)
			}
		}
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

func (a *streamsApp) inspect(p *appPart) (err error) {
	if p.Lag = -1; p.Role == "pattern" {
		return nil
	}
	t := a.topic(p.Topic)
	b, _ := a.Manifest.Binding(p.Topic)
	p.Partitions = t.Partitions
	bound := b.ID != manifest.ID{} && (p.Role == "input" || p.Name != "")
	switch {
	case t.Partitions == 0:
		p.Problem = "the topic does not exist"
	case bound && b.ID != t.ID:
		if p.Problem, err = a.explainNewID(b); err != nil {
			return err
		}
	case bound && p.Role != "store" && b.Partitions != t.Partitions:
		p.Problem = fmt.Sprintf("the topic had %d partitions", b.Partitions)
	}
	return nil
}

// measureLags measures all topics at once, since a pattern can match thousands.
func (a *streamsApp) measureLags(ctx context.Context, parts []appPart) error {
	var read []*appPart
	var positions []*admin.Group
	for i, p := range parts {
		if p.Role == "input" || p.Role == "match" || p.Role == "repartition" {
			read = append(read, &parts[i])
			positions = append(positions, a.positionsIn(&parts[i]))
		}
	}
	for i, g := range lag.Await(ctx, a.client, positions...).Groups {
		if err := g.Total().Err; err != nil {
			return err
		}
		read[i].Lag = totalLag(g)
	}
	return nil
}

// positionsIn returns the application's positions in the topic of a part.
func (a *streamsApp) positionsIn(p *appPart) *admin.Group {
	t := a.topic(p.Topic)
	g := &admin.Group{}
	for _, partition := range t.All() {
		position, known := a.Manifest.Start(partition, t.ID)
		if j, found := slices.BinarySearchFunc(a.offsets, partition, gateway.Offset.Compare); found {
			position = a.offsets[j].Offset
		} else if !known && p.Problem == "" {
			p.Problem = "committed offsets have expired or were deleted"
		}
		g.Partitions = append(g.Partitions,
			admin.GroupPartition{Topic: p.Topic, Partition: partition.Partition, Committed: position})
	}
	return g
}
