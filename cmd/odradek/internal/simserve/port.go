package simserve

import (
	"fmt"
	"net"
	"strconv"
	"sync/atomic"
)

// brokerPort is a TCP port on 127.0.0.1 that refuses connections while a simulated broker is down.
// On Linux, it stays reserved meanwhile. Elsewhere another program can take it, which is reported
// when the broker restarts. Its methods are not safe for concurrent use.
type brokerPort struct {
	reservation reservation
	address     string
	listener    *portListener // nil while the port refuses connections
}

// portListener is one period in which a port accepts connections.
type portListener struct {
	*net.TCPListener
	stopped atomic.Bool
}

// reserveBrokerPort takes the port with the given number, or a free one for 0. The port refuses
// connections until Listen. The caller must call Close.
func reserveBrokerPort(number int) (*brokerPort, error) {
	r, bound, err := reserveSocket(number)
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", addressOf(number), err)
	}
	return &brokerPort{reservation: r, address: addressOf(bound)}, nil
}

func addressOf(number int) string { return "127.0.0.1:" + strconv.Itoa(number) }

// Address returns the host and the port.
func (p *brokerPort) Address() string { return p.address }

// Listening reports whether the port accepts connections.
func (p *brokerPort) Listening() bool { return p.listener != nil }

// Listen makes a port that refuses connections accept them. Another goroutine passes each one to
// handle, and calls fail if it cannot continue.
func (p *brokerPort) Listen(handle func(net.Conn), fail func(error)) error {
	inner, err := p.reservation.listen(p.address)
	if err != nil {
		return err
	}
	p.listener = &portListener{TCPListener: inner.(*net.TCPListener)}
	go p.listener.serve(handle, fail)
	return nil
}

func (l *portListener) serve(handle func(net.Conn), fail func(error)) {
	for {
		conn, err := l.Accept()
		if err != nil {
			if !l.stopped.Load() {
				fail(err)
			}
			return
		}
		handle(conn)
	}
}

// Refuse makes new connections fail with ECONNREFUSED. It does not wait for a call of handle.
func (p *brokerPort) Refuse() {
	if p.listener == nil {
		return
	}
	p.listener.stopped.Store(true)
	stopListening(p.listener.TCPListener)
	p.listener = nil
}

// Close releases the port.
func (p *brokerPort) Close() {
	p.Refuse()
	p.reservation.release()
}
