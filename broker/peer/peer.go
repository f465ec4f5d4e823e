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
	// answerBytesMax is the longest answer that is taken: a fetch's bound on its records, one batch
	// that is larger, and what stands around them.
	answerBytesMax = 256 << 20
	// unsentBytesMax is how much may wait to leave: one request at a time is under way, or few.
	unsentBytesMax = 64 << 20
	// dialPatience is how long the first attempt to connect may take; each further one may take
	// twice as long. All who ask the other node wait for it, and one whose packets are lost for good
	// must not hold them up for as long as the first of them has time.
	dialPatience = time.Second
)

// ErrGone is wrapped by the error of a request whose answer will not come: it may have been done,
// or not, or may be done later.
var ErrGone = errors.New("no response from the peer")

// errInterrupted marks the requests of a connection that this node has closed.
var errInterrupted = errors.New("interrupted")

// Peer is another node, at an address. It belongs to the shard that made it.
type Peer struct {
	// LogIn, if set, is called for each connection, and again before its session ends.
	LogIn LogIn
	// TLS is env.Options.TLS for its connections.
	TLS string
	// OnProgress, if set, is called when more of an incomplete response has arrived. Requests check
	// for that several times within their timeout, and at least every ProgressInterval if it is set.
	OnProgress       func()
	ProgressInterval time.Duration
	// OnPartialFetch, if set, is called between tasks with the part of a Fetch response's body that
	// has arrived. The response may never complete.
	OnPartialFetch func(body []byte)

	world     *env.World
	address   env.Address
	formatter *kmsg.RequestFormatter
	// conn is nil before the first request, and after the connection has ended.
	conn *connection
	// dialing is set while a task connects or logs in, dialed tells others that it has ended.
	dialing bool
	dialed  task.Signal
	answers answerBuffer
	// clusterID and id are those of Expect; id is NoBroker without it.
	clusterID string
	id        kafka.BrokerID
	lazy      bool
	// apis and software are from the latest ApiVersions response.
	apis     []kmsg.ApiVersionsResponseApiKey
	software Software
	// dialAt is the earliest time for the next connection.
	dialAt        kafka.Instant
	responseBytes int
	// outage is nil while requests succeed.
	outage *outage
}

// New makes a peer that is asked under a name. It connects with the first request.
func New(world *env.World, address env.Address, name string) *Peer {
	return &Peer{world: world, address: address, id: kafka.NoBroker,
		responseBytes: responseBytesInitial,
		formatter:     kmsg.NewRequestFormatter(kmsg.FormatterClientID(name))}
}

// Address is where the peer is.
func (p *Peer) Address() env.Address { return p.address }

// Connected reports whether there is a connection now.
func (p *Peer) Connected() bool { return p.conn != nil }

// Ask sends a request, in the version that VersionFor selects, and waits for the response. The time
// until the deadline is a timeout on lack of progress: it restarts with each step of connecting,
// and while a large request or response is moving. What the response points to is the caller's,
// until it calls Recycle. Errors wrap ErrGone. Only ErrUnsupported may leave the connection open.
func (p *Peer) Ask(t *task.Task, q kmsg.Request, deadline kafka.Instant) (kmsg.Response, error) {
	timeout := deadline.Since(t.Now())
	c, err := p.connect(t, deadline)
	if err != nil {
		p.logFailure(t.Now(), err)
		return nil, fmt.Errorf("%w: connect to %s: %w", ErrGone, p.address, err)
	}
	version, err := p.VersionFor(q)
	if err != nil {
		if p.MaxVersion(q.Key()) < 0 && !c.served { // it may be the wrong listener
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
		// An answer that came late would be taken for another's.
		c.close()
		err = fmt.Errorf("%s to %s: %w", kmsg.NameForKey(q.Key()), p.address, err)
		p.logFailure(t.Now(), err)
		return nil, fmt.Errorf("%w: %w", ErrGone, err)
	}
	p.responded(c, timeout)
	return response, nil
}

// Recycle says that nothing points into any answer so far: the next one may overwrite them. It is
// for who is the peer's only user, and gets long answers.
func (p *Peer) Recycle() { p.answers.free = true }

// Close ends the connection, if there is one. Requests without an answer end with ErrGone.
func (p *Peer) Close() {
	if p.conn != nil {
		p.conn.close()
	}
}

// connect returns the connection, and makes it if there is none.
func (p *Peer) connect(t *task.Task, deadline kafka.Instant) (*connection, error) {
	timeout := deadline.Since(t.Now())
	for p.dialing {
		if err := p.dialed.Wait(t, deadline, "a connection to "+string(p.address)); err != nil {
			return nil, err
		}
	}
	if c := p.conn; c != nil && t.Now() >= c.expiresAt && len(c.pending) == 0 {
		c.close()
	}
	if p.conn != nil && t.Now() < p.conn.renewAt {
		return p.conn, nil
	}
	p.dialing = true
	defer func() {
		p.dialing = false
		p.dialed.Broadcast()
	}()
	if c := p.conn; c != nil {
		return c, p.logIn(t, c, timeout)
	}
	if t.Now() < p.dialAt {
		t.SleepUntil(min(p.dialAt, deadline))
	}
	options := env.Options{FrameBytesMax: answerBytesMax, UnsentBytesMax: unsentBytesMax, TLS: p.TLS}
	for patience := dialPatience; ; patience *= 2 {
		c := &connection{peer: p, expiresAt: kafka.Never}
		until := min(deadline, t.Now().Plus(patience))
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
		return c, p.logIn(t, c, timeout)
	}
}

// connection is one connection to a peer. It implements env.Door.
type connection struct {
	peer    *Peer
	conn    env.Conn
	frame   []byte
	next    int32
	pending []*call
	// inPlace is set if the current frame is read directly into Peer.answers.
	inPlace bool
	// woken is the value of next after the last Wake, which limits it to one per request.
	woken int32
	// renewAt is from when on it has to log in again before it sends.
	renewAt kafka.Instant
	// expiresAt is when it is replaced, see unverifiedLifetime.
	expiresAt kafka.Instant
	// responded is set by its first response to Ask, served once that is of the expected node.
	responded, served bool
}

// call is a request, and the answer to come.
type call struct {
	request       kmsg.Request
	correlation   int32
	answer        task.Future[kmsg.Response]
	responseBytes int
}

func (c *connection) send(formatter *kmsg.RequestFormatter, q kmsg.Request) *call {
	sent := &call{request: q, correlation: c.next}
	c.next++
	c.frame = formatter.AppendRequest(c.frame[:0], q, sent.correlation)
	c.pending = append(c.pending, sent)
	c.conn.Send([]env.Chunk{{Bytes: c.frame}}) // which copies it
	return sent
}

func (c *connection) close() {
	c.conn.Close()
	c.end(fmt.Errorf("%w: %w", errInterrupted, env.ErrClosed))
}

// end lets everybody know who waits. The peer makes another connection when it is asked again.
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
		waiting.answer.Resolve(nil, cause)
	}
}

// Opened implements env.Door; it is not called for connections that were dialed.
func (c *connection) Opened(env.Conn) {}

// Closed implements env.Door.
func (c *connection) Closed(_ env.Conn, cause error) { c.end(cause) }

// Received implements env.Door. Answers come in the order of their requests.
func (c *connection) Received(_ env.Conn, frame *env.Frame) {
	answer := frame.Payload // the decoded response points into it
	if !c.inPlace {
		answer = c.peer.answers.copyOf(answer)
	}
	c.inPlace = false
	frame.Release()
	if len(c.pending) == 0 {
		c.close()
		return
	}
	first := c.pending[0]
	response, err := decode(first, answer)
	if err != nil {
		c.conn.Close()
		c.end(err)
		return
	}
	c.pending = c.pending[1:]
	first.responseBytes = len(answer)
	first.answer.Resolve(response, nil)
}

// errAnswer means that what came is not the answer that was due.
var errAnswer = errors.New("cannot decode the response")

const apiVersions = 18

// bodyOf checks and removes a response header. That of ApiVersions never has tags (KIP-511).
func bodyOf(to *call, answer []byte) (body []byte, ok bool) {
	if len(answer) < 4 || int32(binary.BigEndian.Uint32(answer)) != to.correlation {
		return nil, false
	}
	if to.request.IsFlexible() && to.request.Key() != apiVersions {
		return bytes.CutPrefix(answer[4:], []byte{0})
	}
	return answer[4:], true
}

// decode decodes the response to a call.
func decode(to *call, answer []byte) (kmsg.Response, error) {
	body, ok := bodyOf(to, answer)
	if !ok {
		return nil, errAnswer
	}
	response := to.request.ResponseKind()
	response.SetVersion(to.request.GetVersion())
	if to.request.Key() == apiVersions && len(body) >= 2 &&
		kafka.ErrorCode(binary.BigEndian.Uint16(body)) == kafka.ErrUnsupportedVersion {
		response.SetVersion(0)
	}
	if err := response.ReadFrom(body); err != nil {
		return nil, fmt.Errorf("%w: %w", errAnswer, err)
	}
	return response, nil
}
