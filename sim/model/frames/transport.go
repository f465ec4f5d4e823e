package frames

import (
	"encoding/binary"
	"errors"
	"fmt"

	"odradek/core/kafka"
	"odradek/core/wire"
	scripts "odradek/jepsen/oracle"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Transport wraps a jepsen/oracle transport and checks every response.
type Transport struct {
	scripts.Transport
	// Check checks the traffic of all connections.
	Check *model.Checker
	// Wrong is called with each mismatch.
	Wrong func(error)
	// Before, if set, is called with each response before it is checked, unless other requests are in
	// flight.
	Before func(x *model.Exchange)
	// Now returns the monotonic time.
	Now func() kafka.Instant
	// Wall returns the broker's wall clock time.
	Wall func() kafka.Timestamp
	// lost is set once errLost has been reported.
	lost bool
}

// Connect implements scripts.Transport.
func (t *Transport) Connect() (scripts.Conn, error) {
	inner, err := t.Transport.Connect()
	if err != nil {
		return nil, err
	}
	return &conn{Conn: inner, transport: t}, nil
}

// conn tracks a connection's requests until their responses arrive.
type conn struct {
	scripts.Conn
	transport *Transport
	pending   []*model.Exchange
}

// Send implements scripts.Conn.
func (c *conn) Send(frame []byte) error {
	x, err := parse(frame)
	if err != nil {
		x = nil // malformed requests are not checked
	} else {
		x.Called, x.WallFrom = c.transport.Now(), c.transport.Wall()
		c.transport.Check.Sent(x)
	}
	c.pending = append(c.pending, x)
	return c.Conn.Send(frame)
}

// Receive implements scripts.Conn.
func (c *conn) Receive() (reply []byte, closed bool, err error) {
	reply, closed, err = c.Conn.Receive()
	if err != nil {
		return reply, closed, err
	}
	for len(c.pending) > 0 && c.pending[0] != nil && expectsNoResponse(c.pending[0].Request) {
		c.markProcessed(c.pending[0])
		c.pending = c.pending[1:]
	}
	if closed {
		c.abandonPending()
		return reply, closed, err
	}
	if len(c.pending) == 0 {
		return reply, closed, err
	}
	x := c.pending[0]
	c.pending = c.pending[1:]
	if x == nil {
		return reply, closed, err
	}
	x.Returned, x.WallUntil = c.transport.Now(), c.transport.Wall()
	if x.Seen, err = parseResponse(x.Request, reply); err != nil {
		x.Seen = nil
		c.transport.report(c.transport.Check.OnNoResponse(x))
		return reply, closed, nil // the script decodes the reply too, and reports the error
	}
	if c.transport.Before != nil && c.transport.Check.Open() == 1 {
		c.transport.Before(x)
	}
	c.transport.report(c.transport.Check.OnResponse(x))
	return reply, closed, nil
}

// markProcessed tells the judge that the broker has processed a Produce with acks=0. The client
// knows this once a later request gets its response, or the broker closes the connection to signal
// an error.
func (c *conn) markProcessed(x *model.Exchange) {
	x.Silent, x.Returned, x.WallUntil = true, c.transport.Now(), c.transport.Wall()
	c.transport.report(c.transport.Check.OnResponse(x))
}

// Close implements scripts.Conn.
func (c *conn) Close() {
	c.abandonPending()
	c.Conn.Close()
}

// abandonPending records that the pending requests will get no response.
func (c *conn) abandonPending() {
	for _, x := range c.pending {
		if x != nil {
			c.transport.report(c.transport.Check.OnNoResponse(x))
		}
	}
	c.pending = nil
}

// errLost reports that the judge has stopped checking.
var errLost = errors.New("too much is possible for the judge to say what is right")

// report passes a mismatch to Wrong. It also reports when the judge has too many possible states to
// continue, because the judge would otherwise accept everything silently.
func (t *Transport) report(wrong error) {
	if wrong != nil {
		t.Wrong(wrong)
	}
	if t.Check.Lost() && !t.lost {
		t.Wrong(errLost)
	}
	t.lost = t.Check.Lost()
}

// expectsNoResponse reports whether a request is a Produce with acks=0.
func expectsNoResponse(request kmsg.Request) bool {
	produce, is := request.(*kmsg.ProduceRequest)
	return is && produce.Acks == 0
}

// parse decodes a complete request frame.
func parse(frame []byte) (*model.Exchange, error) {
	if len(frame) < 14 || int(binary.BigEndian.Uint32(frame)) != len(frame)-4 {
		return nil, errors.New("not a frame")
	}
	key := int16(binary.BigEndian.Uint16(frame[4:]))
	version := int16(binary.BigEndian.Uint16(frame[6:]))
	request := kmsg.RequestForKey(key)
	if request == nil {
		return nil, fmt.Errorf("no API has key %d", key)
	}
	request.SetVersion(version)
	body := frame[14:]
	x := &model.Exchange{Request: request}
	if length := int(int16(binary.BigEndian.Uint16(frame[12:]))); length >= 0 {
		if length > len(body) {
			return nil, errors.New("the client's id is cut")
		}
		x.ClientID, body = string(body[:length]), body[length:]
	}
	if request.IsFlexible() {
		if len(body) == 0 || body[0] != 0 {
			return nil, errors.New("tags in the header")
		}
		body = body[1:]
	}
	return x, request.ReadFrom(body)
}

// parseResponse decodes a frame, without its length prefix, as the response to a request.
func parseResponse(request kmsg.Request, reply []byte) (kmsg.Response, error) {
	response := request.ResponseKind()
	response.SetVersion(request.GetVersion())
	header := 4
	if response.IsFlexible() && response.Key() != wire.KeyAPIVersions {
		header++
	}
	if len(reply) < header {
		return nil, errors.New("cut")
	}
	return response, response.ReadFrom(reply[header:])
}
