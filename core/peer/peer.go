package peer

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

const (
	// responseFrameBytesMax limits the size of a response. It covers a Fetch's record limit, one
	// oversized batch and the surrounding fields.
	responseFrameBytesMax = 256 << 20
	// unsentBytesMax limits the send queue. At most a few requests are in flight.
	unsentBytesMax = 64 << 20
	// initialDialTimeout is the timeout of the first connection attempt. It doubles with each retry.
	// The timeout is short because all requests to the peer wait for the attempt. With a long one,
	// lost packets would block them all until the first request's deadline.
	initialDialTimeout = time.Second
)

// ErrGone is wrapped by the error of a request that will get no response. The outcome is unknown:
// the peer may have executed the request, or may still do so.
var ErrGone = errors.New("no response from the peer")

// errInterrupted marks the requests of a connection that this node has closed.
var errInterrupted = errors.New("interrupted")

// Peer is a client for one address of another node. It belongs to the shard that created it.
type Peer struct {
	// Authenticator, if set, is called for each new connection, and again before its session expires.
	Authenticator Authenticator
	// Prepare replaces Authenticator if the credentials come from an outside service. While it fails,
	// an open connection is used until its session ends.
	Prepare Prepare
	// TLS is passed as env.Options.TLS when the Peer dials.
	TLS string
	// OnProgress, if set, is called when more of an incomplete response has arrived. A request polls
	// for progress several times within its timeout, and at least every ProgressInterval if that is
	// set.
	OnProgress       func()
	ProgressInterval time.Duration
	// OnPartialFetch, if set, is called between tasks with the part of a Fetch response's body that
	// has arrived. The response may never complete.
	OnPartialFetch func(body []byte)
	// HasShutDown, if set, reports whether a node is known to have shut down on purpose. Its absence
	// then causes no warning.
	HasShutDown func(kafka.BrokerID) bool

	world     *env.World
	address   env.Address
	formatter *kmsg.RequestFormatter
	// conn is nil before the first request and after the connection has closed.
	conn *connection
	// dialing is set while a task connects or authenticates. dialed is notified when it finishes.
	dialing   bool
	dialed    task.Signal
	responses responseBuffer
	// clusterID and id are set by Expect. By default id is NoBroker.
	clusterID string
	id        kafka.BrokerID
	lazy      bool
	// apis, features and software are from the latest ApiVersions response.
	apis     []kmsg.ApiVersionsResponseApiKey
	features []kmsg.ApiVersionsResponseSupportedFeature
	software Software
	// dialAt is the earliest time for the next connection.
	dialAt        kafka.Instant
	responseBytes int
	// outage is nil while requests succeed.
	outage *outage
}

// New creates a Peer that uses name as its client ID. It connects on the first request.
func New(world *env.World, address env.Address, name string) *Peer {
	return &Peer{world: world, address: address, id: kafka.NoBroker,
		responseBytes: responseBytesInitial,
		formatter:     kmsg.NewRequestFormatter(kmsg.FormatterClientID(name))}
}

// Address returns the peer's address.
func (p *Peer) Address() env.Address { return p.address }

// Connected reports whether a connection is open.
func (p *Peer) Connected() bool { return p.conn != nil }

// Request sends a request, in the version that VersionFor selects, and waits for the response. The
// caller owns the response's memory until it calls Recycle.
//
// The deadline is not absolute. The time from the call to the deadline is used as an inactivity
// timeout, which restarts after each step of connecting and whenever more of a large request or
// response is transferred.
//
// Errors wrap ErrGone. After a request has failed in flight, the connection is closed.
func (p *Peer) Request(
	t *task.Task, q kmsg.Request, deadline kafka.Instant,
) (kmsg.Response, error) {
	timeout := deadline.Since(t.Now())
	c, err := p.connect(t, deadline)
	if err != nil {
		p.logFailure(t.Now(), err)
		return nil, fmt.Errorf("%w: connect to %s: %w", ErrGone, p.address, err)
	}
	version, err := p.VersionFor(q)
	if err != nil {
		// The peer lacks this API, so the address may be that of the wrong listener.
		if p.MaxVersion(q.Key()) < 0 && !c.served {
			c.close()
			p.logFailure(t.Now(), err)
		}
		return nil, fmt.Errorf("%w: %w", ErrGone, err)
	}
	if version != q.GetVersion() {
		defer q.SetVersion(q.GetVersion())
		q.SetVersion(version)
	}
	response, err := c.roundTrip(t, q, timeout)
	if err != nil {
		// Close the connection, or a late response would be matched with the wrong request.
		c.close()
		err = fmt.Errorf("%s to %s: %w", kmsg.NameForKey(q.Key()), p.address, err)
		p.logFailure(t.Now(), err)
		return nil, fmt.Errorf("%w: %w", ErrGone, err)
	}
	p.responded(c, timeout)
	return response, nil
}

// Recycle lets the next response overwrite the memory of earlier ones, which must no longer be
// referenced. It is meant for a caller that is the Peer's only user and receives large responses.
func (p *Peer) Recycle() { p.responses.free = true }

// Close closes the connection, if any. In-flight requests fail with ErrGone.
func (p *Peer) Close() {
	if p.conn != nil {
		p.conn.close()
	}
}

// connect returns an authenticated connection, and dials if necessary.
func (p *Peer) connect(t *task.Task, deadline kafka.Instant) (*connection, error) {
	p.discountIdleTime(t.Now())
	timeout := deadline.Since(t.Now())
	for p.dialing {
		if err := p.dialed.Wait(t, deadline, "a connection to "+string(p.address)); err != nil {
			return nil, err
		}
	}
	if c := p.conn; c != nil && t.Now() < c.renewAt && (t.Now() < c.expiresAt || len(c.pending) > 0) {
		return c, nil
	}
	p.dialing = true
	defer func() {
		p.dialing = false
		p.dialed.Broadcast()
	}()
	if p.conn != nil && p.Prepare != nil {
		p.keepUsable(t, p.conn, deadline)
	}
	if c := p.conn; c != nil && t.Now() >= c.expiresAt && len(c.pending) == 0 {
		c.close()
	}
	if c := p.conn; c != nil {
		if t.Now() < c.renewAt {
			return c, nil
		}
		return c, p.authenticate(t, c, timeout)
	}
	if t.Now() < p.dialAt {
		t.SleepUntil(min(p.dialAt, deadline))
	}
	options := env.Options{FrameBytesMax: responseFrameBytesMax, UnsentBytesMax: unsentBytesMax,
		TLS: p.TLS}
	for dialTimeout := initialDialTimeout; ; dialTimeout *= 2 {
		c := &connection{peer: p, expiresAt: kafka.Never}
		until := min(deadline, t.Now().Plus(dialTimeout))
		conn, err := p.world.Network.Dial(t, p.address, options, c, until)
		if errors.Is(err, env.ErrTimedOut) && t.Now() < deadline {
			continue
		}
		if err != nil {
			return nil, err
		}
		c.conn, p.conn = conn, c
		if err := p.negotiate(t, c, p.id != kafka.NoBroker && !p.lazy, timeout); err != nil {
			return nil, err
		}
		return c, p.authenticate(t, c, timeout)
	}
}

// connection is one connection to a peer. It implements env.ConnHandler, the network's callback
// interface.
type connection struct {
	peer    *Peer
	conn    env.Conn
	frame   []byte
	next    int32
	pending []*call
	// inPlace is set if the current frame is read directly into Peer.responses.
	inPlace bool
	// woken is the value of next after the last Wake. It limits Wake to once per request.
	woken int32
	session
	// expiresAt is when the connection is replaced; see unverifiedLifetime.
	expiresAt kafka.Instant
	// responded is set by the first response to Request. served is set once that response is known to
	// come from the expected node.
	responded, served bool
}

// call is an in-flight request and its future response.
type call struct {
	request       kmsg.Request
	correlation   int32
	response      task.Future[kmsg.Response]
	responseBytes int
}

func (c *connection) send(formatter *kmsg.RequestFormatter, q kmsg.Request) *call {
	sent := &call{request: q, correlation: c.next}
	c.next++
	c.frame = formatter.AppendRequest(c.frame[:0], q, sent.correlation)
	c.pending = append(c.pending, sent)
	if c.frame == nil {
		c.conn.Close()
		c.end(errors.New("a string in the request is too long"))
		return sent
	}
	c.conn.Send([]env.Chunk{{Bytes: c.frame}}) // Send copies the frame
	return sent
}

func (c *connection) close() {
	c.conn.Close()
	c.end(fmt.Errorf("%w: %w", errInterrupted, env.ErrClosed))
}

// end fails all pending calls. The next request opens a new connection.
func (c *connection) end(cause error) {
	if c.peer.conn == c {
		c.peer.conn = nil
		if names, ok := c.peer.world.Network.(env.Resolver); ok && !c.served {
			names.Demote(c.peer.address, c.conn.Remote())
		}
	}
	if cause == nil {
		cause = env.ErrClosed
	}
	pending := c.pending
	c.pending = nil
	for _, waiting := range pending {
		waiting.response.Resolve(nil, cause)
	}
}

// Opened implements env.ConnHandler; it is not called for connections that were dialed.
func (c *connection) Opened(env.Conn) {}

// Closed implements env.ConnHandler.
func (c *connection) Closed(_ env.Conn, cause error) { c.end(cause) }

// Received implements env.ConnHandler. Responses arrive in request order.
func (c *connection) Received(_ env.Conn, frame *env.Frame) {
	payload := frame.Payload // the decoded response keeps references to payload
	if !c.inPlace {
		payload = c.peer.responses.copyOf(payload)
	}
	c.inPlace = false
	frame.Release()
	if len(c.pending) == 0 {
		c.close()
		return
	}
	first := c.pending[0]
	response, err := decode(first, payload)
	if err != nil {
		c.conn.Close()
		c.end(err)
		return
	}
	c.pending = c.pending[1:]
	first.responseBytes = len(payload)
	first.response.Resolve(response, nil)
}

// errBadResponse means that a response is malformed or does not match its request.
var errBadResponse = errors.New("cannot decode the response")

const apiVersions = 18

// bodyOf validates and strips a response header. The ApiVersions header never has tags (KIP-511).
func bodyOf(to *call, payload []byte) (body []byte, ok bool) {
	if len(payload) < 4 || int32(binary.BigEndian.Uint32(payload)) != to.correlation {
		return nil, false
	}
	if to.request.IsFlexible() && to.request.Key() != apiVersions {
		return bytes.CutPrefix(payload[4:], []byte{0})
	}
	return payload[4:], true
}

// decode decodes the response to a call.
func decode(to *call, payload []byte) (kmsg.Response, error) {
	body, ok := bodyOf(to, payload)
	if !ok {
		return nil, errBadResponse
	}
	response := to.request.ResponseKind()
	response.SetVersion(to.request.GetVersion())
	if to.request.Key() == apiVersions && len(body) >= 2 &&
		kafka.ErrorCode(binary.BigEndian.Uint16(body)) == kafka.ErrUnsupportedVersion {
		response.SetVersion(0)
	}
	if err := response.ReadFrom(body); err != nil {
		return nil, fmt.Errorf("%w: %w", errBadResponse, err)
	}
	return response, nil
}
