package env

// TransferConn is implemented by a Conn that can report the progress of a large frame.
type TransferConn interface {
	// InTransit returns the bytes given to Send that the peer has not acknowledged, and the bytes
	// received of a frame that is still incomplete. It may cost a system call.
	InTransit() (sending, receiving int64)
}

// StreamingConnHandler is implemented by a ConnHandler that processes frames while they arrive. The
// network calls its methods only if Options.BufferedBytesMax is 0, and may skip them for a frame
// that arrives in one piece.
type StreamingConnHandler interface {
	// FrameBuffer returns a buffer of size bytes to read the next frame into, or nil to use a pooled
	// buffer. The network writes to the buffer until the frame is passed to ConnHandler.Received or
	// the connection closes.
	FrameBuffer(size int) []byte
	// FrameProgress is called with the filled part of the buffer from FrameBuffer whenever more bytes
	// may have arrived.
	FrameProgress(prefix []byte)
}

// NamedConn is implemented by a Conn that supports Options.TLS.
type NamedConn interface {
	// ServerName returns the host name from the client's TLS handshake (SNI), or "".
	ServerName() string
}

// Resolver is implemented by a Network that caches DNS results. Its methods never block.
type Resolver interface {
	// Prefetch resolves a name in the background unless a recent result is cached, so that a later
	// Dial does not wait for the name service.
	Prefetch(to Address)
	// Addresses returns the cached addresses of a name, in the order in which Dial tries them.
	Addresses(to Address) []Address
	// Demote moves the address remote to the end of the list that Dial tries for a name. remote is a
	// value returned by Conn.Remote.
	Demote(to, remote Address)
}
