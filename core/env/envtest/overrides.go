package envtest

import (
	"strings"

	"odradek/core/env"
)

// overriddenLimits tests exempting a listener from the node's connection limit, raising the limit
// of one host, and setting a per-listener limit.
func overriddenLimits(s *Scene) {
	network := s.World.Network
	options := ample()
	options.Listener = "A"
	p := s.connect(options)
	remote := string(p.accepted.Remote())
	hosts := map[string]int{remote[:strings.LastIndexByte(remote, ':')]: 3}
	network.LimitConnections(env.ConnectionLimits{Max: 1, PerHostMax: 1})
	for _, rejecting := range []env.ConnectionOverrides{
		{Exempt: []string{"A"}},
		{Exempt: []string{"B"}, HostMax: hosts},
		{Exempt: []string{"A"}, HostMax: hosts, ListenerMax: map[string]int{"A": 1}},
	} {
		network.OverrideConnectionLimits(rejecting)
		s.closedOrReset(p.client.awaitEnd(p.dial()))
	}
	network.OverrideConnectionLimits(env.ConnectionOverrides{Exempt: []string{"A"}, HostMax: hosts,
		ListenerMax: map[string]int{"A": 2, "B": 1}})
	for opened := 2; opened <= 3; opened++ { // twice, to check that closing frees a slot
		next := p.dial()
		p.server.awaitOpened(opened)
		s.closedOrReset(p.client.awaitEnd(p.dial()))
		next.Close()
		s.Must(p.server.awaitEnd(p.server.opened[opened-1]))
	}
	p.done()
}
