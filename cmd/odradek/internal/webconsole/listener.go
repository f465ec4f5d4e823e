package webconsole

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/internal/app/console/access"
	"odradek/netio/certs"
)

// brokerTimeout is the equivalent of --timeout for an embedded console.
const brokerTimeout = 10 * time.Second

// nodeListener is the listener through which an embedded console connects to the cluster.
type nodeListener struct {
	config.Listener
	// index is the position in config.Node.Listeners.
	index int
	// secured is set if the node has an authorizer, or any listener with TLS or SASL.
	secured bool
	tls     config.TLS
	// profile caches the certificates loaded from the files in tls.
	profile atomic.Pointer[certs.Profile]
}

// selectListener chooses a listener that gives visitors no more access than other clients have. If
// any listener requires authentication, only SASL listeners qualify. An unauthenticated listener on
// such a node is typically an internal one whose anonymous principal is a super user, so the
// console must not expose it.
func selectListener(node *config.Node, tlsOf func(string) config.TLS) (*nodeListener, error) {
	mutualTLS := func(l config.Listener) bool {
		return l.Protocol.TLS() && strings.EqualFold(tlsOf(l.Name).ClientAuth, "required")
	}
	authenticates := slices.ContainsFunc(node.Listeners, func(l config.Listener) bool {
		return l.Protocol.SASL() || mutualTLS(l)
	})
	secured := authenticates || node.Authorization != nil || len(node.TLSListeners()) > 0
	var best *nodeListener
	for i, l := range node.Listeners {
		if mutualTLS(l) || authenticates && !l.Protocol.SASL() {
			continue
		}
		if best == nil || rank(node, l, secured) > rank(node, best.Listener, secured) {
			best = &nodeListener{Listener: l, index: i, secured: secured, tls: tlsOf(l.Name)}
		}
	}
	switch {
	case len(node.Listeners) == 0:
		return nil, &clierr.Error{Message: "--console: a controller-only node has no client listener",
			Hint: "pass --console to a broker, or run `odradek console`"}
	case best == nil:
		return nil, &clierr.Error{
			Message: "--console: clients of this node need a certificate, and the console has none",
			Hint:    "add a SASL listener, or run `odradek console --tls-cert FILE`"}
	}
	return best, nil
}

// rank scores a listener for selectListener, which picks the highest score. On a secured node, the
// inter-broker listener scores lowest. On an unsecured node it scores highest, because the other
// nodes are certain to be reachable through it.
func rank(node *config.Node, l config.Listener, secured bool) (points int) {
	if interBroker := node.Cluster != nil && l.Name == node.Cluster.Brokers; interBroker != secured {
		points += 2
	}
	if l.Protocol.TLS() {
		points++
	}
	return points
}

// cluster returns the connection settings, given the advertised address of each listener.
func (l *nodeListener) cluster(addrs []string) *access.Cluster {
	advertised := addrs[l.index]
	local := l.localAddress(advertised)
	return &access.Cluster{Seeds: []string{advertised}, Secured: l.secured, Timeout: brokerTimeout,
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			host, _, _ := net.SplitHostPort(address) // dialing reports an invalid address
			if address == advertised {
				address = local
			}
			return l.dial(ctx, network, address, host)
		}}
}

// localAddress returns the address to which the listener is bound. The advertised address may be
// unreachable from the node itself, as with a container's mapped port.
func (l *nodeListener) localAddress(advertised string) string {
	host, port := l.Host, strconv.Itoa(int(l.Port))
	if host == "" {
		host = "localhost"
	}
	if l.Port == 0 {
		_, port, _ = net.SplitHostPort(advertised) // cannot fail: the node formatted the address
	}
	return net.JoinHostPort(host, port)
}

func (l *nodeListener) dial(
	ctx context.Context, network, address, host string,
) (conn net.Conn, err error) {
	tcp := &net.Dialer{Timeout: brokerTimeout}
	if !l.Protocol.TLS() {
		return tcp.DialContext(ctx, network, address)
	}
	encrypted := func(profile *certs.Profile) (net.Conn, error) {
		dialer := tls.Dialer{NetDialer: tcp, Config: profile.AnonymousClient(host)}
		return dialer.DialContext(ctx, network, address)
	}
	if profile := l.profile.Load(); profile != nil {
		if conn, err = encrypted(profile); err == nil || errors.As(err, new(net.Error)) {
			return conn, err
		}
	}
	// Load the certificates. Either this is the first connection, or verification failed and the files
	// may have been replaced.
	profile, err := certs.Load(l.tls)
	if err != nil {
		return nil, err
	}
	l.profile.Store(profile)
	return encrypted(profile)
}
