package clienttest

import (
	"encoding/binary"

	"odradek/core/env"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// bytesMax limits the request size and a connection's unsent bytes.
const bytesMax = 1 << 20

// Request is a request that awaits its response.
type Request struct {
	Request     kmsg.Request
	from        *connection
	correlation uint32
	response    kmsg.Response
}

// connection holds a connection's pending requests, oldest first.
type connection struct {
	conn    env.Conn
	pending []*Request
}

// Serve listens on an address and calls handle for every request. It panics on a malformed request,
// which is a bug in the client under test.
func Serve(w *env.World, at env.Address, handle func(q *Request)) {
	_, err := w.Network.Listen(at, env.Options{FrameBytesMax: bytesMax, UnsentBytesMax: bytesMax},
		connHandler(handle))
	if err != nil {
		panic(err)
	}
}

// Respond supplies the response, and may be called after the handler has returned. Responses are
// sent in request order.
func (q *Request) Respond(response kmsg.Response) {
	q.response = response
	for len(q.from.pending) > 0 && q.from.pending[0].response != nil {
		first := q.from.pending[0]
		q.from.pending = q.from.pending[1:]
		payload := binary.BigEndian.AppendUint32(nil, first.correlation)
		if first.Request.IsFlexible() {
			payload = append(payload, 0)
		}
		payload = first.response.AppendTo(payload)
		frame := binary.BigEndian.AppendUint32(nil, uint32(len(payload)))
		q.from.conn.Send([]env.Chunk{{Bytes: append(frame, payload...)}})
	}
}

// connHandler adapts a request handler to env.ConnHandler, the callbacks through which the network
// reports connections and frames.
type connHandler func(q *Request)

// Opened implements env.ConnHandler.
func (connHandler) Opened(c env.Conn) { c.Attach(&connection{conn: c}) }

// Closed implements env.ConnHandler.
func (connHandler) Closed(env.Conn, error) {}

// Received implements env.ConnHandler.
func (d connHandler) Received(c env.Conn, frame *env.Frame) {
	p := append([]byte(nil), frame.Payload...)
	frame.Release()
	request := kmsg.RequestForKey(int16(binary.BigEndian.Uint16(p)))
	request.SetVersion(int16(binary.BigEndian.Uint16(p[2:])))
	from := c.Attached().(*connection)
	q := &Request{Request: request, from: from, correlation: binary.BigEndian.Uint32(p[4:])}
	from.pending = append(from.pending, q)
	// skip the header, assuming that the client ID is not null
	body := p[10+binary.BigEndian.Uint16(p[8:]):]
	if request.IsFlexible() {
		body = body[1:]
	}
	if err := request.ReadFrom(body); err != nil {
		panic(err)
	}
	d(q)
}
