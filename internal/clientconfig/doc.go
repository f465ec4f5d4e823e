// Package clientconfig interprets the bootstrap, TLS and SASL properties of a Kafka client, for
// the command line and for the mirror connectors.
//
// It never opens a file itself, and never includes a secret in an error.
//
// Read properties.go first.
package clientconfig
