package engine

import (
	"fmt"
	"slices"

	"odradek/streams/internal/topics"
)

func (e *Engine) setUp() error {
	c := &e.config
	set, err := topics.Setup{Gateway: e.gateway, Graph: c.Graph, Logger: c.Logger,
		DeadLetterTopic: c.Policy.DeadLetterTopic, ReplicationFactor: c.ReplicationFactor}.Run()
	if err != nil {
		return err
	}
	set.Version.Current = true
	for _, sub := range c.Graph.Subtopologies {
		var names []string
		for _, t := range sub.Sources {
			names = append(names, t.Name)
		}
		for _, s := range sub.Stores {
			names = append(names, s.Changelog)
		}
		slices.Sort(names)
		set.Version.Subtopologies = append(set.Version.Subtopologies,
			topics.Subtopology{Resources: names, Hash: fmt.Sprint(names)})
	}
	if err := e.setLayout(set); err != nil {
		return err
	}
	e.upstream = make([]upstreamCheck, len(c.Graph.Subtopologies))
	e.maintenanceAt = e.gateway.Now().Add(c.MaintenanceInterval)
	return nil
}

// peers is what an assignment says about the versions of the group's members, including this one.
type peers struct {
	anyCurrent bool // at least one member runs the topology of the manifest's latest revision
	allCurrent bool // every member does
}

// onAssigned is called after each assignment has been applied.
func (e *Engine) onAssigned(peers) {}

// deployment relates the engine to the manifest.
type deployment struct{}
