// Package acceptor verifies the Kerberos tickets of a node's clients (RFC 4120, RFC 4121). It
// implements sasl.Acceptor.
//
// It needs only a keytab and krb5.conf, and never contacts a KDC. Its methods may read those files,
// so a shard calls them on a worker thread.
//
// Invariants: an authenticator is accepted at most once, whatever the listener or shard. A keytab
// that cannot be read never removes a key. Memory is bounded.
//
// Read verify.go first. See docs/operate/kerberos.md.
package acceptor
