package envtest

import (
	"encoding/binary"
	"fmt"
	"strings"

	"odradek/core/env"
)

// anyPort selects a free port.
const anyPort env.Address = "127.0.0.1:0"

// ample returns limits that no case reaches by accident.
func ample() env.Options {
	return env.Options{FrameBytesMax: 16 << 20, UnsentBytesMax: 64 << 20}
}

// handler is an env.ConnHandler, the handler for connection events, that records every event.
type handler struct {
	s      *Scene
	opened []env.Conn
	// frames are the payloads received on all connections, in order.
	frames []string
	// held collects the received frames while hold is set. The test must release them.
	held  []*env.Frame
	hold  bool
	ended []ending
	// onFrame, if set, is called with each frame before it is recorded.
	onFrame func(c env.Conn, payload []byte)
	// onOpen, if set, is called with each accepted connection.
	onOpen func(c env.Conn)
}

type ending struct {
	conn  env.Conn
	cause error
}

func (s *Scene) handler() *handler { return &handler{s: s} }

func (d *handler) Opened(c env.Conn) {
	d.opened = append(d.opened, c)
	if d.onOpen != nil {
		d.onOpen(c)
	}
}

func (d *handler) Received(c env.Conn, frame *env.Frame) {
	if d.endingOf(c) != nil {
		d.s.tb.Errorf("a frame was delivered after Closed")
	}
	if d.onFrame != nil {
		d.onFrame(c, frame.Payload)
	}
	d.frames = append(d.frames, string(frame.Payload))
	if d.hold {
		d.held = append(d.held, frame)
		return
	}
	frame.Release()
}

func (d *handler) Closed(c env.Conn, cause error) {
	if d.endingOf(c) != nil {
		d.s.tb.Errorf("Closed was called twice")
	}
	d.ended = append(d.ended, ending{c, cause})
}

func (d *handler) endingOf(c env.Conn) *ending {
	for i := range d.ended {
		if d.ended[i].conn == c {
			return &d.ended[i]
		}
	}
	return nil
}

// release releases the oldest held frame.
func (d *handler) release() {
	d.held[0].Release()
	d.held = d.held[1:]
}

// awaitFrames waits until count frames have been received in total.
func (d *handler) awaitFrames(count int) {
	d.s.tb.Helper()
	d.s.until(fmt.Sprintf("%d frames, got %d", count, len(d.frames)), func() bool {
		return len(d.frames) >= count
	})
	d.s.That(len(d.frames) == count, "%d frames, want %d", len(d.frames), count)
}

// awaitEnd waits for a connection to close and returns the cause.
func (d *handler) awaitEnd(c env.Conn) error {
	d.s.tb.Helper()
	d.s.until("the end of a connection", func() bool { return d.endingOf(c) != nil })
	return d.endingOf(c).cause
}

// awaitOpened waits for the count-th incoming connection.
func (d *handler) awaitOpened(count int) env.Conn {
	d.s.tb.Helper()
	d.s.until("a connection", func() bool { return len(d.opened) >= count })
	return d.opened[count-1]
}

// received checks the payloads of all frames so far.
func (d *handler) received(want ...string) {
	d.s.tb.Helper()
	d.awaitFrames(len(want))
	for i := range want {
		if d.frames[i] != want[i] {
			d.s.Fatalf("frame %d is %s, want %s", i,
				brief([]byte(d.frames[i])), brief([]byte(want[i])))
		}
	}
}

// pair is a loopback connection with both ends on one shard.
type pair struct {
	s        *Scene
	listener env.Listener
	server   *handler
	client   *handler
	accepted env.Conn
	dialled  env.Conn
}

// connect listens with options and dials once.
func (s *Scene) connect(options env.Options) *pair {
	s.tb.Helper()
	p := s.listen(options)
	p.dialled = p.dial()
	p.accepted = p.server.awaitOpened(1)
	return p
}

func (s *Scene) listen(options env.Options) *pair {
	s.tb.Helper()
	p := &pair{s: s, server: s.handler(), client: s.handler()}
	var err error
	p.listener, err = s.World.Network.Listen(anyPort, options, p.server)
	s.Must(err)
	return p
}

func (p *pair) dial() env.Conn {
	p.s.tb.Helper()
	c, err := p.s.World.Network.Dial(p.s.T, p.listener.Address(), ample(), p.client, p.s.deadline())
	p.s.Must(err)
	return c
}

// done closes both ends and the listener, and waits until both ends have reported Closed.
func (p *pair) done() {
	p.s.tb.Helper()
	for _, c := range []env.Conn{p.dialled, p.accepted} {
		if c != nil {
			c.Close()
		}
	}
	if p.dialled != nil {
		p.client.awaitEnd(p.dialled)
	}
	if p.accepted != nil {
		p.server.awaitEnd(p.accepted)
	}
	p.listener.Close()
}

// framed returns a payload with its length prefix.
func framed(payload string) []byte {
	p := binary.BigEndian.AppendUint32(nil, uint32(len(payload)))
	return append(p, payload...)
}

// send sends each payload as one framed chunk.
func send(c env.Conn, payloads ...string) {
	for _, payload := range payloads {
		c.Send([]env.Chunk{{Bytes: framed(payload)}})
	}
}

// sendRaw sends bytes without a length prefix.
func sendRaw(c env.Conn, raw ...byte) { c.Send([]env.Chunk{{Bytes: raw}}) }

// closedOrReset accepts a clean close or a reset. Either can occur when the peer closes with data
// in flight.
func (s *Scene) closedOrReset(cause error) {
	s.tb.Helper()
	if cause != nil {
		s.Want(cause, env.ErrReset)
	}
}

func joined(lines []string) string { return strings.Join(lines, "|") }
