package network

import (
	"time"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/task"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
)

// state is an endpoint's lifecycle state.
type state uint8

const (
	open state = iota
	// ending: the connection is closed, but ConnHandler.Closed has not been called yet.
	ending
	// ended: ConnHandler.Closed has been called, or there is no program to notify.
	ended
)

// endpoint is one side of a connection: an env.Conn.
type endpoint struct {
	host     *Host
	stack    *Stack // nil once the process is dead
	peer     *endpoint
	number   uint64
	place    int // index in host.endpoints
	handler  env.ConnHandler
	listener *listener
	options  env.Options
	local    env.Address
	remote   env.Address
	attached any
	state    state
	cause    error
	// hidden is set on the dialling endpoint until Dial returns it. The program gets no callbacks
	// before then.
	hidden bool
	// announced is set once the listener's ConnHandler.Opened has been called.
	announced bool
	// broken is set once no more data can flow in either direction.
	broken bool
	// noteHalfOpen sets halfOpen at the dialler, and stranded at both ends.
	halfOpen, stranded bool

	queue               chunks
	unsent              int64
	pending             bool
	closeAfter          bool
	windowUpdatePending bool
	// delayed is set while a slow-send fault blocks transmission. due is set when that delay has just
	// ended, and exempts the next flush from another slow-send fault.
	delayed, due bool
	out          stream
	// unframed is the start of the next frame on a directed network.
	unframed []byte
	// forwarded counts the bytes of unframed that have been sent.
	forwarded int

	arrivals arrivals
	frame    partial
	// stuck is a timer that runs while the connection waits for memory to receive a frame
	// (heldByBytes); see stuckTime.
	stuck        *task.Timer
	paused       bool
	posted       bool
	heldByUnsent bool
	heldByBytes  bool
	// limited is set while Options.InitialFrameBytesMax applies.
	limited bool
	// buffered is the number of bytes that this endpoint contributes to stack.buffered.
	buffered int64
}

var _ env.Conn = (*endpoint)(nil)

func (e *endpoint) network() *Network { return e.host.network }

func (e *endpoint) laneOf() *schedule.Lane {
	if e.stack == nil {
		return nil
	}
	return e.stack.lane
}

// gone reports whether the program has exited.
func (e *endpoint) gone() bool { return e.stack == nil || e.stack.lane.Gone() }

// newPair creates both endpoints of a connection.
func (n *Network) newPair(from *Stack, to *listener, toAddress env.Address, loopback bool) (
	client, server *endpoint) {
	name := from.host.name
	if loopback {
		name = "127.0.0.1"
	}
	clientAddress := join(name, from.host.freePort())
	client = n.newEndpoint(from, clientAddress, toAddress)
	client.hidden = true
	server = n.newEndpoint(to.stack, to.address, clientAddress)
	// Listen has validated the address, so split cannot fail
	if host, _, _ := split(to.address); isAny(host) {
		server.local = toAddress
	}
	server.listener, server.options, server.handler = to, to.options, to.handler
	server.limited = to.options.InitialFrameBytesMax > 0
	client.peer, server.peer = server, client
	client.out.to, server.out.to = server, client
	n.scheduler.Trace.Recording.Connect(client.number, server.number, from.host.name,
		to.stack.host.name)
	return client, server
}

func (n *Network) newEndpoint(s *Stack, local, remote env.Address) *endpoint {
	n.endpoints++
	h := s.host
	e := &endpoint{
		host: h, stack: s, number: n.endpoints, local: local, remote: remote,
		place: len(h.endpoints),
	}
	e.out.window = n.config.WindowMax >> n.noise.Below(4)
	h.endpoints = append(h.endpoints, e)
	return e
}

// boundWindow limits the window to the smaller of the sender's and the receiver's socket buffer
// sizes. A real kernel may buffer their sum, but the minimum is the harder case for programs.
func (e *endpoint) boundWindow() {
	for _, size := range []int{e.options.SendBufferBytes, e.peer.options.ReceiveBufferBytes} {
		if size > 0 {
			e.out.window = min(e.out.window, size)
		}
	}
}

// InTransit implements env.Conn.
func (e *endpoint) InTransit() (sending, receiving int64) {
	if e.state == ended {
		return 0, 0
	}
	return e.unsent + int64(e.out.bytes), int64(e.frame.filled)
}

// Send queues chunks.
func (e *endpoint) Send(list []env.Chunk) {
	if e.gone() || e.state >= ending || e.closeAfter {
		return
	}
	if tap := e.stack.Tap; tap != nil {
		tap.Sending(e, e.listener != nil, list)
	}
	before := e.unsent
	for i := range list {
		e.unsent += e.queue.add(&list[i], &e.network().buffers)
	}
	if s := e.network().scheduler; s.Trace.Recording != nil && len(list) > 0 {
		s.Trace.Recording.Send(s.Now(), e.number, list[0].Bytes, e.unsent-before)
	}
	if e.unsent > 0 {
		e.scheduleFlush()
	}
	if n := e.network(); n.intercept != nil && len(list) > 0 && len(list[0].Bytes) > lengthSize {
		n.intercept(e.newFrame(list[0].Bytes[lengthSize:]))
	}
}

// scheduleFlush makes the endpoint send at the end of the current turn of its lane (the simulated
// thread that runs the program).
func (e *endpoint) scheduleFlush() {
	if !e.pending {
		e.pending = true
		e.stack.pending = append(e.stack.pending, e)
	}
}

// flush sends the pending data at the end of a turn.
func (s *Stack) flush() {
	for i, e := range s.pending {
		s.pending[i] = nil
		e.pending = false
		e.flush()
	}
	s.pending = s.pending[:0]
}

// Deliver does nothing. A Stack is posted to its lane only to cause a turn, at the end of which
// flush runs.
func (s *Stack) Deliver() {}

func (e *endpoint) flush() {
	if e.delayed || e.gone() {
		return
	}
	if e.due {
		e.due = false
		e.sendQueued()
		return
	}
	n := e.network()
	if v, slow := n.plan.Draw(fault.NetworkSlowSend, e.host.node); slow {
		n.plan.Fired(fault.NetworkSlowSend)
		e.delayed = true
		d := time.Duration(1 + v%uint64(20*time.Millisecond))
		e.host.disturb(e.peer.host, disturbance.Delay, d)
		n.scheduler.After(d, schedule.Leave, e, e.laneOf(), e.number, 0)
		return
	}
	e.sendQueued()
}

// Act ends a send delay.
func (e *endpoint) Act(*schedule.Event) {
	e.delayed, e.due = false, true
	if !e.gone() {
		e.scheduleFlush()
		e.stack.lane.Post(e.stack)
	}
}

// Pause stops or resumes the delivery of frames.
func (e *endpoint) Pause(paused bool) {
	e.paused = paused
	if !paused {
		e.post()
	}
}

// Unsent returns the number of queued bytes.
func (e *endpoint) Unsent() int64 { return e.unsent }

// Local returns the local address.
func (e *endpoint) Local() env.Address { return e.local }

// Remote returns the peer's address.
func (e *endpoint) Remote() env.Address { return e.remote }

// Attach stores caller state on the connection.
func (e *endpoint) Attach(state any) { e.attached = state }

// Attached returns the state stored by Attach.
func (e *endpoint) Attached() any { return e.attached }

// Close ends the connection at once.
func (e *endpoint) Close() {
	if e.gone() || e.state >= ending {
		return
	}
	how := fin
	if e.arrivals.len() > 0 {
		how = rst // the kernel sends RST if there is unread data
	}
	e.finish(how)
}

// CloseAfterSend closes the connection once all queued data has been sent.
func (e *endpoint) CloseAfterSend() {
	if e.gone() || e.state >= ending {
		return
	}
	e.closeAfter = true
	e.scheduleFlush()
}

// finish ends the connection from this side.
func (e *endpoint) finish(how mark) {
	e.sendEnd(how)
	e.end(env.ErrClosed)
}

// sendEnd sends FIN or RST to the peer.
func (e *endpoint) sendEnd(how mark) {
	if !e.broken {
		e.broken = true
		e.out.push(segment{mark: how}, e.network().latency(e.host, e.peer.host))
	}
}

// end discards unsent and unread data, and schedules ConnHandler.Closed.
func (e *endpoint) end(cause error) {
	if e.state >= ending {
		return
	}
	e.state, e.cause = ending, cause
	e.broken = true
	e.drop()
	e.post()
}

// drop discards the queues.
func (e *endpoint) drop() {
	buffers := &e.network().buffers
	e.queue.drop(buffers)
	e.unsent = 0
	e.arrivals.drop(buffers)
	e.frame.drop()
}

// reset resets the connection on both sides.
func (e *endpoint) reset() {
	e.sendEnd(rst)
	e.end(env.ErrReset)
}

// shortRange resets a connection after a short read of a file range, because the current frame
// cannot be completed.
func (e *endpoint) shortRange() {
	e.sendEnd(rst)
	e.end(env.ErrIO)
}

// post schedules Deliver on the lane.
func (e *endpoint) post() {
	if !e.posted && !e.gone() {
		e.posted = true
		e.stack.lane.Post(e)
	}
}

// arrived buffers a received segment, as the kernel does.
func (e *endpoint) arrived(g segment) {
	if e.stack == nil || e.state >= ending {
		e.network().buffers.put(g.data)
		if g.mark == none && !e.peer.broken {
			e.sendReset()
		}
		return
	}
	if g.mark == rst {
		e.end(env.ErrReset)
		return
	}
	e.arrivals.add(g)
	e.post()
}

// sendReset responds with RST to data for a closed connection.
func (e *endpoint) sendReset() {
	if e.out.flight() == 0 {
		e.out.push(segment{mark: rst}, e.network().latency(e.host, e.peer.host))
	}
}

// Deliver calls the door's pending callbacks: Opened, Received for each frame, and Closed.
func (e *endpoint) Deliver() {
	e.posted = false
	if e.hidden || e.state == ended {
		return
	}
	if e.listener != nil && !e.announced {
		e.announced = true
		e.handler.Opened(e)
	}
	for e.state == open && e.canReceive() && e.takeFrame() {
	}
	e.notifySender()
	if e.state == ending {
		e.close()
	}
}

// notifySender sends a window update after data has been read.
func (e *endpoint) notifySender() {
	p := e.peer
	if p.unsent > 0 && p.out.bytes <= p.out.window/2 {
		p.openWindow(e.network().latency(e.host, p.host))
	}
}

// close unregisters the endpoint and calls ConnHandler.Closed.
func (e *endpoint) close() {
	assert.That(e.state == ending, "an endpoint is notified of its closure once")
	e.state = ended
	e.unlist()
	if n := e.network(); n.trimmed {
		n.closed = append(n.closed, e)
	}
	e.handler.Closed(e, e.cause)
}

// unlist removes the endpoint from its host and from its listener's count.
func (e *endpoint) unlist() {
	if e.halfOpen {
		e.host.disturbUntil(e.peer.host, disturbance.HalfOpen, e, 0)
	}
	e.listener = nil
	list := e.host.endpoints
	last := len(list) - 1
	list[e.place] = list[last]
	list[e.place].place = e.place
	list[last] = nil
	e.host.endpoints = list[:last]
	if e.heldByBytes {
		e.stack.unwait(e)
	}
}

// die closes the endpoint when its process exits. notify is set if the kernel is still running and
// can notify the peer.
func (e *endpoint) die(notify bool, linger time.Duration) {
	if notify && !e.broken {
		how := fin
		if e.arrivals.len() > 0 {
			how = rst
		}
		e.sendEnd(how)
	}
	if !notify && e.out.held > 0 && !e.out.parked {
		e.out.silent = true // packets were being held for retransmission, but the kernel is gone
	}
	if !notify {
		e.noteHalfOpen()
	}
	e.out.hold(linger)
	e.drop()
	e.unlist()
	e.state, e.broken = ended, true
	e.dropProgram()
}
