package broker

import (
	"odradek/core/env"
	"odradek/core/metadata/config"
)

// overrideConnectionLimits applies the limits of single listeners and hosts. Listeners that only
// nodes use are exempt from max.connections, so that clients cannot lock out replication and the
// quorum (KIP-402). One shard does it for all.
func (s *Shard) overrideConnectionLimits(layers config.Layers) {
	network, supported := s.world.Network.(env.ConnectionOverrider)
	if !supported || s.index() != 0 {
		return
	}
	overrides := env.ConnectionOverrides{ListenerMax: map[string]int{}}
	var err error
	if overrides.HostMax, err = layers.HostLimits(); err != nil { //sim:unreached Kafka stored it
		s.world.Log.Warn("ignoring "+config.MaxConnectionsOverrides, "error", err)
	}
	for _, l := range s.node.AllListeners() {
		if most, set := layers.Integer(config.ListenerSetting(l.Name, config.MaxConnections)); set {
			overrides.ListenerMax[l.Name] = int(most)
		}
	}
	if c := s.node.Cluster; c != nil {
		overrides.Exempt = []string{c.Controllers.Name}
		if len(s.node.Listeners) > 1 {
			overrides.Exempt = append(overrides.Exempt, c.Brokers)
		}
	}
	network.OverrideConnectionLimits(overrides)
}
