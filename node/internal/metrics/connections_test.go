package metrics

import (
	"net"
	"net/http"
	"testing"
)

type closable struct {
	net.Conn
	closed bool
}

func (c *closable) Close() error {
	c.closed = true
	return nil
}

func TestTheLeastRecentlyActiveConnectionIsClosed(t *testing.T) {
	var all connections
	conns := make([]closable, connectionsMax+1)
	for i := range conns {
		all.update(&conns[i], http.StateNew)
		all.update(&conns[0], http.StateActive)
	}
	for i := range conns {
		if conns[i].closed != (i == 1) {
			t.Errorf("connection %d: closed is %t", i, conns[i].closed)
		}
	}
}
