// Package access decides which HTTP requests reach the web console, and with which Kafka identity.
//
// Protect checks the Host header, rejects cross-origin requests and sets the security headers. Gate
// then attaches a session: the user's own on a SASL listener, and otherwise one that all visitors
// share. The package makes no authorization decisions; the broker's ACLs do.
//
// Invariants:
//   - A user's session exists only after a broker has verified the credentials.
//   - No page is served while it is unknown whether the cluster requires SASL.
//   - Once a gate has required sign-in, it never serves the shared session again.
//
// What it must never do: write a credential to a log, a page, a cookie or a file.
//
// Read gate.go first. See docs/guides/console.md.
package access
