package session

import (
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// LeaderHints adds the current leaders to a response, which saves a misdirected client a Metadata
// request. Source: KIP-951.
type LeaderHints struct {
	Session *Session
	// Endpoints collects the leaders' addresses, without duplicates.
	Endpoints *[]wire.NodeEndpoint
}

// LeaderOf returns the hint for a partition. The leader is NoBroker if it is unknown or leaderless.
func (h *LeaderHints) LeaderOf(id kafka.TopicPartition) wire.CurrentLeader {
	p := h.Session.server.Image.Partition(id)
	if p == nil {
		return wire.CurrentLeader{LeaderID: kafka.NoBroker, LeaderEpoch: kafka.NoLeaderEpoch}
	}
	known := slices.ContainsFunc(*h.Endpoints,
		func(e wire.NodeEndpoint) bool { return e.NodeID == p.Leader })
	if b, ok := h.Session.reachableBroker(p.Leader); ok && !known {
		endpoint := wire.NodeEndpoint{NodeID: p.Leader, Host: b.Host, Port: b.Port}
		if b.Rack != nil {
			endpoint.Rack = *b.Rack
		}
		*h.Endpoints = append(*h.Endpoints, endpoint)
	}
	return wire.CurrentLeader{LeaderID: p.Leader, LeaderEpoch: p.LeaderEpoch}
}

// ReachableBroker is a broker's advertised endpoint on one listener.
type ReachableBroker struct {
	ID   int32
	Host string
	Port int32
	Rack *string
}

// ReachableBrokers returns the unfenced brokers that have an endpoint on this session's listener.
func (s *Session) ReachableBrokers() []ReachableBroker {
	var list []ReachableBroker
	for b := range s.server.Image.Brokers() {
		if reachable, ok := s.reachableBroker(b.ID); ok {
			list = append(list, reachable)
		}
	}
	return list
}

// reachableBroker returns an unfenced broker's endpoint on this session's listener.
func (s *Session) reachableBroker(id kafka.BrokerID) (ReachableBroker, bool) {
	server := s.server
	b := server.Image.Broker(id)
	if b == nil || b.Fenced {
		return ReachableBroker{}, false
	}
	endpoint, ok := b.Endpoint(s.Caller.Listener)
	if id == server.Node.NodeID && server.Node.Cluster != nil && server.Image.BrokerCount() == 1 &&
		server.Node.Listener(s.Caller.Listener).AdvertisedHost == "" {
		// The registered host is only a default. Use the host that the client connected to.
		endpoint.Host = ""
	}
	return ReachableBroker{ID: int32(b.ID), Host: s.AdvertisedHost(endpoint.Host),
		Port: int32(endpoint.Port), Rack: b.Rack}, ok
}

// AdvertisedHost returns the host to advertise to this client. An empty host, from a wildcard
// listener, is replaced by the one that the client connected to.
func (s *Session) AdvertisedHost(host string) string {
	if host != "" {
		return host
	}
	if named, ok := s.Conn.(env.TLSConn); ok && named.ServerName() != "" {
		return named.ServerName() // the certificate covers the name, but rarely the IP address
	}
	return hostOf(s.Conn.Local())
}
