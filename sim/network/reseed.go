package network

// Reseed makes all later latencies and other random choices depend on seed as well.
func (n *Network) Reseed(seed uint64) {
	n.noise = n.noise.ForkNumber("branch", seed)
	for _, h := range n.hosts {
		for _, l := range h.links {
			if l != nil {
				l.noise = l.noise.ForkNumber("branch", seed)
			}
		}
	}
}
