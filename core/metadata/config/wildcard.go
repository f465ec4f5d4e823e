package config

import (
	"cmp"

	"odradek/core/kafka"
)

// WithMachineHost returns the settings with a source for the machine's own name or address. It is
// called, on any thread, only for wildcard listeners in a cluster whose host no setting gives.
func (s *Static) WithMachineHost(host func() string) *Static {
	with := *s
	with.machineHost = host
	return &with
}

// ownHost is this node's host in controller.quorum.voters, or else the configured host, or else the
// machine's. It is empty if none is known.
func (l Layers) ownHost(configured string) string {
	id, _, _ := l.BrokerValue(NodeID)
	for _, v := range l.Voters() {
		if v.ID == kafka.BrokerID(number(id)) && !isEverywhere(v.Host) {
			return v.Host
		}
	}
	if static, ok := l.Static.(*Static); ok && static.machineHost != nil && configured == "" {
		return static.machineHost()
	}
	return configured
}

// wildcardControllerHost is the advertised host of a controller listener that has none.
func (l Layers) wildcardControllerHost(clients []Listener) string {
	configured := ""
	if len(clients) > 0 {
		configured = clients[0].AdvertisedHost
	}
	return cmp.Or(l.ownHost(configured), "localhost")
}

// WildcardHost is the host that a member of a cluster registers for a Listener without an
// AdvertisedHost: that of its controller, or the machine's. It is empty if that is localhost. Then
// all nodes share a machine, and the address by which a client came is right for each of them.
func (l Layers) WildcardHost(c *Cluster) string {
	host := l.ownHost(c.Controllers.AdvertisedHost)
	if host == "localhost" || host == "127.0.0.1" || host == "::1" {
		return ""
	}
	return host
}
