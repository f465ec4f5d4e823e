package connect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const (
	httpConnectTimeout = 10 * time.Second
	httpIdleTimeout    = 90 * time.Second
	maxHTTPHeaderBytes = 1 << 20
)

// Transport returns a new HTTP transport that connects only to allowed hosts, also after a
// redirect. It ignores HTTP_PROXY and HTTPS_PROXY. The caller may set its TLSClientConfig, and
// should close its idle connections when done.
func (a Access) Transport() *http.Transport {
	dialer := &net.Dialer{Timeout: httpConnectTimeout}
	return &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			host, port, err := net.SplitHostPort(address)
			if err == nil {
				err = a.checkHost(host, port)
			}
			if err != nil {
				return nil, err
			}
			return dialer.DialContext(ctx, network, address)
		},
		ForceAttemptHTTP2:      true,
		HTTP2:                  &http.HTTP2Config{SendPingTimeout: httpConnectTimeout},
		TLSHandshakeTimeout:    httpConnectTimeout,
		IdleConnTimeout:        httpIdleTimeout,
		MaxResponseHeaderBytes: maxHTTPHeaderBytes,
	}
}

// CheckURL returns an error if a Transport would reject u. It sends nothing.
func (a Access) CheckURL(u *url.URL) error {
	switch u.Scheme {
	case "http":
		return a.checkHost(u.Hostname(), cmp.Or(u.Port(), "80"))
	case "https":
		return a.checkHost(u.Hostname(), cmp.Or(u.Port(), "443"))
	}
	return errors.New("the URL must start with http:// or https://")
}

func (a Access) checkHost(host, port string) error {
	if a.unrestricted {
		return nil
	}
	for _, pattern := range a.hosts {
		if pattern.matches(canonicalHost(host), port) {
			return nil
		}
	}
	return fmt.Errorf("host %s is %w; add it to the worker with --allow-host",
		net.JoinHostPort(host, port), ErrNotAllowed)
}

// hostPattern is one allowed host. An empty port matches every port.
type hostPattern struct{ host, port string }

func parseHostPattern(text string) (hostPattern, error) {
	invalid := fmt.Errorf("allowed host %q is invalid; use HOST, HOST:PORT or *.DOMAIN", text)
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host = strings.Trim(text, "[]")
	} else if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return hostPattern{}, invalid
	}
	host = canonicalHost(host)
	_, notAddress := netip.ParseAddr(host)
	if notAddress != nil && host != "*" && !isHostName(strings.TrimPrefix(host, "*.")) {
		return hostPattern{}, invalid
	}
	return hostPattern{host, port}, nil
}

func (p hostPattern) matches(host, port string) bool {
	if p.port != "" && p.port != port {
		return false
	}
	if strings.HasPrefix(p.host, "*.") {
		// The zone of an IPv6 address, as in ::1%.example.com, is not a domain.
		return isHostName(host) && strings.HasSuffix(host, p.host[1:])
	}
	return p.host == "*" || p.host == host
}

func isHostName(host string) bool {
	return host != "" && strings.Trim(host, "abcdefghijklmnopqrstuvwxyz0123456789-_.") == ""
}

func canonicalHost(host string) string {
	if address, err := netip.ParseAddr(host); err == nil {
		return address.String()
	}
	return strings.TrimSuffix(strings.ToLower(host), ".")
}
