package web

import (
	"errors"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// ParseNetwork parses an IP address or a network in CIDR notation.
func ParseNetwork(text string) (netip.Prefix, error) {
	text = strings.TrimSpace(text)
	if address, err := netip.ParseAddr(text); err == nil {
		return address.Unmap().Prefix(address.Unmap().BitLen())
	}
	network, err := netip.ParsePrefix(text)
	if err != nil {
		return network, errors.New("expected an IP address or network, such as 127.0.0.1 or 10.0.0.0/8")
	}
	return network, nil
}

// ClientIP returns the IP address in IP or IP:PORT, or the zero value.
func ClientIP(text string) netip.Addr {
	address, err := netip.ParseAddr(text)
	if err != nil {
		withPort, _ := netip.ParseAddrPort(text) // the zero value if invalid
		address = withPort.Addr()
	}
	return address.Unmap().WithZone("")
}

// client returns the nearest hop that is not a trusted proxy. Each proxy appends its peer to
// X-Forwarded-For, so the entries before that hop are the client's own claims.
func (s *Site) client(r *http.Request) string {
	client := r.RemoteAddr
	hops := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
	for _, hop := range slices.Backward(hops) {
		peer, reported := ClientIP(client), ClientIP(strings.TrimSpace(hop))
		trusted := slices.ContainsFunc(s.Trusted, func(p netip.Prefix) bool { return p.Contains(peer) })
		if !trusted || !reported.IsValid() {
			break
		}
		client = reported.String()
	}
	return client
}
