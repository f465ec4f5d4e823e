// Package clientconfig interprets the bootstrap, TLS and SASL properties of a Kafka client, for
// the command line and for the mirror connectors.
//
// The caller opens every file but krb5.conf. Errors never include a secret.
//
// Read properties.go first.
package clientconfig
