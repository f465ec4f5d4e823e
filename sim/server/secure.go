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

// Security selects the listeners that require SASL. The credentials are in the broker's settings.
type Security struct {
	// Listener adds a SecureListener next to the unauthenticated one.
	Listener bool
	// Controllers enables SASL on the controller listener.
	Controllers bool
	// SigningKeys and Kerberos are passed to broker.Config.
	SigningKeys sasl.KeySource
	Kerberos    sasl.Acceptor
}

// protocolMap returns the value of listener.security.protocol.map in a cluster.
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

// SecureAddress returns the address of the broker's SecureListener.
func (n *Node) SecureAddress() env.Address {
	return env.Address(fmt.Sprint(n.host(), ":", securePort))
}
