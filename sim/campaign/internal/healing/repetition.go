package healing

import (
	"fmt"
	"maps"
	"slices"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/placement"
)

// sampleSizes notes whether an idle cluster's sizes change. Besides retention and compaction, a
// move can do that: the new replica lacks the deleted records that older segments still contain.
func (c *checker) sampleSizes() {
	before := c.sizes
	c.sizes = map[kafka.TopicPartition]int64{}
	for replica, size := range c.replicaSizes() {
		c.sizes[replica.partition] = max(c.sizes[replica.partition], size)
	}
	if !maps.Equal(before, c.sizes) {
		c.resized = true
		c.resizedAt = c.run.World.Now()
	}
}

// checkRepetition checks that a partition does not return to an assignment that it has left. It may
// do so once if sizes have changed, since the first move then came from an outdated plan.
func (c change) checkRepetition(m ledger.Move) {
	if m.Reason == placement.ForReplication {
		return // the broker of a lost directory may receive the replica again
	}
	from := fmt.Sprint(c.was.origin())
	to := fmt.Sprint(c.now.goal())
	if from == to { // a move between directories
		from = fmt.Sprint(c.was.Directory(m.Target))
		to = fmt.Sprint(m.Dir)
	}
	left := c.left[c.now.id]
	at := slices.Index(left, to)
	if at >= 0 && (!c.resized || slices.Contains(left[:at], from)) {
		c.fail(settlesRule, "%v returns to %s for %s", c.was, to, m.Reason)
	}
	c.left[c.now.id] = append(left, from)
}
