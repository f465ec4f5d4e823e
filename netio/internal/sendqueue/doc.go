// Package sendqueue reads the length of a TCP socket's send queue. A queue that shrinks shows that
// a slow peer is still receiving, even while no write completes.
package sendqueue
