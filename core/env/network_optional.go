package env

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

// TLSConn is implemented by a Conn that supports Options.TLS, which a simulated one does not.
type TLSConn interface {
	// PeerSubject returns the subject of the peer's verified certificate in RFC 2253 format. ok is
	// false if the peer presented no certificate or the connection is not encrypted.
	PeerSubject() (subject string, ok bool)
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
