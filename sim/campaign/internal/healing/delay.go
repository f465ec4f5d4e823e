package healing

import (
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/placement"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/internal/disturbance"
)

// presence records when the metadata last showed each broker and directory as available.
type presence struct {
	seen map[ledger.Place]kafka.Instant
	// returnedAt has when each broker last became active.
	returnedAt map[kafka.BrokerID]kafka.Instant
	// changedAt is when a broker last became active or inactive.
	changedAt kafka.Instant
}

func newPresence() presence {
	return presence{seen: map[ledger.Place]kafka.Instant{},
		returnedAt: map[kafka.BrokerID]kafka.Instant{}}
}

func (p *presence) update(d harness.Decision) {
	for b := range d.After.Brokers() {
		wasActive := isActive(d.Before, b.ID)
		if wasActive != b.Active() {
			p.changedAt = d.At
		}
		if !wasActive {
			p.returnedAt[b.ID] = d.At
			continue
		}
		p.seen[ledger.Place{Broker: b.ID}] = d.At
		for _, dir := range d.Before.Broker(b.ID).LogDirs {
			p.seen[ledger.Place{Broker: b.ID, Dir: dir}] = d.At
		}
	}
}

// lastSeen returns when the place of a replica was last available.
func (p *presence) lastSeen(of partition, id kafka.BrokerID) kafka.Instant {
	return p.seen[ledger.Place{Broker: id, Dir: of.Directory(id)}]
}

// checkDelay checks that a move does not start too early.
func (c change) checkDelay(m ledger.Move) {
	absent := c.At.Since(c.presence.lastSeen(c.was, m.Source))
	settled := c.At.Since(c.presence.changedAt)
	switch {
	case isMassFailure(c.Before):
		c.fail(delayRule, "%v moves for %s during a mass failure", c.was, m.Reason)
	case m.Reason == placement.ForReplication:
		if absent < c.settings.Delay && !c.mayBeStalled(m.Source, c.At.Plus(-c.settings.Delay)) {
			c.fail(delayRule, "the replica of %v on broker %d is replaced after an absence of %v",
				c.was, m.Source, absent)
		}
	case m.Reason == placement.ForDisk:
	case settled < c.settings.Delay:
		c.fail(delayRule, "%v moves for %s only %v after a broker stopped or started", c.was, m.Reason,
			settled)
	case c.rolling && (m.Reason == placement.ForRacks || !c.resizedWhileRolling()):
		c.fail(delayRule, "%v moves for %s because of a rolling restart", c.was, m.Reason)
	}
}

// resizedWhileRolling reports whether sizes have changed since the rolling restart began.
// Retention and compaction continue during it, and can give balancing a cause.
func (c *checker) resizedWhileRolling() bool {
	for replica, size := range c.replicaSizes() {
		if before, ok := c.sizesAtRoll[replica]; ok && before != size {
			c.resizedSinceRoll = true
		}
	}
	return c.resizedSinceRoll
}

type replicaID struct {
	partition kafka.TopicPartition
	broker    kafka.BrokerID
}

// replicaSizes returns the sizes of the ISR members that are running.
func (c *checker) replicaSizes() map[replicaID]int64 {
	sizes := map[replicaID]int64{}
	for p := range partitions(c.log.Image) {
		for _, id := range p.ISR {
			if size, ok := c.sizeOn(id, p); ok {
				sizes[replicaID{p.id, id}] = size
			}
		}
	}
	return sizes
}

// mayBeStalled reports whether a broker's directory may have been stalled at an instant, which
// the metadata does not show. A directory counts as stalled until it has been healthy for a while.
func (c *checker) mayBeStalled(id kafka.BrokerID, at kafka.Instant) bool {
	timeout := c.run.Shape.StallTimeout()
	stalls := c.run.World.Trace().Disturbances.During(at.Plus(-10*timeout), at,
		disturbance.DiskSlow|disturbance.Paused, disturbance.Node(c.run.Cluster.Node(id).Index()))
	return stalls.Duration() >= timeout/3
}
