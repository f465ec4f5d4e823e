package config

// WithQuorum returns a copy of the settings that enables the quorum on a node that is the only
// entry of controller.quorum.voters, so that other brokers can connect to it. Such a node is
// otherwise standalone. An error names the cluster settings that are missing.
func (s *Static) WithQuorum() (*Static, Node, error) {
	next := *s
	next.quorum = true
	node, err := StaticLayers(&next).Node()
	return &next, node, err
}
