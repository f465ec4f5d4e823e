package config

import (
	"cmp"

	"odradek/core/kafka"
)

// WithMachineHost returns a copy of the settings that obtains the machine's name or address from
// the host function. The function may be called on any thread. It is called only when a cluster
// node has a wildcard listener and no configured host to advertise.
func (s *Static) WithMachineHost(host func() string) *Static {
	with := *s
	with.machineHost = host
	return &with
}

// ownHost returns this node's host in controller.quorum.voters, or else the configured argument, or
// else the machine's host name. It returns "" if none is known.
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

// WildcardHost returns the host that a cluster node registers for a Listener without an
// AdvertisedHost: the host of its controller listener, or else the machine's host name.
//
// If that host is localhost, it returns "". All nodes then run on one machine, so a client can
// reach each of them at the host that it first connected to.
func (l Layers) WildcardHost(c *Cluster) string {
	host := l.ownHost(c.Controllers.AdvertisedHost)
	if host == "localhost" || host == "127.0.0.1" || host == "::1" {
		return ""
	}
	return host
}
