package dial

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/peer"
	"odradek/core/sasl"
	"odradek/core/shard"
	"odradek/core/task"
)

// Authentication is the part of session.Server that this package uses.
type Authentication interface {
	Nonce() string
	ReportAuthFailure(failure error)
}

// Dialer opens connections to other nodes, with the TLS and SASL settings of their listener.
type Dialer struct {
	*shard.Context
	sessions Authentication
}

// New returns the Dialer of a shard.
func New(ctx *shard.Context, sessions Authentication) *Dialer {
	return &Dialer{Context: ctx, sessions: sessions}
}

// newPeer returns a client for another node's listener, with the security settings of the local
// listener of the same name.
func (d *Dialer) newPeer(listener string, address env.Address, clientID string) *peer.Peer {
	p := peer.New(d.World, address, clientID)
	login := d.Node.Cluster.BrokerLogin
	if listener == d.Node.Cluster.Controllers.Name {
		login = d.Node.Cluster.ControllerLogin
	}
	switch {
	case login == nil:
	case login.External():
		p.Prepare = func(t *task.Task, deadline kafka.Instant) (peer.Authenticator, error) {
			begun, err := d.World.Credentials.Begin(t, listener, address, deadline)
			return d.authenticator(address, *login, &begun), err
		}
	default:
		p.Authenticator = d.authenticator(address, *login, nil)
	}
	p.TLS = d.TLSOf(listener)
	p.HasShutDown = d.hasShutDown
	return p
}

// hasShutDown implements peer.Peer.HasShutDown. The image of a starting node may be outdated.
func (d *Dialer) hasShutDown(id kafka.BrokerID) bool {
	b := d.Image.Broker(id)
	return d.Serving && b != nil && b.InControlledShutdown
}

// authenticator returns the SASL client for a peer. It logs rejected credentials, which only an
// operator can fix. begun is nil for a password.
func (d *Dialer) authenticator(address env.Address, login config.Login,
	begun *env.Authentication) peer.Authenticator {
	return func(send func(kmsg.Request) (kmsg.Response, error)) (int64, error) {
		client := sasl.Client{Login: login, Begun: begun, Nonce: d.sessions.Nonce(), Request: send}
		sessionMs, err := client.Authenticate()
		if errors.Is(err, sasl.ErrRejected) {
			d.sessions.ReportAuthFailure(fmt.Errorf("SASL authentication to %s failed: %w", address, err))
		}
		return sessionMs, err
	}
}

// NewControllerPeer returns a client for another node's controller listener.
func (d *Dialer) NewControllerPeer(address env.Address, clientID string) *peer.Peer {
	return d.newPeer(d.Node.Cluster.Controllers.Name, address, clientID)
}

// NewBrokerPeer returns a client for another node's inter-broker listener.
func (d *Dialer) NewBrokerPeer(address env.Address, clientID string) *peer.Peer {
	return d.newPeer(d.Node.Cluster.Brokers, address, clientID)
}

// ResolvesToSeveralHosts reports whether a previously dialed host name has several IPv4 or several
// IPv6 addresses. Two connections to such a name may reach different nodes, so having reached this
// node itself once does not prove that the name refers only to it.
func (d *Dialer) ResolvesToSeveralHosts(at env.Address) bool {
	var ipv4, ipv6 int
	if names, ok := d.World.Network.(env.Resolver); ok { //sim:unreached the simulator has no DNS cache
		for _, address := range names.Addresses(at) {
			if strings.HasPrefix(string(address), "[") {
				ipv6++
			} else {
				ipv4++
			}
		}
	}
	return max(ipv4, ipv6) > 1
}
