package session

import (
	"odradek/core/env"
	"odradek/core/metadata/config"
)

// OverrideConnectionLimits applies the per-listener and per-host limits. Listeners that only nodes
// use are exempt from max.connections, so that clients cannot lock out replication and the quorum
// (KIP-402). Shard 0 applies the limits for all shards.
func (s *Server) OverrideConnectionLimits(layers config.Layers) {
	if s.Index() != 0 {
		return
	}
	overrides := env.ConnectionOverrides{ListenerMax: map[string]int{}}
	var err error
	if overrides.HostMax, err = layers.HostLimits(); err != nil { //sim:unreached only Kafka sets it
		s.World.Log.Warn("ignoring "+config.MaxConnectionsOverrides, "error", err)
	}
	for _, l := range s.Node.AllListeners() {
		if limit, set := layers.Integer(config.ListenerSetting(l.Name, config.MaxConnections)); set {
			overrides.ListenerMax[l.Name] = int(limit)
		}
	}
	if c := s.Node.Cluster; c != nil {
		overrides.Exempt = []string{c.Controllers.Name}
		if len(s.Node.Listeners) > 1 {
			overrides.Exempt = append(overrides.Exempt, c.Brokers)
		}
	}
	s.World.Network.OverrideConnectionLimits(overrides)
}

// LimitConnections applies the node's connection limits, at startup and after a config change. Only
// shard 0 acts.
func (s *Server) LimitConnections() {
	if s.Index() == 0 {
		s.World.Network.LimitConnections(env.ConnectionLimits{
			Max: s.Node.MaxConnections, PerHostMax: s.Node.MaxConnectionsPerIP})
	}
}
