package config

// WithQuorum returns a copy of the settings with the controller quorum enabled, so that other
// brokers can connect. It is for a node that is the only entry in controller.quorum.voters. Without
// this call, such a node runs standalone. The error names any missing cluster settings.
func (s *Static) WithQuorum() (*Static, Node, error) {
	next := *s
	next.quorum = true
	node, err := StaticLayers(&next).Node()
	return &next, node, err
}
