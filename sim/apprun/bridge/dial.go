package bridge

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"odradek/core/env"
	"odradek/sim/server"
)

// linksMax limits the open connections. Further ones are refused.
const linksMax = 4096

// Attach takes the lock, and joins a socket or a pipe to a broker's simulated address. The bridge
// closes outside when the connection ends. The channel reports whether the broker has accepted it.
func (p *Process) Attach(outside net.Conn, address string) <-chan bool {
	host, _, _ := net.SplitHostPort(address) // a malformed address matches no broker
	accepted := make(chan bool, 1)
	var l *link
	p.do(func(c *Cluster) {
		i := slices.IndexFunc(c.Nodes, func(n *server.Node) bool { return n.Name() == host })
		if i < 0 || len(c.links)+len(c.dials) >= linksMax {
			return
		}
		l = &link{cluster: c, process: p, broker: c.Nodes[i], address: env.Address(address),
			socket: openSocket(outside), accepted: accepted}
		c.dials = append(c.dials, l)
	})
	if l == nil {
		outside.Close()
		accepted <- false
	}
	return accepted
}

// admitDials starts the new connections, in an order that depends as little as possible on
// goroutine scheduling.
func (c *Cluster) admitDials() {
	slices.SortStableFunc(c.dials, func(a, b *link) int {
		return cmp.Or(cmp.Compare(a.process.Name, b.process.Name), cmp.Compare(a.address, b.address))
	})
	for _, l := range c.dials {
		if !l.ended {
			l.process.node.Spawn(0, "connect", l.connect)
		}
	}
	c.links = append(c.links, c.dials...)
	c.dials = nil
}

// DialContext takes the lock, and connects to a broker's simulated address through a pipe.
func (p *Process) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	near, far := net.Pipe()
	cause := os.NewSyscallError("connect", syscall.ECONNREFUSED)
	select {
	case accepted := <-p.Attach(far, address):
		if accepted {
			return pipe{near, tcpAddress(p.Name + ":0"), tcpAddress(address)}, nil
		}
	case <-ctx.Done():
		cause = ctx.Err()
	}
	near.Close()
	return nil, &net.OpError{Op: "dial", Net: network, Addr: tcpAddress(address), Err: cause}
}

// pipe returns the errors and addresses of a socket, because clients decide by the type of an
// error whether to retry.
type pipe struct {
	net.Conn
	local, remote tcpAddress
}

// LocalAddr implements net.Conn.
func (p pipe) LocalAddr() net.Addr { return p.local }

// RemoteAddr implements net.Conn.
func (p pipe) RemoteAddr() net.Addr { return p.remote }

// Read implements net.Conn.
func (p pipe) Read(b []byte) (int, error) {
	n, err := p.Conn.Read(b)
	return n, p.translate("read", err, net.ErrClosed)
}

// Write implements net.Conn.
func (p pipe) Write(b []byte) (int, error) {
	n, err := p.Conn.Write(b)
	return n, p.translate("write", err, errBrokenPipe)
}

// SetDeadline implements net.Conn.
func (p pipe) SetDeadline(t time.Time) error { return ignoreClosed(p.Conn.SetDeadline(t)) }

// SetReadDeadline implements net.Conn.
func (p pipe) SetReadDeadline(t time.Time) error { return ignoreClosed(p.Conn.SetReadDeadline(t)) }

// SetWriteDeadline implements net.Conn.
func (p pipe) SetWriteDeadline(t time.Time) error {
	return ignoreClosed(p.Conn.SetWriteDeadline(t))
}

// ignoreClosed drops an error that a socket would report only in its next Read or Write.
func ignoreClosed(err error) error {
	if errors.Is(err, io.ErrClosedPipe) {
		return nil
	}
	return err
}

var errBrokenPipe = os.NewSyscallError("write", syscall.EPIPE)

func (p pipe) translate(operation string, err, ifClosed error) error {
	if !errors.Is(err, io.ErrClosedPipe) {
		return err
	}
	return &net.OpError{Op: operation, Net: "tcp", Addr: p.remote, Err: ifClosed}
}

// tcpAddress is a host name and a port.
type tcpAddress string

// Network implements net.Addr.
func (tcpAddress) Network() string { return "tcp" }

// String implements net.Addr.
func (a tcpAddress) String() string { return string(a) }
