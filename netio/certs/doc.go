// Package certs builds crypto/tls configurations from Kafka's ssl.* settings. It reads key stores
// and trust stores (PEM, PKCS#12, JKS) and reloads them while a node runs.
//
// It must never include a key or password in an error, accept a certificate that does not chain to
// the trust store (other than the node's own, in AnonymousClient), or replace a working
// configuration with one that failed validation.
//
// Invariant: a configuration is immutable once it has been returned.
//
// Read profile.go first, then store.go. See also docs/operate/security.md.
package certs
