package network

import (
	"slices"

	"odradek/sim/internal/disturbance"
)

// ResetSilent resets the connections that are half-open or whose other end is gone, as TCP
// keepalive eventually does.
func (n *Network) ResetSilent() {
	for _, h := range n.hosts {
		for _, e := range slices.Clone(h.endpoints) {
			if e.state != ended && (e.out.silent || e.peer.state == ended) {
				h.disturb(e.peer.host, disturbance.Reset, 0)
				e.reset()
			}
		}
	}
}
