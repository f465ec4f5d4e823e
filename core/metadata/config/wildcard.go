package config

import (
	"cmp"

	"odradek/core/kafka"
)

// WithMachineHost returns a copy of the settings that calls host for the machine's name or address.
// host may be called on any thread, and only for wildcard listeners in a cluster whose host is not
// configured.
func (s *Static) WithMachineHost(host func() string) *Static {
	with := *s
	with.machineHost = host
	return &with
}

// ownHost returns this node's host in controller.quorum.voters, or else the configured host, or
// else the machine's. It returns "" if none is known.
func (l Layers) ownHost(configured string) string {
	id, _, _ := l.BrokerValue(NodeID)
	for _, v := range l.Voters() {
		if v.ID == kafka.BrokerID(number(id)) && !isWildcard(v.Host) {
			return v.Host
		}
	}
	if static, ok := l.Static.(*Static); ok && static.machineHost != nil && configured == "" {
		return static.machineHost()
	}
	return configured
}

// wildcardControllerHost returns the host to advertise for a wildcard controller listener.
func (l Layers) wildcardControllerHost(clients []Listener) string {
	configured := ""
	if len(clients) > 0 {
		configured = clients[0].AdvertisedHost
	}
	return cmp.Or(l.ownHost(configured), "localhost")
}

// WildcardHost returns the host that a cluster member registers for a Listener without an
// AdvertisedHost: its controller's host, or else the machine's. It returns "" for localhost. All
// nodes then share a machine, so the address that a client connected to works for each of them.
func (l Layers) WildcardHost(c *Cluster) string {
	host := l.ownHost(c.Controllers.AdvertisedHost)
	if host == "localhost" || host == "127.0.0.1" || host == "::1" {
		return ""
	}
	return host
}
