package env

import (
	"errors"

	"odradek/core/kafka"
	"odradek/core/task"
)

// Errors that end a connection, as given to Door.Closed or returned by Dial.
var (
	// ErrReset: the peer or the network broke the connection.
	ErrReset = errors.New("connection reset")
	// ErrRefused: nobody listens at the address.
	ErrRefused = errors.New("connection refused")
	// ErrTimedOut: no answer to Dial in time.
	ErrTimedOut = errors.New("connection timed out")
	// ErrFrameTooLarge: the peer announced a frame over the limit, or one of a
	// negative length.
	ErrFrameTooLarge = errors.New("frame length out of bounds")
	// ErrAddressInUse: another listener has the address.
	ErrAddressInUse = errors.New("address in use")
	// ErrEvicted: the connection was under Options.InitialFrameBytesMax, and others needed its
	// memory or, on a real node that is full, its place among the connections.
	ErrEvicted = errors.New("evicted to free resources for other connections")
	// ErrHandshake: the TLS handshake of Dial failed; the error that wraps it says why.
	ErrHandshake = errors.New("TLS handshake failed")
)

// Address is host:port.
type Address string

// Network carries streams of bytes and cuts them into Kafka's frames: a 4-byte
// big-endian length, then that many bytes.
type Network interface {
	// Listen accepts connections at an address. Every shard of a node listens
	// at the same address and the world spreads the connections over them.
	// Port 0 asks for any free port; see Listener.Address.
	Listen(at Address, options Options, door Door) (Listener, error)
	// Dial opens a connection to another node; the deadline bounds the wait.
	// Door.Opened is not called for it.
	Dial(t *task.Task, to Address, options Options, door Door, deadline kafka.Instant) (Conn, error)
	// LimitConnections bounds, from now on, how many connections that came in the
	// node keeps at once, those of all shards and listeners together, and how many
	// of them from one host. A further one is closed at once; those that are open
	// stay. Before it is called, there is no limit.
	LimitConnections(limits ConnectionLimits)
}

// ConnectionLimits say how many connections a node keeps at once.
type ConnectionLimits struct {
	// Max is for all of them, PerHostMax for those from one host.
	Max, PerHostMax int
}

// Options limit what the connections of a listener may use.
type Options struct {
	// FrameBytesMax is the longest frame taken in (socket.request.max.bytes); a
	// longer one closes its connection before anything is allocated for it.
	FrameBytesMax int
	// UnsentBytesMax: while more bytes than this wait to leave a connection,
	// no further frame of it is delivered. A client that doesn't read costs
	// this much and no more.
	UnsentBytesMax int
	// BufferedBytesMax bounds the bytes of all frames of the shard that were
	// received, whole or in part, and not yet released; over it, connections
	// wait to be read. One frame is always let in. Zero: no limit.
	BufferedBytesMax int64
	// SendBufferBytes is how much the kernel holds of what a connection sent and the
	// peer has not confirmed, ReceiveBufferBytes how much of what came in and was not
	// taken yet. A kernel has limits of its own, and may hold more or less. Zero or
	// less: the kernel's choice, which grows with the connection's speed and distance.
	SendBufferBytes, ReceiveBufferBytes int
	// InitialFrameBytesMax is a lower FrameBytesMax with which accepted connections begin
	// (sasl.server.max.receive.size), until FrameLimiter.LiftFrameLimit. Zero: none. Together
	// they hold about InitialBufferedBytesMax; beyond it, some end with ErrEvicted.
	InitialFrameBytesMax int
	// TLS names the certificates and settings with which connections are encrypted: the name of
	// a listener. Empty: plaintext. Door.Opened is called, and Dial returns, after the handshake.
	// A simulated world encrypts nothing.
	TLS string
	// Listener is the name by which ConnectionOverrides refer to a listener.
	Listener string
}

// InitialBufferedBytesMax bounds the bytes of frames, whole or in part, of all connections of a
// shard that are under InitialFrameBytesMax: a quarter of BufferedBytesMax at most. For worlds.
func (o *Options) InitialBufferedBytesMax() int64 {
	const usual = 16 << 20 // thousands of logins at once
	most := max(usual, 2*int64(o.InitialFrameBytesMax))
	if o.BufferedBytesMax > 0 {
		most = min(most, o.BufferedBytesMax/4)
	}
	return most
}

// FrameLimiter is what a Conn is, too, in a world that has Options.InitialFrameBytesMax.
type FrameLimiter interface {
	// LiftFrameLimit raises the connection's limit to Options.FrameBytesMax. A frame's length is
	// checked after Door.Received of the frame before has returned, and not during a Pause.
	LiftFrameLimit()
}

// TLSConn is what a Conn is, too, in a world that has Options.TLS.
type TLSConn interface {
	// PeerSubject is the subject of the peer's verified certificate, in the form of RFC 2253.
	// ok is false if the peer showed none, or the connection is not encrypted.
	PeerSubject() (subject string, ok bool)
}

// Listener is an open door.
type Listener interface {
	// Address is where it listens, with the real port.
	Address() Address
	// Close stops accepting; open connections stay.
	Close()
}

// Door is called by the network, on the shard's thread, between tasks.
type Door interface {
	// Opened: a connection came in.
	Opened(c Conn)
	// Received: a whole frame came in, in the order of the stream. The callee
	// owns the frame and must Release it, on this shard.
	Received(c Conn, frame *Frame)
	// Closed: the connection ended, by the peer (nil for a clean end of
	// stream), by an error, or by Close (ErrClosed). It is the last call for
	// the connection; what had not left is dropped.
	Closed(c Conn, cause error)
}

// Conn is one connection.
type Conn interface {
	// Send queues chunks to leave in order. Bytes are copied before it
	// returns; file ranges are pinned and read when they leave. Sending on a
	// closed connection does nothing.
	Send(chunks []Chunk)
	// Pause stops or resumes the delivery of frames.
	Pause(paused bool)
	// Unsent is how many bytes wait to leave.
	Unsent() int64
	// Close ends the connection at once. Door.Closed follows, later.
	Close()
	// CloseAfterSend ends the connection once everything queued has left.
	CloseAfterSend()
	// Local is this end's address, a specific one also under a wildcard listener; Remote the peer's.
	Local() Address
	Remote() Address
	// Attach keeps the owner's state of the connection; Attached returns it.
	Attach(state any)
	Attached() any
}

// Chunk is a piece of what a connection sends: either Bytes, or a range of File.
type Chunk struct {
	Bytes    []byte
	File     File
	Position kafka.Position
	Length   int64
}

// Frame is one received frame, without its length, in a pooled buffer.
type Frame struct {
	// Payload is valid until the last Release. Its owner may write to it.
	Payload []byte
	home    FramePool
	holders int32
}

// FramePool takes a frame's buffer back.
type FramePool interface {
	Recycle(f *Frame)
}

// NewFrame makes a frame with one holder; for worlds.
func NewFrame(payload []byte, home FramePool) *Frame {
	return &Frame{Payload: payload, home: home, holders: 1}
}

// Renew makes a recycled frame ready for new use; for worlds.
func (f *Frame) Renew(payload []byte) {
	f.Payload, f.holders = payload, 1
}

// Retain adds a holder.
func (f *Frame) Retain() { //sim:unreached it is for other programs
	f.holders++
}

// Release drops a holder; the last one gives the buffer back to its pool.
func (f *Frame) Release() {
	f.holders--
	if f.holders < 0 { //sim:unreached a run that gets here has found a fault
		panic("a frame was released more often than it was retained")
	}
	if f.holders == 0 && f.home != nil {
		f.home.Recycle(f)
	}
}
