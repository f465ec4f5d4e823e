// Package nodelogin implements env.Credentials: it obtains and renews the Kerberos tickets and
// bearer tokens with which a node authenticates to other nodes.
//
// Requests to a KDC or a token endpoint run on goroutines, at most one for each listener and peer
// address, and never on a shard. They outlast the task that waits for them.
//
// Read logins.go first. The oauth files obtain the tokens, and package kerberos the tickets.
package nodelogin
