package netio

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"
)

// machineLookupTimeout bounds each of the two steps in which MachineHost uses the name service.
const machineLookupTimeout = 3 * time.Second

// MachineHost returns the host name or address by which other machines most likely reach this
// machine. It blocks, and is meant for startup.
//
// Like Apache Kafka, it returns the canonical host name if that name resolves to a local interface.
// If needsName is set, as certificates require, it always returns the name. Otherwise it falls back
// to the local address on the route to one of the peers (host:port), and then to the address of the
// first interface.
func MachineHost(ctx context.Context, peers []string, needsName bool) string {
	name, resolved := machineName(ctx)
	if needsName {
		return name
	}
	return chooseHost(name, resolved, interfaceAddresses(), routeSources(ctx, peers))
}

// chooseHost implements the selection for MachineHost. resolved holds the addresses of name, own
// the local addresses that other machines can reach, and routed the local addresses on the routes
// to the peers.
func chooseHost(name string, resolved, own, routed []netip.Addr) string {
	isOwn := func(ip netip.Addr) bool { return slices.Contains(own, ip.Unmap()) }
	if slices.ContainsFunc(resolved, isOwn) {
		return name
	}
	for _, ip := range slices.Concat(routed, own) {
		if isOwn(ip) {
			return ip.Unmap().String()
		}
	}
	return "localhost"
}

// machineName returns the canonical host name and its addresses, if it has any.
func machineName(ctx context.Context) (name string, resolved []netip.Addr) {
	ctx, cancel := context.WithTimeout(ctx, machineLookupTimeout)
	defer cancel()
	name, err := os.Hostname()
	if err != nil {
		return "localhost", nil
	}
	if resolved, err = systemLookup(ctx, name); err != nil {
		return name, nil
	}
	full, err := net.DefaultResolver.LookupCNAME(ctx, name)
	if err == nil && strings.HasPrefix(full, name+".") {
		name = strings.TrimSuffix(full, ".")
	}
	return name, resolved
}

// interfaceAddresses lists the routable addresses of the running interfaces, IPv4 first.
func interfaceAddresses() (own []netip.Addr) {
	links, _ := net.Interfaces() // empty after an error
	for _, link := range links {
		addresses, _ := link.Addrs() // empty after an error
		for _, a := range addresses {
			prefix, err := netip.ParsePrefix(a.String())
			if err == nil && link.Flags&net.FlagRunning != 0 && prefix.Addr().IsGlobalUnicast() {
				own = append(own, prefix.Addr())
			}
		}
	}
	slices.SortStableFunc(own, func(a, b netip.Addr) int { return a.BitLen() - b.BitLen() })
	return own
}

// routeSources returns the local addresses on the routes to peers. It finds each by connecting a
// UDP socket, which selects a route without sending a packet.
func routeSources(ctx context.Context, peers []string) (sources []netip.Addr) {
	ctx, cancel := context.WithTimeout(ctx, machineLookupTimeout)
	defer cancel()
	for _, peer := range peers {
		if c, err := new(net.Dialer).DialContext(ctx, "udp", peer); err == nil {
			sources = append(sources, c.LocalAddr().(*net.UDPAddr).AddrPort().Addr())
			_ = c.Close() // nothing was sent, so no data is lost
		}
	}
	return sources
}
