package servers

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

	"odradek/core/metadata/config"
	"odradek/netio/certs"
)

// nodeTimeout is the equivalent of --timeout for an embedded server.
const nodeTimeout = 10 * time.Second

// nodeDial opens a connection to a broker, including the TLS handshake.
type nodeDial = func(ctx context.Context, network, address string) (net.Conn, error)

// nodeListener is the listener through which an embedded server connects to the cluster.
type nodeListener struct {
	config.Listener
	// index is the position in config.Node.Listeners.
	index int
	// Secured is set if the node has an authorizer, or any listener with TLS or SASL.
	Secured bool
	tls     config.TLS
	// identified is set if connections present the node's certificate.
	identified bool
	// profile caches the certificates loaded from the files in tls.
	profile atomic.Pointer[certs.Profile]
}

// listenerForVisitors chooses a listener that gives visitors no more access than other clients
// have, or returns nil. If any listener requires authentication, only SASL listeners qualify. An
// unauthenticated listener on such a node is typically an internal one whose anonymous principal is
// a super user, so it must not be exposed.
func listenerForVisitors(node *config.Node, tlsOf func(string) config.TLS) *nodeListener {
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
			best = &nodeListener{Listener: l, index: i, Secured: secured, tls: tlsOf(l.Name)}
		}
	}
	return best
}

// rank scores a listener for listenerForVisitors, which picks the highest score. On a secured node,
// the inter-broker listener scores lowest. On an unsecured node it scores highest, because the
// other nodes are certain to be reachable through it.
func rank(node *config.Node, l config.Listener, secured bool) (points int) {
	if interBroker := node.Cluster != nil && l.Name == node.Cluster.Brokers; interBroker != secured {
		points += 2
	}
	if l.Protocol.TLS() {
		points++
	}
	return points
}

// Connect returns the seed and the dialer, given the advertised address of each listener.
func (l *nodeListener) Connect(addrs []string) (seeds []string, dial nodeDial) {
	advertised := addrs[l.index]
	local := l.localAddress(advertised)
	return []string{advertised}, func(ctx context.Context, network, to string) (net.Conn, error) {
		host, _, _ := net.SplitHostPort(to) // dialing reports an invalid address
		if to == advertised {
			to = local
		}
		return l.dial(ctx, network, to, host)
	}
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
	tcp := &net.Dialer{Timeout: nodeTimeout}
	if !l.Protocol.TLS() {
		return tcp.DialContext(ctx, network, address)
	}
	encrypted := func(profile *certs.Profile) (net.Conn, error) {
		dialer := tls.Dialer{NetDialer: tcp, Config: profile.AnonymousClient(host)}
		if l.identified {
			dialer.Config.Certificates = profile.Client(host).Certificates
		}
		return dialer.DialContext(ctx, network, address)
	}
	// A broker rejects an outdated client certificate only after the handshake, so always reload it.
	if profile := l.profile.Load(); profile != nil && !l.identified {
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
