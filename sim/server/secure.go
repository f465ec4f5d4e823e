package server

import (
	"fmt"

	"odradek/core/env"
	"odradek/core/sasl"
)

const (
	// SecureListener is the name of the listener with SASL, and securePort its port.
	SecureListener = "SASL_PLAINTEXT"
	securePort     = 9091
)

// Security says where clients and nodes have to log in. Who may is in the broker's settings.
type Security struct {
	// Listener: there is a SecureListener beside the open one.
	Listener bool
	// Controllers: the listener for controllers has SASL, too.
	Controllers bool
	// SigningKeys is broker.Config's.
	SigningKeys sasl.KeySource
}

// protocolMap is the value of listener.security.protocol.map in a cluster.
func (s Security) protocolMap() string {
	value := "PLAINTEXT:PLAINTEXT,"
	if s.Listener {
		value += SecureListener + ":SASL_PLAINTEXT,"
	}
	if s.Controllers {
		return value + controllers + ":SASL_PLAINTEXT"
	}
	return value + controllers + ":PLAINTEXT"
}

// SecureAddress is that of the broker's SecureListener.
func (n *Node) SecureAddress() env.Address {
	return env.Address(fmt.Sprint(n.host(), ":", securePort))
}
