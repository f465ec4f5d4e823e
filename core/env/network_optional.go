package env

// TransferConn is implemented by a Conn that can report the progress of a large frame.
type TransferConn interface {
	// InTransit returns the bytes given to Send that the peer has not acknowledged, and the bytes
	// received of a frame that is still incomplete. It may cost a system call.
	InTransit() (sending, receiving int64)
}

// StreamingDoor is implemented by a Door that processes frames while they arrive. It is used only
// without Options.BufferedBytesMax, and not necessarily for a frame that arrives in one piece.
type StreamingDoor interface {
	// FrameBuffer returns size bytes to read the next frame into, or nil to use a pooled buffer. The
	// network writes to them until it passes them to Door.Received or the connection closes.
	FrameBuffer(size int) []byte
	// FrameProgress is called with the filled part of that buffer whenever more bytes may have
	// arrived.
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
	// Demote makes later Dial calls for a name try the address remote last. remote is a result of
	// Conn.Remote.
	Demote(to, remote Address)
}
