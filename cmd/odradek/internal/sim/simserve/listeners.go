package simserve

import (
	"fmt"
	"net"
	"strings"
	"sync/atomic"

	"odradek/cmd/odradek/internal/sim/simserve/ports"
	"odradek/internal/lab/bridge"
)

// listener has a real port for each broker. All of its connections belong to one process.
type listener struct {
	// index is its position in bridge.Config.Listeners: 0 for the shared listener, or else the number
	// of an instance.
	index int
	ports []*ports.Port
	owner atomic.Pointer[bridge.Process]
}

// reserve takes count ports from first on, or free ones if first is 0.
func (l *listener) reserve(first, count int) error {
	for i := range count {
		number := 0
		if first != 0 {
			number = first + i
		}
		port, err := ports.Reserve(number)
		if err != nil {
			return err
		}
		l.ports = append(l.ports, port)
	}
	return nil
}

func (l *listener) addresses() (all []string) {
	for _, port := range l.ports {
		all = append(all, port.Address())
	}
	return all
}

func (l *listener) bootstrap() string { return strings.Join(l.addresses(), ",") }

// follow makes each port accept connections if and only if its broker does. It requires the
// cluster's lock.
func (l *listener) follow(c *bridge.Cluster, fail func(error)) {
	for i, port := range l.ports {
		switch broker := c.Brokers[i]; {
		case !bridge.Accepts(broker):
			port.Refuse()
		case !port.Listening():
			if err := port.Listen(func(conn net.Conn) { l.attach(conn, i) }, fail); err != nil {
				fail(fmt.Errorf("%s cannot open its port: %w", broker.Name(), err))
			}
		}
	}
}

func (l *listener) attach(conn net.Conn, broker int) {
	owner := l.owner.Load()
	if owner == nil {
		conn.Close()
		return
	}
	owner.Attach(conn, bridge.ListenerAddress(l.index, broker))
}

func (l *listener) close() {
	for _, port := range l.ports {
		port.Close()
	}
}
