package client

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// frameBytesMax limits the response size. It exceeds any simulated client's fetch size.
const frameBytesMax = 128 << 20

// ErrGone is wrapped by the error of a call whose connection closed before the response arrived.
// The request may or may not have taken effect, and may still do so later.
var ErrGone = errors.New("connection closed")

// Options configures a connection.
type Options struct {
	// World is the environment of the client's shard.
	World *env.World
	// ClientID is sent in request headers.
	ClientID string
	// Latin1 makes the client send invalid UTF-8 in place of each U+FFFD (Unreadable) in its strings.
	Latin1 bool
	// Healed reports whether all faults have ended. A connection opened after that is called sound:
	// the broker must respond to every request on it. If Healed is nil, no connection is sound.
	Healed func() bool
	// CredentialsAt returns the credentials that Dial uses for an address. A nil function or result
	// disables authentication.
	CredentialsAt func(env.Address) *config.Login
	// Stamp returns the sequence numbers for requests and responses; see Call. Required.
	Stamp func() int64
	// Complain is called when a broker violates the protocol. Required.
	Complain func(sentence string)
	// Unthrottled means that the client has no quota, so any throttle time is a violation.
	Unthrottled bool
	// Timeouts, if set, chooses the timeouts of each connection that a Client opens while faults are
	// active. They replace DialTimeout and Patience.
	Timeouts func() (dial, request time.Duration)
	// Observe, if set, is called with every response and its latency. The latency is measured from
	// when the request was sent, or from the previous response on the connection if that is later.
	Observe func(call *Call, response kmsg.Response, latency time.Duration)
	// Watch, if set, is called before each connection attempt. It may return nil.
	Watch func(to env.Address) Watcher
}

// Watcher observes the traffic of one connection. It must not use the connection.
type Watcher interface {
	// Sent is called for each request, with the arguments of Conn.Send.
	Sent(r kmsg.Request, expectResponse bool)
	// Received is called with the response to the oldest request that expects one.
	Received(kmsg.Response)
	// Misused is called when the client sends raw bytes or stops reading.
	Misused()
	// Ended is called once. The cause is env.ErrClosed if the client has closed the connection, and
	// nil if the broker has closed it without a reset.
	Ended(cause error)
}

func (o *Options) healed() bool { return o.Healed != nil && o.Healed() }

func (o *Options) complain(format string, args ...any) { o.Complain(fmt.Sprintf(format, args...)) }

const (
	// RequestTimeout is the request timeout while faults are active. soundTimeout applies on a sound
	// connection, where exceeding it is a violation.
	RequestTimeout = 2 * time.Second
	soundTimeout   = 30 * time.Second
)

// Conn is a connection to a broker. Requests may be pipelined.
type Conn struct {
	options     Options
	conn        env.Conn
	formatter   *kmsg.RequestFormatter
	correlation int32
	// broker is the peer's ID if a Client has set it, or NoBroker.
	broker kafka.BrokerID
	// sound is set if the connection was opened after all faults ended. An older connection may be
	// half-open.
	sound bool
	// timeout bounds the wait for a response while faults are active.
	timeout time.Duration
	// waitingSince is when the first call in pending reached the front of the queue.
	waitingSince kafka.Instant
	// sawNotLeader is set when a response contains NOT_LEADER_OR_FOLLOWER.
	sawNotLeader bool
	// frame is the buffer for encoding requests.
	frame []byte
	// pending are the calls awaiting a response, oldest first.
	pending []*Call
	// err is why the connection ended.
	err error
	// watcher is the result of Options.Watch, or nil.
	watcher Watcher
}

// Call is a request and its eventual response.
type Call struct {
	Request kmsg.Request
	// Called and Returned are the sequence numbers (Options.Stamp) of the request and the response.
	// Returned is 0 until the response arrives.
	Called, Returned int64
	correlation      int32
	conn             *Conn
	future           task.Future[kmsg.Response]
}

// Dial connects to a broker; the deadline bounds the wait.
func Dial(t *task.Task, o Options, to env.Address, deadline kafka.Instant) (*Conn, error) {
	name := o.ClientID
	if o.Latin1 {
		name = strings.ReplaceAll(name, Unreadable, invalidSequences[0])
	}
	c := &Conn{options: o, formatter: kmsg.NewRequestFormatter(kmsg.FormatterClientID(name)),
		broker: kafka.NoBroker, timeout: RequestTimeout}
	if o.Watch != nil {
		c.watcher = o.Watch(to)
	}
	limits := env.Options{FrameBytesMax: frameBytesMax, UnsentBytesMax: frameBytesMax}
	conn, err := o.World.Network.Dial(t, to, limits, (*connHandler)(c), deadline)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", to, err)
	}
	c.conn = conn
	c.sound = o.healed()
	if o.CredentialsAt != nil && o.CredentialsAt(to) != nil {
		if _, err := c.SASL(t, *o.CredentialsAt(to)).Authenticate(); err != nil {
			c.Close()
			return nil, fmt.Errorf("authenticate to %s: %w", to, err)
		}
	}
	return c, nil
}

// Broker returns the peer's ID, or NoBroker if it is unknown.
func (c *Conn) Broker() kafka.BrokerID { return c.broker }

// Sound reports whether the broker must respond; see Options.Healed.
func (c *Conn) Sound() bool { return c.sound }

// Err returns nil while the connection is open, and then an error that wraps ErrGone.
func (c *Conn) Err() error { return c.err }

// Send sends a request without waiting. expectResponse is false for Produce with acks=0, whose call
// never completes.
func (c *Conn) Send(r kmsg.Request, expectResponse bool) *Call {
	c.correlation++
	call := &Call{Request: r, conn: c, correlation: c.correlation, Called: c.options.Stamp()}
	if c.err != nil {
		call.future.Resolve(nil, c.err)
		return call
	}
	c.frame = c.encode(r, call.correlation)
	assert.That(c.frame != nil, "a request with an oversized string is sent with SendRaw")
	if len(c.pending) == 0 {
		c.waitingSince = c.options.World.Loop.Now()
	}
	if expectResponse {
		c.pending = append(c.pending, call)
	}
	if c.watcher != nil {
		c.watcher.Sent(r, expectResponse)
	}
	c.conn.Send([]env.Chunk{{Bytes: c.frame}}) // Send copies the frame
	return call
}

// encode returns a request's frame.
func (c *Conn) encode(r kmsg.Request, correlation int32) []byte {
	if !c.options.Latin1 {
		return c.formatter.AppendRequest(c.frame[:0], r, correlation)
	}
	letter := invalidSequences[int(correlation)%len(invalidSequences)]
	replaceTexts(reflect.ValueOf(r), Unreadable, letter)
	frame := c.formatter.AppendRequest(c.frame[:0], r, correlation)
	replaceTexts(reflect.ValueOf(r), letter, Unreadable)
	return frame
}

// SendRaw sends bytes that need not form a frame. Any response to them is reported as a violation.
func (c *Conn) SendRaw(p []byte) {
	if c.err == nil {
		c.reportMisuse()
		c.conn.Send([]env.Chunk{{Bytes: p}})
	}
}

// Pause stops or resumes reading. Unread responses accumulate at the broker.
func (c *Conn) Pause(paused bool) {
	if c.err == nil {
		c.reportMisuse()
		c.conn.Pause(paused)
	}
}

func (c *Conn) reportMisuse() {
	if c.watcher != nil {
		c.watcher.Misused()
	}
}

// Deadline returns the deadline for a request sent now.
func (c *Conn) Deadline(t *task.Task) kafka.Instant {
	if c.sound {
		return t.Now().Plus(soundTimeout)
	}
	if c.options.healed() {
		return t.Now().Plus(RequestTimeout)
	}
	return t.Now().Plus(c.timeout)
}

// Call sends a request and waits for the response; see Await.
func (c *Conn) Call(t *task.Task, r kmsg.Request) (*Call, kmsg.Response) {
	call := c.Send(r, true)
	return call, c.Await(t, call, 0)
}

// Await waits for a call's response until Deadline plus extra. It returns nil if the outcome is
// unknown, and then closes the connection so that a late response cannot be mistaken for another
// call's.
func (c *Conn) Await(t *task.Task, call *Call, extra time.Duration) kmsg.Response {
	response, err := call.Await(t, c.Deadline(t).Plus(extra))
	if errors.Is(err, task.ErrDeadline) {
		c.GiveUp(call)
	}
	if err != nil {
		c.Close()
		return nil
	}
	return response
}

// GiveUp closes the connection after a call has timed out.
func (c *Conn) GiveUp(call *Call) {
	if c.sound {
		c.options.complain("no response to %s after faults ended", kmsg.NameForKey(call.Request.Key()))
	}
	c.Close()
}

// Await waits for the response. It may fail with task.ErrDeadline or ErrGone.
func (call *Call) Await(t *task.Task, deadline kafka.Instant) (kmsg.Response, error) {
	return call.future.Await(t, deadline, awaited[call.Request.Key()])
}

// awaited holds a task's wait reason for each API key.
var awaited = func() []string {
	reasons := make([]string, kmsg.MaxKey+1)
	for key := range reasons {
		reasons[key] = "a response to " + kmsg.NameForKey(int16(key))
	}
	return reasons
}()

// Conn returns the connection on which the request was sent.
func (call *Call) Conn() *Conn { return call.conn }

// Done reports whether Await would return at once.
func (call *Call) Done() bool { return call.future.Done() }

// Close closes the connection. Pending calls fail with ErrGone.
func (c *Conn) Close() {
	c.conn.Close()
	c.end(env.ErrClosed)
}

// end marks the connection closed and fails the pending calls.
func (c *Conn) end(cause error) {
	if c.err != nil {
		return
	}
	c.err = ErrGone
	if cause != nil {
		c.err = fmt.Errorf("%w: %w", ErrGone, cause)
	}
	if c.watcher != nil {
		c.watcher.Ended(cause)
	}
	pending := c.pending
	c.pending = nil
	for _, call := range pending {
		call.future.Resolve(nil, c.err)
	}
}

// connHandler implements env.ConnHandler, the callbacks through which the network reports a
// connection's events. It is a separate type so that Conn does not export them.
type connHandler Conn

// Opened implements env.ConnHandler.
func (d *connHandler) Opened(env.Conn) {}

// Closed implements env.ConnHandler.
func (d *connHandler) Closed(_ env.Conn, cause error) { (*Conn)(d).end(cause) }

// Received implements env.ConnHandler.
func (d *connHandler) Received(_ env.Conn, frame *env.Frame) {
	payload := append([]byte(nil), frame.Payload...)
	frame.Release()
	c := (*Conn)(d)
	if c.err == nil {
		c.handleResponse(payload)
	}
}

// handleResponse completes the oldest call, since a broker responds in order.
func (c *Conn) handleResponse(payload []byte) {
	if len(payload) < 4 || len(c.pending) == 0 {
		c.complain("unsolicited response of %d bytes", len(payload))
		return
	}
	call := c.pending[0]
	c.pending = c.pending[1:]
	if got := int32(binary.BigEndian.Uint32(payload)); got != call.correlation {
		c.complain("response has correlation ID %d, expected %d", got, call.correlation)
		return
	}
	response, err := decode(call.Request, payload[4:])
	if err != nil {
		c.complain("cannot decode %s v%d response: %v",
			kmsg.NameForKey(call.Request.Key()), call.Request.GetVersion(), err)
		return
	}
	if throttle := ThrottleOf(response); throttle != 0 && c.options.Unthrottled {
		c.options.complain("a client without a quota is throttled for %v", throttle)
	}
	c.sawNotLeader = c.sawNotLeader || hasNotLeaderError(response)
	call.Returned = c.options.Stamp()
	now := c.options.World.Loop.Now()
	if c.options.Observe != nil {
		c.options.Observe(call, response, now.Since(c.waitingSince))
	}
	if c.watcher != nil {
		c.watcher.Received(response)
	}
	c.waitingSince = now
	call.future.Resolve(response, nil)
}

// ThrottleOf returns the throttle time of a response.
func ThrottleOf(response kmsg.Response) time.Duration {
	r, ok := response.(kmsg.ThrottleResponse)
	if !ok {
		return 0
	}
	millis, _ := r.Throttle()
	return time.Duration(millis) * time.Millisecond
}

func (c *Conn) complain(format string, args ...any) {
	c.options.complain(format, args...)
	c.Close()
}

// apiVersions is the key of ApiVersions, whose responses never have a flexible header (KIP-511).
const apiVersions = 18

var errHeaderTags = errors.New("unexpected tagged fields in the response header")

func decode(r kmsg.Request, body []byte) (kmsg.Response, error) {
	if r.IsFlexible() && r.Key() != apiVersions {
		if len(body) == 0 || body[0] != 0 {
			return nil, errHeaderTags
		}
		body = body[1:]
	}
	response := r.ResponseKind()
	response.SetVersion(r.GetVersion())
	if r.Key() == apiVersions && len(body) > 1 &&
		kafka.ErrorCode(binary.BigEndian.Uint16(body)) == kafka.ErrUnsupportedVersion {
		response.SetVersion(0) // an UNSUPPORTED_VERSION response is always encoded as version 0
	}
	return response, response.ReadFrom(body)
}
