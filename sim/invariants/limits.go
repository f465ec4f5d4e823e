package invariants

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// An unscripted cluster may run for hours, with thousands of partitions. These limits apply only
// there.
const (
	// replicasPerInterval is the number of replicas that lengthens the interval between periodic
	// checks by checkInterval. Their cost per second is then independent of the cluster's size.
	replicasPerInterval = 8
	// epochsMax limits the leader epochs that are kept for each partition.
	epochsMax = 32
	// imagesMax limits the summaries of metadata images.
	imagesMax = 4096
)

// pollInterval returns the time between two periodic checks.
func (c *Checker) pollInterval() time.Duration {
	if !c.config.Unscripted {
		return checkInterval
	}
	return checkInterval * time.Duration(1+len(c.replicas)/replicasPerInterval)
}

// admitsTruncationCheck allows one check per promptInterval, since a failover can truncate every
// partition.
func (c *Checker) admitsTruncationCheck() bool {
	now := c.config.World.Now()
	if c.config.Unscripted && now < c.nextTruncationCheck {
		return false
	}
	c.nextTruncationCheck = now.Plus(promptInterval)
	return true
}

// trim drops the oldest epochs. The rules skip records whose epoch is unknown.
func (c *committed) trim() {
	if extra := len(c.epochs) - epochsMax; extra > 0 {
		c.epochs = slices.Delete(c.epochs, 0, extra)
	}
	for len(c.terms) > epochsMax {
		c.termsFrom = max(c.termsFrom, c.terms[0].epoch+1)
		c.terms = slices.Delete(c.terms, 0, 1)
	}
}

// dropHistory drops the topics that were deleted between two images, and excess image summaries.
func (c *Checker) dropHistory(before, now *image.Image) {
	for topic := range before.Topics() {
		if now.TopicByID(topic.ID) != nil {
			continue
		}
		for i := range topic.Partitions() {
			id := partitionID(topic, i)
			c.committedOf(id).exempt = true // a node with older metadata still has its replica
			delete(c.committed, id)
		}
	}
	if len(c.images) > imagesMax {
		clear(c.images)
	}
}

// isDropped reports whether dropHistory applies to a partition that a node still hosts.
func (c *Checker) isDropped(id kafka.TopicPartition) bool {
	return c.config.Unscripted && c.newest.Partition(id) == nil
}
