package dial

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/shard"
	"odradek/broker/peer"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/sasl"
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
func (s *Dialer) newPeer(listener string, address env.Address, clientID string) *peer.Peer {
	p := peer.New(s.World, address, clientID)
	login := s.Node.Cluster.BrokerLogin
	if listener == s.Node.Cluster.Controllers.Name {
		login = s.Node.Cluster.ControllerLogin
	}
	if login != nil {
		p.LogIn = s.authenticator(address, *login)
	}
	p.TLS = s.TLSOf(listener)
	return p
}

// authenticator returns the SASL client for a peer. It logs rejected credentials, which only an
// operator can fix.
func (s *Dialer) authenticator(address env.Address, as config.Login) peer.LogIn {
	return func(send func(kmsg.Request) (kmsg.Response, error)) (int64, error) {
		sessionMs, err := sasl.Client{Login: as, Nonce: s.sessions.Nonce(), Ask: send}.LogIn()
		if errors.Is(err, sasl.ErrRefused) {
			s.sessions.ReportAuthFailure(fmt.Errorf("SASL authentication to %s failed: %w", address, err))
		}
		return sessionMs, err
	}
}

// NewControllerPeer returns a client for another node's controller listener.
func (s *Dialer) NewControllerPeer(address env.Address, clientID string) *peer.Peer {
	return s.newPeer(s.Node.Cluster.Controllers.Name, address, clientID)
}

// NewBrokerPeer returns a client for another node's inter-broker listener.
func (s *Dialer) NewBrokerPeer(address env.Address, clientID string) *peer.Peer {
	return s.newPeer(s.Node.Cluster.Brokers, address, clientID)
}

// ResolvesToSeveralHosts reports whether a dialed name has several addresses of one family. Such a
// name may lead to other nodes even if it has led to this one.
func (s *Dialer) ResolvesToSeveralHosts(at env.Address) bool {
	var ipv4, ipv6 int
	if names, ok := s.World.Network.(env.Resolver); ok { //sim:unreached it caches no names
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
