package invariants

import (
	"odradek/core/kafka"
	"odradek/sim/server"
)

// Exempt ends the checks of a partition's replicas, because a script has corrupted one. It does
// nothing on a nil Checker.
func (c *Checker) Exempt(id kafka.TopicPartition) {
	if c != nil {
		c.committedOf(id).exempt = true
	}
}

// ExemptTopic sets Config.ExemptTopic from now on. It does nothing on a nil Checker.
func (c *Checker) ExemptTopic(name string) {
	if c == nil {
		return
	}
	c.config.ExemptTopic = name
	for _, r := range c.replicas {
		if r.Topic == name {
			r.known.exempt = true
		}
	}
}

// DiskWiped records that a node of an unscripted cluster is down, and has lost its disk. The
// partitions that have no other candidate for leader are then exempt. It does nothing on a nil
// Checker.
func (c *Checker) DiskWiped(n *server.Node) {
	if c == nil {
		return
	}
	c.noteExits()
	c.DiskLost(n)
	c.wiped = true
	c.processes[n.ID] = process{powerLosses: n.Disk().PowerLosses(), lostCache: true}
	c.exemptLostCaches(c.newest)
}

// Stop ends the periodic checks, because a script has destroyed durable state on which all rules
// rely. The Checker must not be used afterwards. It does nothing on a nil Checker.
func (c *Checker) Stop() {
	if c != nil {
		c.stopped = true
	}
}
