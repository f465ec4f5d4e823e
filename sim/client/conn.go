package client

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// frameBytesMax is the longest answer taken: more than any fetch of a
// simulated client asks for.
const frameBytesMax = 128 << 20

// ErrGone is wrapped by the error of a call whose connection ended before its
// answer came: the request may have had its effect or not, or may have it later.
var ErrGone = errors.New("connection closed")

// Options make a connection.
type Options struct {
	// World is that of the client's shard.
	World *env.World
	// ClientID is how the client names itself.
	ClientID string
	// Latin1: what is Unreadable in the client's strings is sent as a letter of another
	// encoding than UTF-8.
	Latin1 bool
	// Healed reports whether everything works again. A connection that is made then is sound:
	// the broker has to answer over it. Nil is never.
	Healed func() bool
	// LoginAt says as whom Dial logs in at an address. Nil, and an answer of nil, is not at all.
	LoginAt func(env.Address) *config.Login
	// Stamp numbers calls and answers; see Call. Required.
	Stamp func() int64
	// Complain is told what no broker may do. Required.
	Complain func(sentence string)
	// Unthrottled: the client has no quota, so a throttle time in an answer is a complaint.
	Unthrottled bool
	// Timeouts, if set, chooses the timeouts of each connection that a Client opens before the world
	// has healed. They replace DialPatience and Patience.
	Timeouts func() (dial, request time.Duration)
	// Observe, if set, is called with every response and the time since the broker could start on its
	// request: since it was sent, or since the previous response on the connection if that is later.
	Observe func(call *Call, response kmsg.Response, latency time.Duration)
}

func (o *Options) healed() bool { return o.Healed != nil && o.Healed() }

func (o *Options) complain(format string, args ...any) { o.Complain(fmt.Sprintf(format, args...)) }

const (
	// Patience is how long an answer is waited for while there are faults, and soundPatience how
	// long over a sound connection. More is a complaint: the broker never answers.
	Patience      = 2 * time.Second
	soundPatience = 30 * time.Second
)

// Conn is one connection. Requests may be sent while others are not answered.
type Conn struct {
	options     Options
	conn        env.Conn
	formatter   *kmsg.RequestFormatter
	correlation int32
	// broker is whom a Client has found at the other end, or NoBroker.
	broker kafka.BrokerID
	// sound: it was made in a healed world. An older one may have gone silent, and nobody is
	// told.
	sound bool
	// timeout bounds the wait for a response until the world has healed.
	timeout time.Duration
	// waitingSince is when the oldest pending call became the oldest.
	waitingSince kafka.Instant
	// moved: an answer has said that another broker leads a partition.
	moved bool
	// frame is where requests are encoded.
	frame []byte
	// pending are the calls that await their answer, in order.
	pending []*Call
	// err is why the connection ended.
	err error
}

// Call is one request and, later, its answer.
type Call struct {
	// Request is what was asked.
	Request kmsg.Request
	// Called and Returned are Options.Stamp's numbers of the moments the request
	// was sent and the answer came; Returned is 0 while there is none.
	Called, Returned int64
	correlation      int32
	conn             *Conn
	future           task.Future[kmsg.Response]
}

// Dial connects to a broker; the deadline bounds the wait.
func Dial(t *task.Task, o Options, to env.Address, deadline kafka.Instant) (*Conn, error) {
	name := o.ClientID
	if o.Latin1 {
		name = strings.ReplaceAll(name, Unreadable, letters[0])
	}
	c := &Conn{options: o, formatter: kmsg.NewRequestFormatter(kmsg.FormatterClientID(name)),
		broker: kafka.NoBroker, timeout: Patience}
	limits := env.Options{FrameBytesMax: frameBytesMax, UnsentBytesMax: frameBytesMax}
	conn, err := o.World.Network.Dial(t, to, limits, (*door)(c), deadline)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", to, err)
	}
	c.conn = conn
	c.sound = o.healed()
	if o.LoginAt != nil && o.LoginAt(to) != nil {
		if _, err := c.Login(t, *o.LoginAt(to)).LogIn(); err != nil {
			c.Close()
			return nil, fmt.Errorf("authenticate to %s: %w", to, err)
		}
	}
	return c, nil
}

// Broker is the id of the broker at the other end, or NoBroker if nobody has told it.
func (c *Conn) Broker() kafka.BrokerID { return c.broker }

// Sound reports whether the broker has to answer; see Options.Healed.
func (c *Conn) Sound() bool { return c.sound }

// Err is why the connection ended, or nil while it lives. It wraps ErrGone.
func (c *Conn) Err() error { return c.err }

// Send sends a request, without waiting. expectAnswer is false for what has none
// (Produce with acks=0); its call is never answered.
func (c *Conn) Send(r kmsg.Request, expectAnswer bool) *Call {
	c.correlation++
	call := &Call{Request: r, conn: c, correlation: c.correlation, Called: c.options.Stamp()}
	if c.err != nil {
		call.future.Resolve(nil, c.err)
		return call
	}
	c.frame = c.encode(r, call.correlation)
	if len(c.pending) == 0 {
		c.waitingSince = c.options.World.Loop.Now()
	}
	if expectAnswer {
		c.pending = append(c.pending, call)
	}
	c.conn.Send([]env.Chunk{{Bytes: c.frame}}) // which copies it
	return call
}

// encode makes a request's frame.
func (c *Conn) encode(r kmsg.Request, correlation int32) []byte {
	if !c.options.Latin1 {
		return c.formatter.AppendRequest(c.frame[:0], r, correlation)
	}
	letter := letters[int(correlation)%len(letters)]
	replaceTexts(reflect.ValueOf(r), Unreadable, letter)
	frame := c.formatter.AppendRequest(c.frame[:0], r, correlation)
	replaceTexts(reflect.ValueOf(r), letter, Unreadable)
	return frame
}

// SendRaw sends bytes that need not be a frame. Answers to them are complaints
// unless the connection is Deaf.
func (c *Conn) SendRaw(p []byte) {
	if c.err == nil {
		c.conn.Send([]env.Chunk{{Bytes: p}})
	}
}

// Pause stops or resumes reading: what is not read piles up at the broker.
func (c *Conn) Pause(paused bool) {
	if c.err == nil {
		c.conn.Pause(paused)
	}
}

// Pending is how many calls await their answer.
func (c *Conn) Pending() int { return len(c.pending) }

// Deadline is until when the answer to a request that is sent now is waited for.
func (c *Conn) Deadline(t *task.Task) kafka.Instant {
	if c.sound {
		return t.Now().Plus(soundPatience)
	}
	if c.options.healed() {
		return t.Now().Plus(Patience)
	}
	return t.Now().Plus(c.timeout)
}

// Call sends a request and waits for the answer; see Answer.
func (c *Conn) Call(t *task.Task, r kmsg.Request) (*Call, kmsg.Response) {
	call := c.Send(r, true)
	return call, c.Answer(t, call, 0)
}

// Answer waits for the answer to a call of the connection until the Deadline, or longer by extra.
// Nil means that nobody knows what became of the request. The connection has ended then: an answer
// that comes late would be taken for another's.
func (c *Conn) Answer(t *task.Task, call *Call, extra time.Duration) kmsg.Response {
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

// GiveUp ends the connection, as the answer to a call has not come in time.
func (c *Conn) GiveUp(call *Call) {
	if c.sound {
		c.options.complain("no response to %s after faults ended", kmsg.NameForKey(call.Request.Key()))
	}
	c.Close()
}

// Await waits for the answer. Errors: task.ErrDeadline, and ErrGone.
func (call *Call) Await(t *task.Task, deadline kafka.Instant) (kmsg.Response, error) {
	return call.future.Await(t, deadline, awaited[call.Request.Key()])
}

// awaited says what a task waits for, by the key of the API.
var awaited = func() []string {
	reasons := make([]string, kmsg.MaxKey+1)
	for key := range reasons {
		reasons[key] = "a response to " + kmsg.NameForKey(int16(key))
	}
	return reasons
}()

// Conn is the connection that the request was sent on.
func (call *Call) Conn() *Conn { return call.conn }

// Done reports whether Await would return at once.
func (call *Call) Done() bool { return call.future.Done() }

// Close ends the connection. Calls without an answer end with ErrGone.
func (c *Conn) Close() {
	c.conn.Close()
	c.end(env.ErrClosed)
}

// end lets every call know.
func (c *Conn) end(cause error) {
	if c.err != nil {
		return
	}
	c.err = ErrGone
	if cause != nil {
		c.err = fmt.Errorf("%w: %w", ErrGone, cause)
	}
	pending := c.pending
	c.pending = nil
	for _, call := range pending {
		call.future.Resolve(nil, c.err)
	}
}

// door takes in what comes.
type door Conn

// Opened implements env.Door.
func (d *door) Opened(env.Conn) {}

// Closed implements env.Door.
func (d *door) Closed(_ env.Conn, cause error) { (*Conn)(d).end(cause) }

// Received implements env.Door.
func (d *door) Received(_ env.Conn, frame *env.Frame) {
	answer := append([]byte(nil), frame.Payload...)
	frame.Release()
	c := (*Conn)(d)
	if c.err == nil {
		c.take(answer)
	}
}

// take gives an answer to the oldest call: a broker answers in order.
func (c *Conn) take(answer []byte) {
	if len(answer) < 4 || len(c.pending) == 0 {
		c.complain("unsolicited response of %d bytes", len(answer))
		return
	}
	call := c.pending[0]
	c.pending = c.pending[1:]
	if got := int32(binary.BigEndian.Uint32(answer)); got != call.correlation {
		c.complain("response has correlation ID %d, expected %d", got, call.correlation)
		return
	}
	response, err := decode(call.Request, answer[4:])
	if err != nil {
		c.complain("cannot decode %s v%d response: %v",
			kmsg.NameForKey(call.Request.Key()), call.Request.GetVersion(), err)
		return
	}
	if throttle := ThrottleOf(response); throttle != 0 && c.options.Unthrottled {
		c.options.complain("a client without a quota is throttled for %v", throttle)
	}
	c.moved = c.moved || moved(response)
	call.Returned = c.options.Stamp()
	now := c.options.World.Loop.Now()
	if c.options.Observe != nil {
		c.options.Observe(call, response, now.Since(c.waitingSince))
	}
	c.waitingSince = now
	call.future.Resolve(response, nil)
}

// ThrottleOf is the throttle time of a response.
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

// apiVersions is the API whose answers never have a flexible header (KIP-511).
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
		response.SetVersion(0) // which every client can read
	}
	return response, response.ReadFrom(body)
}
