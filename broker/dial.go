package broker

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"odradek/broker/peer"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/sasl"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// newPeer makes a client of another node's listener. It is secured as this node's own listener of
// that name is.
func (s *Shard) newPeer(listener string, address env.Address, clientID string) *peer.Peer {
	p := peer.New(s.world, address, clientID)
	login := s.node.Cluster.BrokerLogin
	if listener == s.node.Cluster.Controllers.Name {
		login = s.node.Cluster.ControllerLogin
	}
	if login != nil {
		p.LogIn = s.logInAt(address, *login)
	}
	p.TLS = s.tlsOf(listener)
	return p
}

// logInAt logs this node in at another one. A refusal is logged: only a person can mend it.
func (s *Shard) logInAt(address env.Address, as config.Login) peer.LogIn {
	return func(ask func(kmsg.Request) (kmsg.Response, error)) (int64, error) {
		sessionMs, err := sasl.Client{Login: as, Nonce: sasl.Nonce(s.logins.nonces), Ask: ask}.LogIn()
		if errors.Is(err, sasl.ErrRefused) {
			s.reportLogin(fmt.Errorf("this node cannot log in at %s: %w", address, err))
		}
		return sessionMs, err
	}
}

// newControllerPeer makes a client of another node's listener for controllers.
func (s *Shard) newControllerPeer(address env.Address, clientID string) *peer.Peer {
	return s.newPeer(s.node.Cluster.Controllers.Name, address, clientID)
}

// newBrokerPeer makes a client of another node's inter-broker listener.
func (s *Shard) newBrokerPeer(address env.Address, clientID string) *peer.Peer {
	return s.newPeer(s.node.Cluster.Brokers, address, clientID)
}

// prefetchInterval is how soon the name of a new node is resolved.
const prefetchInterval = time.Second

// prefetchNames keeps the names of all voters and brokers resolved, on shard 0. A failover connects
// nodes that had no connection before, and must not wait for the name service.
//
//sim:unreached the simulated network caches no names
func (s *Shard) prefetchNames(t *task.Task) {
	names := s.world.Network.(env.Resolver)
	for ; !s.stopping; t.Sleep(prefetchInterval) {
		if s.quorum == nil || s.image == nil {
			continue
		}
		for _, v := range s.quorum.Voters() {
			if at, ok := s.quorum.AddressOf(v); ok && v.ID != s.node.NodeID {
				names.Prefetch(at)
			}
		}
		for b := range s.image.Brokers() {
			if at, ok := s.brokerAddress(b.ID); ok && b.ID != s.node.NodeID {
				names.Prefetch(at)
			}
		}
	}
}

// namesSeveralHosts reports whether a name that was dialed has several addresses of one family.
// Reaching this node by such a name does not mean that there is no other node behind it.
func (s *Shard) namesSeveralHosts(at env.Address) bool {
	var ipv4, ipv6 int
	if names, ok := s.world.Network.(env.Resolver); ok { //sim:unreached it caches no names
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
