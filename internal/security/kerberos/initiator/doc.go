// Package initiator is the client side of SASL GSSAPI (RFC 4752) with Kerberos. It logs in with a
// keytab or a ticket cache, obtains and renews service tickets, and authenticates the broker too.
//
// It uses gokrb5's messages and cryptography, but not its client. That client cannot be cancelled,
// renews in goroutines of its own, names the wrong realm after a second cross-realm hop, and never
// reads its credentials again.
//
// Read client.go first. login.go obtains the ticket-granting ticket (TGT), service.go the tickets
// for brokers, and session.go runs the SASL exchange.
package initiator
