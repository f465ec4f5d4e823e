package engine

import (
	"slices"

	"odradek/internal/client/gateway"
)

// checkKeySpace runs before each commit. It fails if partitions were added to an input whose
// producers decide where a store's keys are. Such producers move keys at once, so the periodic
// check would let wrong results commit. A failed request does not hold up the commit.
func (e *Engine) checkKeySpace(tasks []*assigned) error {
	var names []string
	for _, t := range tasks {
		for _, store := range t.sub.Stores {
			state, _ := e.deployment.manifest.Topology.State(store.Changelog)
			names = append(names, state.Direct...)
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return e.layout.Partitions[name] == 0 })
	start := e.gateway.Now()
	if slices.Sort(names); len(names) == 0 || start.Before(e.adminAt) {
		return nil
	}
	topics, err := e.gateway.DescribeTopics(slices.Compact(names))
	if err != nil {
		e.postponeAdmin(start)
	}
	grown := func(t gateway.Topic) bool { return t.Partitions > e.layout.Partitions[t.Name] }
	if slices.ContainsFunc(topics, grown) {
		return e.awaitManifest()
	}
	return nil
}
