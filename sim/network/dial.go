package network

import (
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
)

// connectTimeout is how long the kernel tries to connect. Linux gives up after six SYN
// retransmissions, which take 127 seconds.
const connectTimeout = 127 * time.Second

// firstRetry is the delay before the kernel first retransmits a SYN. It doubles with each retry.
const firstRetry = time.Second

// dial is a connection attempt.
type dial struct {
	stack   *Stack
	to      env.Address
	options env.Options
	handler env.ConnHandler
	retry   time.Duration
	// refused is set if the fault plan refuses the connection even though the port is listening.
	refused   bool
	hangs     bool
	conn      *endpoint
	err       error
	done      bool
	abandoned bool
	signal    task.Signal
	// waitsFor is set by noteWait.
	waitsFor *Host
}

// Dial opens a connection.
func (s *Stack) Dial(t *task.Task, to env.Address, o env.Options, handler env.ConnHandler,
	deadline kafka.Instant) (env.Conn, error) {
	if deadline <= t.Now() && !s.lane.Gone() {
		return nil, env.ErrTimedOut
	}
	n := s.host.network
	d := &dial{stack: s, to: to, options: o, handler: handler, retry: firstRetry}
	if !s.lane.Gone() {
		d.draw(n)
		n.scheduler.After(d.latency(), schedule.Dialled, d, s.lane, 0, 0)
	}
	defer d.abandon() // runs even if the task is cancelled
	deadline = min(deadline, t.Now().Plus(connectTimeout))
	for !d.done {
		if d.signal.Wait(t, deadline, "a connection") != nil {
			return nil, env.ErrTimedOut
		}
	}
	if d.err != nil {
		return nil, d.err
	}
	d.conn.hidden = false
	d.conn.post() // deliver any data or close that arrived meanwhile
	return d.conn, nil
}

func (d *dial) draw(n *Network) {
	node := d.stack.host.node
	if _, d.hangs = n.plan.Draw(fault.NetworkDialHang, node); d.hangs {
		n.settle(fault.NetworkDialHang, true, d.stack.host)
		d.noteWait(kafka.Never)
	}
	if _, refused := n.plan.Draw(fault.NetworkDialRefused, node); refused {
		d.refused = !d.hangs
		n.settle(fault.NetworkDialRefused, d.refused, d.stack.host)
	}
}

// target resolves the dialled address. host is nil if the name is unknown.
func (d *dial) target() (host *Host, port int, loopback bool) {
	name, port, err := split(d.to)
	if err != nil {
		return nil, 0, false
	}
	return d.stack.host.network.hostNamed(name, d.stack.host), port, isLoopback(name)
}

func (d *dial) latency() time.Duration {
	host, _, _ := d.target()
	if host == nil {
		host = d.stack.host
	}
	return d.stack.host.network.latency(d.stack.host, host)
}

// abandon ends a dial, and resets the connection if the program never received it.
func (d *dial) abandon() {
	d.abandoned = true
	if d.waitsFor != nil {
		d.noteWait(0)
	}
	if e := d.conn; e != nil && e.hidden && e.stack != nil && e.state != ended {
		e.sendEnd(rst)
		e.broken, e.state = true, ended
		e.drop()
		e.unlist()
	}
}

// Act handles the arrival of the dial at its host.
func (d *dial) Act(*schedule.Event) {
	s := d.stack
	if d.abandoned || s.lane.Gone() || d.hangs {
		return
	}
	n := s.host.network
	host, port, loopback := d.target()
	if host != nil && d.refused {
		s.host.disturb(host, disturbance.Reset, 0)
	}
	if host == nil || d.refused {
		d.reply(env.ErrRefused, host)
		return
	}
	if n.blocked(s.host, host) || n.blocked(host, s.host) {
		n.scheduler.After(d.retry, schedule.Dialled, d, s.lane, 0, 0)
		d.noteWait(n.scheduler.Now().Plus(d.retry))
		d.retry *= 2
		return
	}
	l := host.listening(port, s.host)
	if l == nil {
		d.reply(env.ErrRefused, host)
		return
	}
	var server *endpoint
	d.conn, server = n.newPair(s, l, d.to, loopback)
	d.conn.options, d.conn.handler = d.options, d.handler
	d.conn.boundWindow()
	server.boundWindow()
	if host.isFull(server) {
		server.listener = nil // over the connection limit: close at once, and do not count it
		server.sendEnd(fin)
		server.state = ended
		server.unlist()
	} else {
		server.post()
	}
	d.reply(nil, host)
}

// listening picks the listener that accepts a connection.
func (h *Host) listening(port int, from *Host) *listener {
	for _, g := range h.groups {
		if g.port == port && len(g.listeners) > 0 && (!g.loopback || from == h) {
			return g.listeners[h.network.noise.Below(uint64(len(g.listeners)))]
		}
	}
	return nil
}

// reply sends the result back to the dialler.
func (d *dial) reply(err error, from *Host) {
	d.err = err
	if from == nil {
		from = d.stack.host
	}
	n := d.stack.host.network
	n.scheduler.After(n.latency(from, d.stack.host), schedule.DialEnds, (*dialEnd)(d),
		d.stack.lane, 0, 0)
}

// dialEnd is the event actor for the arrival of a dial's result.
type dialEnd dial

// Act posts the result to the program.
func (d *dialEnd) Act(*schedule.Event) { d.stack.lane.Post((*dial)(d)) }

// Deliver wakes the task that dialled.
func (d *dial) Deliver() {
	if !d.abandoned {
		d.done = true
		d.signal.Broadcast()
	}
}
