package metrics

import (
	"net"
	"net/http"
	"slices"
	"sync"
)

// connectionsMax limits the HTTP connections, so that they cannot use up the file descriptors that
// the partition logs need.
const connectionsMax = 16

// connections are the server's open connections, least recently active first.
type connections struct {
	mutex sync.Mutex
	open  []net.Conn
}

// update records a connection's change of state. Above connectionsMax it closes the least recently
// active connection, so that idle connections cannot block a health probe.
func (c *connections) update(conn net.Conn, state http.ConnState) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	at := slices.Index(c.open, conn)
	if at >= 0 {
		c.open = slices.Delete(c.open, at, at+1)
	}
	if state == http.StateNew || at >= 0 && state != http.StateClosed {
		c.open = append(c.open, conn)
	}
	if len(c.open) > connectionsMax {
		_ = c.open[0].Close() // any request in progress on it fails
		c.open = slices.Delete(c.open, 0, 1)
	}
}
