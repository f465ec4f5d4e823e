package join

import (
	"context"
	"net"
	"slices"
	"time"

	"odradek/core/metadata/config"
)

// lookupTimeout limits a DNS lookup. It is long enough for the system's resolver to retry once.
const lookupTimeout = 6 * time.Second

// nodeAddress is an address that a node has registered.
type nodeAddress struct {
	id   int32
	host string
	port uint16
}

// lookupHost resolves a host name. It returns nil on failure, because a dead node's name may no
// longer resolve.
func lookupHost(ctx context.Context, host string) []net.IP {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	ips, _ := net.DefaultResolver.LookupIP(ctx, "ip", host)
	return ips
}

// registeredID returns the ID of the registered node that has one of this node's advertised
// addresses. It first looks for an identical host and port. It then also accepts a pair of hosts of
// which one is a name that resolves to the other, an IP address. Two different names never match,
// even if they resolve alike: behind a proxy that routes by SNI, all brokers share one IP address
// and port.
func registeredID(ctx context.Context, node *config.Node, registered []nodeAddress,
	lookup func(context.Context, string) []net.IP) (int32, bool) {
	resolves := func(name, address string) bool {
		ip := net.ParseIP(address)
		return ip != nil && name != "" && slices.ContainsFunc(lookup(ctx, name), ip.Equal)
	}
	for _, same := range []func(a, b string) bool{
		func(a, b string) bool { return a == b },
		func(a, b string) bool { return resolves(a, b) || resolves(b, a) },
	} {
		for _, r := range registered {
			if r.host != "" && !net.ParseIP(r.host).IsUnspecified() &&
				slices.ContainsFunc(node.AllListeners(), func(l config.Listener) bool {
					return l.AdvertisedPort == r.port && same(l.AdvertisedHost, r.host)
				}) {
				return r.id, true
			}
		}
	}
	return 0, false
}
