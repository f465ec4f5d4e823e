package config

// WithQuorum returns the settings with a quorum for a node that is the only entry of
// controller.quorum.voters, so that other brokers can connect to it. Without this such a node is
// standalone. An error says what the settings lack for a cluster.
func (s *Static) WithQuorum() (*Static, Node, error) {
	next := *s
	next.quorum = true
	node, err := StaticLayers(&next).Node()
	return &next, node, err
}
