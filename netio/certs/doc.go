// Package certs turns Kafka's ssl.* settings into configurations of crypto/tls. It reads key
// stores and trust stores (PEM, PKCS#12, JKS), and reloads them while a node runs.
//
// What it must never do: put a key or a password into an error, accept a peer whose certificate
// does not lead to the trust store, or replace a working configuration by one that failed a check.
//
// Invariant: a configuration that was handed out is never changed.
//
// Read profile.go first, then store.go. The page is docs/tls.md.
package certs
