package bridge

import (
	"encoding/binary"
	"errors"
	"time"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/sim/server"
)

// connectTimeout is about as long as Linux tries to connect. Clients time out sooner.
const connectTimeout = 2 * time.Minute

// link joins a client's socket to a connection of the simulated network. It implements
// env.ConnHandler.
type link struct {
	cluster *Cluster
	process *Process
	broker  *server.Node
	address env.Address
	socket  *socket
	// accepted receives the result of the dial, and is then set to nil.
	accepted chan<- bool
	conn     env.Conn // nil until the broker accepts

	// pending are the requests that await a response, oldest first. Request is nil for an API
	// that is not observed.
	pending []*Exchange
	// arrived has the responses that the observers have yet to see.
	arrived queue
	// request and response are frames that the observers have seen, and that a fault holds back.
	request, response []byte
	holds             int
	// throttled is set while conn is paused because the client does not read.
	throttled bool
	// draining is set once the client has closed its side.
	draining bool
	ended    bool
}

func (l *link) connect(t *task.Task, w *env.World) {
	limits := env.Options{FrameBytesMax: diskBytes, UnsentBytesMax: diskBytes}
	conn, err := w.Network.Dial(t, l.address, limits, l, t.Now().Plus(connectTimeout))
	switch {
	case err != nil:
		l.abort()
	case l.ended:
		conn.Close()
	default:
		l.conn = conn
		l.reportDial(true)
	}
}

func (l *link) reportDial(accepted bool) {
	if l.accepted != nil {
		l.accepted <- accepted
		l.accepted = nil
	}
}

// flows reports whether frames may cross the link now.
func (l *link) flows() bool {
	return l.conn != nil && !l.ended && l.holds == 0 && !l.process.Paused()
}

// open reports whether neither side has closed the link. The broker may not have accepted it yet.
func (l *link) open() bool { return !l.ended && !l.draining }

// onLoop calls fn on the event loop of the client's machine, as env.Conn requires.
func (l *link) onLoop(fn func()) {
	if l.process.Alive() && l.cluster.Err() == nil {
		l.process.node.Spawn(0, "bridge", func(*task.Task, *env.World) { fn() })
	}
}

// forwardRequests passes the client's requests to the simulated network, as far as it has space.
func (l *link) forwardRequests() {
	if !l.flows() || l.draining {
		return
	}
	for space := bufferBytes - l.conn.Unsent(); space > 0; {
		if l.request == nil {
			frame, closed := l.socket.requests.take(false)
			if closed {
				l.drain()
			}
			if frame == nil {
				return
			}
			l.cluster.activeAt = l.cluster.Now()
			if l.observeRequest(frame[lengthBytes:]) {
				l.request = frame
			}
		}
		if !l.flows() || l.request == nil {
			return
		}
		frame := l.request
		l.request = nil
		l.onLoop(func() { l.conn.Send([]env.Chunk{{Bytes: frame}}) })
		space -= int64(len(frame)) + requestCost
	}
}

// requestCost limits the small requests of one link in one tick, each of which starts a task.
const requestCost = 4 << 10

// drain closes the connection after the client's last request.
func (l *link) drain() {
	l.draining = true
	l.onLoop(l.conn.CloseAfterSend)
	if errors.Is(l.socket.readErr, errNotKafka) {
		l.cluster.Emit(Event{Kind: Notice, Who: l.process.Name,
			Text: "a connection is closed: " + errNotKafka.Error()})
	}
}

// forwardResponses passes the broker's responses to the client.
func (l *link) forwardResponses() {
	for l.flows() {
		if l.response != nil {
			l.socket.responses.put(l.response)
			l.response = nil
		}
		frame, closed := l.nextResponse()
		if closed {
			l.end()
		}
		if frame == nil {
			break
		}
		l.cluster.activeAt = l.cluster.Now()
		l.response = l.observeResponse(frame)
	}
	if l.throttled && !l.backlogged() {
		l.throttled = false
		l.onLoop(func() { l.conn.Pause(l.throttled) })
	}
}

// nextResponse is like queue.take. The response to a request that the broker has not seen takes its
// turn among the others.
func (l *link) nextResponse() (frame []byte, closed bool) {
	if len(l.pending) > 0 && l.pending[0].injected != nil {
		return l.pending[0].injected, false
	}
	return l.arrived.take(false)
}

func (l *link) backlogged() bool {
	return l.arrived.size()+l.socket.responses.size() >= bufferBytes
}

// Opened implements env.ConnHandler.
func (l *link) Opened(env.Conn) {}

// Received implements env.ConnHandler.
func (l *link) Received(conn env.Conn, f *env.Frame) {
	frame := make([]byte, lengthBytes, lengthBytes+len(f.Payload))
	binary.BigEndian.PutUint32(frame, uint32(len(f.Payload)))
	l.arrived.put(append(frame, f.Payload...))
	f.Release()
	if l.backlogged() {
		l.throttled = true
		conn.Pause(true)
	}
}

// Closed implements env.ConnHandler.
func (l *link) Closed(env.Conn, error) { l.arrived.close() }

// end closes the client's socket after the responses that have been passed to it.
func (l *link) end() {
	for _, o := range l.cluster.observers {
		if o.Closed != nil && !l.ended {
			o.Closed(Connection{l})
		}
	}
	l.ended = true
	l.pending = nil
	l.reportDial(false)
	l.socket.requests.close()
	l.socket.responses.close()
}

// abort closes both sides at once.
func (l *link) abort() {
	if l.conn != nil && !l.ended {
		l.onLoop(l.conn.Close)
	}
	l.end()
	l.socket.conn.Close()
}

func (l *link) finished() bool { return l.ended && l.socket.closed.Load() }
