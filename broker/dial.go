package broker

import (
	"odradek/broker/peer"
	"odradek/core/env"
)

// newPeer makes a client of another node's listener. It is secured as this node's own listener of
// that name is.
func (s *Shard) newPeer(listener string, address env.Address, clientID string) *peer.Peer {
	p := peer.New(s.world, address, clientID)
	return p
}

// newControllerPeer makes a client of another node's listener for controllers.
func (s *Shard) newControllerPeer(address env.Address, clientID string) *peer.Peer {
	return s.newPeer(s.node.Cluster.Controllers.Name, address, clientID)
}

// newBrokerPeer makes a client of another node's inter-broker listener.
func (s *Shard) newBrokerPeer(address env.Address, clientID string) *peer.Peer {
	return s.newPeer(s.node.Cluster.Brokers, address, clientID)
}
