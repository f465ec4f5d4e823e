package crashimage

import "odradek/sim"

// ExpectNewestMetadata makes the checker expect a node's newest metadata at all earlier offsets.
func (c *Checker) ExpectNewestMetadata(machine *sim.Node) {
	n := c.nodes[machine]
	for offset := range n.history {
		n.history[offset] = n.metadata
	}
}
