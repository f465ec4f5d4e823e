package checks

import (
	"odradek/core/task"
	"odradek/sim/internal/disturbance"
)

// wideFetches records the turns in which nodes have worked on a Fetch of many partitions. Such a
// Fetch holds its request memory meanwhile. That takes long only if the run has lowered the work in
// a time slice; see yielding, which bounds the time.
type wideFetches struct{ turns *disturbance.Ledger }

// watch records the turns of one of a node's shards.
func (w wideFetches) watch(node int, loop *task.Loop) {
	next := loop.Observe
	loop.Observe = func(t *task.Task) {
		next(t)
		if loop.SliceWork < task.SliceWork && t.Name() == "wide fetch" {
			w.turns.Add(disturbance.Node(node), disturbance.Busy, timePerTurn)
		}
	}
}

// during returns the parts of the waits for a node's request memory that those turns account for.
func (w wideFetches) during(waits disturbance.Entries, node int) (found disturbance.Entries) {
	for _, wait := range waits {
		turns := w.turns.During(wait.From, wait.To, disturbance.Busy, disturbance.Node(node))
		found = append(found, turns...)
	}
	return found
}
