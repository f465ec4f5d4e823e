package checks

import (
	"path"
	"slices"
	"time"

	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/internal/disturbance"
)

// closerPoll is the interval at which a shard looks for a file to close while a request waits for a
// descriptor.
const closerPoll = 10 * time.Millisecond

// watchCleaner records how long one of a node's shards lacks descriptors during a throttled
// compaction. The cleaner keeps its few output segments open while it pauses. A real shard may open
// many more segments than that, but a run may allow only one.
func (d *deadlines) watchCleaner(n *harness.Node, shard int, loop *task.Loop) {
	if s := d.run.Shape; s.SegmentsOpen == 0 || !s.IsShort(config.CleanerIOBytesPerSecond) {
		return
	}
	next := loop.Observe
	loop.Observe = func(t *task.Task) {
		next(t)
		if t.Name() == "close idle files" && hasCleanerOutput(n, shard) {
			d.cleanerPauses.Add(disturbance.Node(n.Index()), disturbance.Busy, closerPoll)
		}
	}
}

// hasCleanerOutput reports whether a compaction on a shard has begun to write.
func hasCleanerOutput(n *harness.Node, index int) bool {
	shard := n.Shard(index)
	if shard == nil {
		return false
	}
	isOutput := func(name string) bool { return path.Ext(name) == ".cleaned" }
	for _, r := range shard.Replicas() {
		if slices.ContainsFunc(n.DiskOf(r.Log.Dir()).Names(r.Log.Dir()), isOutput) {
			return true
		}
	}
	return false
}

// behindCleaner returns how long a request may have waited for the descriptors of a compaction.
func (d *deadlines) behindCleaner(took time.Duration) time.Duration {
	now := d.run.World.Now()
	var found disturbance.Entries
	for _, n := range d.run.Cluster.All {
		node := disturbance.Node(n.Index())
		found = append(found, d.cleanerPauses.During(now.Plus(-took), now, disturbance.Busy, node)...)
	}
	return found.Duration()
}
