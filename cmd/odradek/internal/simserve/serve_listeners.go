package simserve

import (
	"fmt"
	"net"
	"strings"
	"sync/atomic"

	"odradek/sim/apprun/bridge"
	"odradek/sim/cluster"
)

// serveListener has a real port for each broker. All of its connections belong to one process.
type serveListener struct {
	// index is its position in bridge.Config.Listeners: 0 for the shared listener, or else the number
	// of an instance.
	index int
	ports []*brokerPort
	owner atomic.Pointer[bridge.Process]
}

// reserve takes count ports from first on, or free ones if first is 0.
func (l *serveListener) reserve(first, count int) error {
	for i := range count {
		number := 0
		if first != 0 {
			number = first + i
		}
		port, err := reserveBrokerPort(number)
		if err != nil {
			return err
		}
		l.ports = append(l.ports, port)
	}
	return nil
}

func (l *serveListener) addresses() (all []string) {
	for _, port := range l.ports {
		all = append(all, port.Address())
	}
	return all
}

func (l *serveListener) bootstrap() string { return strings.Join(l.addresses(), ",") }

// follow makes each port accept connections if and only if its broker does. It requires the
// cluster's lock.
func (l *serveListener) follow(c *bridge.Cluster, fail func(error)) {
	for i, port := range l.ports {
		switch broker := c.Nodes[i]; {
		case !cluster.Serves(broker):
			port.Refuse()
		case !port.Listening():
			if err := port.Listen(func(conn net.Conn) { l.attach(conn, i) }, fail); err != nil {
				fail(fmt.Errorf("%s cannot open its port: %w", broker.Name(), err))
			}
		}
	}
}

func (l *serveListener) attach(conn net.Conn, broker int) {
	owner := l.owner.Load()
	if owner == nil {
		conn.Close()
		return
	}
	owner.Attach(conn, bridge.ListenerAddress(l.index, broker))
}

func (l *serveListener) close() {
	for _, port := range l.ports {
		port.Close()
	}
}
