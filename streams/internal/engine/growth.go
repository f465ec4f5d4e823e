package engine

import (
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/graph"
)

// transaction.listingPause is a multiple of the time that listing all topics takes, up to a limit.
const listingPauseFactor, listingPauseMax = 10, time.Second

// checkGrowth runs before each commit. It fails if partitions were added to an input in a way that
// makes the tasks' results wrong, which the periodic check would let commit for seconds:
//
//   - The input's producers decide where a store's keys are, and move keys at once.
//   - The input feeds an ordered topic, so the tasks may have overtaken records that they do not
//     know of. Without a transaction that cannot be undone, so the commit continues.
//
// Without a response, nothing is committed. It asks one broker, and so misses partitions that were
// added while that broker is cut off from the controller.
func (e *Engine) checkGrowth(tasks []*assigned) error {
	keyed, ordered := e.inputsToCheck(tasks)
	if len(keyed) == 0 && len(ordered) == 0 {
		return nil
	}
	topics, err := e.describeInputs(keyed, ordered)
	if err != nil {
		return fmt.Errorf("check the partition counts before a commit: %w", err)
	}
	for _, t := range topics {
		if t.Partitions <= e.layout.Partitions[t.Name] || e.config.Graph.Reader(t.Name) == nil {
			continue
		}
		err := e.awaitManifest()
		if !e.config.AtLeastOnce || slices.Contains(keyed, t.Name) {
			return err
		}
	}
	return nil
}

// inputsToCheck returns the inputs of both kinds. They may repeat.
func (e *Engine) inputsToCheck(tasks []*assigned) (keyed []string, ordered []*graph.Topic) {
	g := e.config.Graph
	for _, sub := range g.Subtopologies {
		if !slices.ContainsFunc(tasks, func(t *assigned) bool { return t.sub == sub }) {
			continue
		}
		for _, store := range sub.Stores {
			state, _ := e.deployment.manifest.Topology.State(store.Changelog)
			keyed = append(keyed, state.Direct...)
		}
		for _, t := range slices.Concat(sub.Sources, g.Upstream(sub)) {
			if e.group.ordered && g.NeedsWatermark(t) {
				ordered = append(ordered, t)
			}
		}
	}
	keyed = slices.DeleteFunc(keyed, func(name string) bool { return e.layout.Partitions[name] == 0 })
	return keyed, ordered
}

// describeInputs lists all topics if there is a pattern. It also works after a stop, since the last
// commit depends on it.
func (e *Engine) describeInputs(
	keyed []string, ordered []*graph.Topic,
) (topics []gateway.Topic, err error) {
	names := slices.Clone(keyed)
	for _, t := range ordered {
		names = append(names, t.Name)
	}
	slices.Sort(names)
	err = e.gateway.IgnoreStop(func(g gateway.Gateway) (err error) {
		if !slices.ContainsFunc(ordered, (*graph.Topic).IsPattern) {
			topics, err = g.DescribeTopics(slices.Compact(names))
			return err
		}
		start := g.Now()
		topics, err = g.ListTopics()
		e.txn.listingPause = min(listingPauseFactor*g.Now().Sub(start), listingPauseMax)
		return err
	})
	return topics, err
}
