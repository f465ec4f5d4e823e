// Package sasl has the mechanisms by which clients log in: PLAIN (RFC 4616), SCRAM (RFC 5802) with
// delegation tokens (KIP-48), and OAUTHBEARER (RFC 7628) with signed JSON Web Tokens. An Exchange
// takes a client's messages and ends with an Identity or a Failure.
//
// It must never wait, read a clock or draw random numbers: the time, the nonce and the credentials
// are given to it. Nor must an error ever quote a password or a token.
//
// Invariants: an Identity is only given for a credential that is valid at the last step of the
// exchange. Secrets are compared in constant time. An exchange has at most two steps.
//
// Read exchange.go first. docs/security.md teaches it.
package sasl
