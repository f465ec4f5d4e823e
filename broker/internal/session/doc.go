// Package session manages connections: listeners, SASL and TLS authentication, throttling,
// backpressure, idle timeouts, the bound on connections and the order of responses.
//
// Each request gets a Ticket and goes to the Dispatcher. Produce requests of a connection overlap;
// any other request runs alone.
//
// Invariant: every request is resolved once, and responses leave in request order, or the
// connection is closed. Read session.go, receive.go and handler.go.
package session
