// Package sasl implements the SASL authentication mechanisms: PLAIN (RFC 4616), SCRAM (RFC
// 5802) with delegation tokens (KIP-48), OAUTHBEARER (RFC 7628) with signed JSON Web Tokens, and
// GSSAPI (RFC 4752) with an Acceptor of Kerberos tickets. An Exchange processes a client's messages
// and ends with an Identity or a Failure.
//
// It never blocks, reads a clock or generates random numbers: the caller supplies the time, the
// nonce and the credentials. Errors never include a password or a token.
//
// Invariants: an Identity is returned only if the credential is valid at the last step of the
// exchange. Secrets are compared in constant time. An exchange has at most three steps.
//
// Read exchange.go first. See docs/operate/security.md. Sources: KIP-43, KIP-368, KIP-554,
// KIP-768.
package sasl
