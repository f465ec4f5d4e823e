package httpguard

import (
	"net"
	"net/http"
	"sync/atomic"
)

// Connections limits the connections of an HTTP server, so that it cannot exhaust the file
// descriptors of a broker in the same process.
type Connections struct {
	Max  int64
	open atomic.Int64
}

// Track is an http.Server.ConnState hook that closes the connections above the limit.
func (c *Connections) Track(conn net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		if c.open.Add(1) > c.Max {
			conn.Close()
		}
	case http.StateClosed, http.StateHijacked:
		c.open.Add(-1)
	}
}

// Open returns the number of connections.
func (c *Connections) Open() int64 { return c.open.Load() }
