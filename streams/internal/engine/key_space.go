package engine

import (
	"fmt"
	"slices"

	"odradek/internal/client/gateway"
)

// checkKeySpace runs before each commit. It fails if partitions were added to an input whose
// producers decide where a store's keys are. Such producers move keys at once, so the periodic
// check would let wrong results commit. Without a response, nothing is committed. The same goes for
// the inputs of a sole writer.
func (e *Engine) checkKeySpace(tasks []*assigned) error {
	var names []string
	for _, t := range tasks {
		names = append(names, e.soleWriterInputs(t)...)
		for _, store := range t.sub.Stores {
			state, _ := e.deployment.manifest.Topology.State(store.Changelog)
			names = append(names, state.Direct...)
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool { return e.layout.Partitions[name] == 0 })
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	var topics []gateway.Topic
	err := e.gateway.IgnoreStop(func(g gateway.Gateway) (err error) {
		topics, err = g.ConfirmTopics(slices.Compact(names))
		return err
	})
	if err != nil {
		return fmt.Errorf("check the partition counts before a commit: %w", err)
	}
	grown := func(t gateway.Topic) bool { return t.Partitions > e.layout.Partitions[t.Name] }
	if slices.ContainsFunc(topics, grown) {
		return e.awaitManifest()
	}
	return nil
}
