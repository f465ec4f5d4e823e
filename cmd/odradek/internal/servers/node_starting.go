package servers

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"odradek/core/metadata/config"
	server "odradek/core/sasl"
	"odradek/node/nodelogin"
)

// placeholder is the seed that stands for the node, whose port may not be known yet.
const placeholder = "this-node:1"

// startingNode is a node that may not serve clients yet.
type startingNode struct {
	// Secret is the value for nodeopts.Options.LocalSecret.
	Secret string
	// ready is closed after addrs is set.
	ready chan struct{}
	addrs []string
}

// newStartingNode returns a node with a random secret. The secret is never stored.
func newStartingNode() *startingNode {
	return &startingNode{Secret: rand.Text(), ready: make(chan struct{})}
}

// Ready reports that the node serves clients. addrs is the result of its Addrs method.
func (s *startingNode) Ready(addrs []string) {
	s.addrs = addrs
	close(s.ready)
}

// Connect is like nodeListener.Connect, but its dialer waits for Ready.
func (s *startingNode) Connect(l *nodeListener) (seeds []string, dial nodeDial) {
	return []string{placeholder}, func(ctx context.Context, network, to string) (net.Conn, error) {
		select {
		case <-s.ready:
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(nodeTimeout):
			return nil, &net.OpError{Op: "dial", Net: network, Err: errors.New("the node is starting")}
		}
		seeds, dial := l.Connect(s.addrs)
		if to == placeholder {
			to = seeds[0]
		}
		return dial(ctx, network, to)
	}
}

// AsNode returns a listener and credentials, possibly nil, with which a client has the node's own
// identity. In a cluster these are the inter-broker ones. A single node has none, so it accepts the
// secret. The node must have a client listener.
func (s *startingNode) AsNode(
	node *config.Node, tlsOf func(string) config.TLS,
) (l *nodeListener, identity sasl.Mechanism, err error) {
	at := func(i int) *nodeListener {
		return &nodeListener{Listener: node.Listeners[i], index: i, tls: tlsOf(node.Listeners[i].Name),
			identified: true}
	}
	if node.Cluster == nil {
		if l = cmp.Or(listenerForVisitors(node, tlsOf), at(0)); l.Protocol.SASL() {
			identity = local{plain.Auth{User: server.LocalUser, Pass: s.Secret}.AsMechanism()}
		}
		return l, identity, nil
	}
	l = at(slices.IndexFunc(node.Listeners,
		func(l config.Listener) bool { return l.Name == node.Cluster.Brokers }))
	if login := node.Cluster.BrokerLogin; login != nil {
		if identity, err = nodelogin.Mechanism(login); err == nil {
			identity = addressed{identity, s, l.index}
		}
	}
	return l, identity, err
}

// addressed replaces the placeholder with the node's advertised address, because a Kerberos ticket
// is for one host name.
type addressed struct {
	sasl.Mechanism
	node     *startingNode
	listener int
}

// Authenticate follows a successful dial, so the node is ready.
func (a addressed) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	if address == placeholder {
		address = a.node.addrs[a.listener]
	}
	return a.Mechanism.Authenticate(ctx, address)
}

// local is PLAIN under the name of the mechanism that accepts the secret.
type local struct{ sasl.Mechanism }

func (local) Name() string { return server.MechanismLocal }
