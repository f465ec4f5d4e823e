package env

import (
	"errors"

	"odradek/core/kafka"
	"odradek/core/task"
)

// Network errors, passed to ConnHandler.Closed or returned by Dial and Listen.
var (
	// ErrReset means that the peer or the network reset the connection.
	ErrReset = errors.New("connection reset")
	// ErrRefused means that nothing is listening on the address.
	ErrRefused = errors.New("connection refused")
	// ErrTimedOut means that Dial did not complete before its deadline.
	ErrTimedOut = errors.New("connection timed out")
	// ErrFrameTooLarge means that the peer sent a frame length that is negative or over the limit.
	ErrFrameTooLarge = errors.New("frame length out of bounds")
	// ErrAddressInUse means that another listener is bound to the address.
	ErrAddressInUse = errors.New("address in use")
	// ErrEvicted means that a connection was closed so that others can use its memory or, on a real
	// node at its connection limit, its connection slot. Only connections that are still subject to
	// Options.InitialFrameBytesMax are evicted.
	ErrEvicted = errors.New("evicted to free resources for other connections")
	// ErrHandshake means that the TLS handshake in Dial failed. The wrapping error gives the cause.
	ErrHandshake = errors.New("TLS handshake failed")
)

// Address is host:port.
type Address string

// Network provides byte streams and splits incoming data into Kafka frames: a 4-byte big-endian
// length followed by that many bytes.
type Network interface {
	// Listen accepts connections on an address. All shards of a node listen on the same address, and
	// connections are distributed among them. Port 0 selects a free port; see Listener.Address.
	Listen(at Address, options Options, handler ConnHandler) (Listener, error)
	// Dial connects to another node, blocking until the deadline at most. ConnHandler.Opened is not
	// called for outbound connections.
	Dial(t *task.Task, to Address, options Options, handler ConnHandler,
		deadline kafka.Instant) (Conn, error)
	// LimitConnections limits the node's inbound connections across all shards and listeners, in total
	// and per host. New connections over a limit are closed immediately; existing ones are kept. There
	// is no limit until it is called.
	LimitConnections(limits ConnectionLimits)
	// OverrideConnectionLimits replaces the overrides that apply to new connections. Overrides have no
	// effect until LimitConnections has been called. The caller must not modify overrides after this
	// call.
	OverrideConnectionLimits(overrides ConnectionOverrides)
}

// ConnectionLimits limits a node's concurrent inbound connections.
type ConnectionLimits struct {
	// Max is the total limit and PerHostMax the limit per remote host.
	Max, PerHostMax int
}

// Options configures connections and their resource limits.
type Options struct {
	// FrameBytesMax is the maximum incoming frame size (socket.request.max.bytes). A larger frame
	// closes the connection before any memory is allocated for it.
	FrameBytesMax int
	// UnsentBytesMax applies backpressure: while a connection has more unsent bytes than this, its
	// incoming frames are not delivered. This bounds the memory used for a client that does not read.
	UnsentBytesMax int
	// BufferedBytesMax limits the total size of the shard's unreleased frames, complete or partial. A
	// frame that would exceed the limit waits, with two exceptions: small frames may use a bounded
	// reserve, and one frame of any size is admitted. Zero means no limit.
	BufferedBytesMax int64
	// SendBufferBytes and ReceiveBufferBytes are the kernel's socket buffer sizes (SO_SNDBUF and
	// SO_RCVBUF), which the kernel may adjust. With zero or less, the kernel tunes them to the
	// connection's bandwidth and latency.
	SendBufferBytes, ReceiveBufferBytes int
	// InitialFrameBytesMax is a lower frame limit (sasl.server.max.receive.size) that applies to an
	// accepted connection until Conn.LiftFrameLimit is called. Zero disables it. If the
	// connections under this limit together buffer more than about InitialBufferedBytesMax, some of
	// them are closed with ErrEvicted.
	InitialFrameBytesMax int
	// TLS is the name of the listener whose certificates and TLS settings to use, or empty for
	// plaintext. ConnHandler.Opened is called, and Dial returns, after the handshake. The simulator
	// does not encrypt.
	TLS string
	// Listener is the name by which ConnectionOverrides refer to a listener.
	Listener string
}

// InitialBufferedBytesMax returns the limit on frame bytes buffered for all of a shard's
// connections that are subject to InitialFrameBytesMax. It is at most a quarter of
// BufferedBytesMax. It is for implementations of Network.
func (o *Options) InitialBufferedBytesMax() int64 {
	const usual = 16 << 20 // enough for thousands of concurrent authentications
	limit := max(usual, 2*int64(o.InitialFrameBytesMax))
	if o.BufferedBytesMax > 0 {
		limit = min(limit, o.BufferedBytesMax/4)
	}
	return limit
}

// Listener is a listening socket.
type Listener interface {
	// Address returns the bound address, including the actual port.
	Address() Address
	// Close stops accepting connections. Existing connections remain open.
	Close()
}

// ConnHandler handles connection events. The network calls it on the shard's thread, between tasks.
type ConnHandler interface {
	// Opened is called when a connection is accepted.
	Opened(c Conn)
	// Received is called for each complete frame, in stream order. The callee owns the frame and must
	// Release it on this shard.
	Received(c Conn, frame *Frame)
	// Closed is the last call for a connection. The cause is nil if the peer closed it cleanly,
	// ErrClosed after Close, or another error. Unsent data is discarded.
	Closed(c Conn, cause error)
}

// Conn is one connection.
type Conn interface {
	// Send queues chunks for transmission in order. Bytes are copied before it returns; file ranges
	// are pinned, and read when they are transmitted. Send on a closed connection does nothing.
	Send(chunks []Chunk)
	// Pause stops or resumes the delivery of frames.
	Pause(paused bool)
	// Unsent returns the number of queued bytes.
	Unsent() int64
	// InTransit returns the bytes given to Send that the peer has not acknowledged, and the bytes
	// received of a frame that is still incomplete. It may cost a system call.
	InTransit() (sending, receiving int64)
	// LiftFrameLimit raises the connection's limit from Options.InitialFrameBytesMax to
	// Options.FrameBytesMax. The new limit covers all frames not yet delivered, because a frame's
	// length is checked only after ConnHandler.Received has returned for the previous frame, and never
	// while the connection is paused.
	LiftFrameLimit()
	// Close closes the connection immediately. ConnHandler.Closed is called later.
	Close()
	// CloseAfterSend closes the connection once all queued data has been sent.
	CloseAfterSend()
	// Local returns the local address, which is specific even on a wildcard listener. Remote returns
	// the peer's address.
	Local() Address
	Remote() Address
	// Attach stores the owner's per-connection state, and Attached returns it.
	Attach(state any)
	Attached() any
}

// Chunk is a piece of outgoing data: either Bytes or a range of File.
type Chunk struct {
	Bytes    []byte
	File     File
	Position kafka.Position
	Length   int64
}

// Frame is a received frame, without its length prefix, in a pooled buffer.
type Frame struct {
	// Payload is valid until Release. Its owner may write to it.
	Payload  []byte
	pool     FramePool
	released bool
}

// FramePool recycles released frames.
type FramePool interface {
	Recycle(f *Frame)
}

// NewFrame returns a frame that returns to pool. It is for implementations of Network.
func NewFrame(payload []byte, pool FramePool) *Frame {
	return &Frame{Payload: payload, pool: pool}
}

// Renew resets a recycled frame for reuse. It is for implementations of Network.
func (f *Frame) Renew(payload []byte) {
	f.Payload = payload
	f.released = false
}

// Release returns the buffer to its pool. Call it once.
func (f *Frame) Release() {
	if f.released { //sim:unreached only a failing run gets here
		panic("a frame was released twice")
	}
	f.released = true
	if f.pool != nil {
		f.pool.Recycle(f)
	}
}
