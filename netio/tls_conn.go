package netio

import (
	"crypto/tls"
	"errors"
	"net"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// Kernel TLS would allow sendfile, but needs the session keys and a kernel with CONFIG_TLS. It is
// not used, because the project's test machines lack that option.

// Sizes of TLS records and of steps. A step is the group of records that one system call reads or
// writes.
const (
	// recordBytesMax is the maximum plaintext size of a record. recordOverheadMax is the most that any
	// crypto/tls cipher adds to it.
	recordBytesMax    = 16 << 10
	recordOverheadMax = 128
	// stepBufferBytes is the size of a step's buffers, which fit in the L2 cache. stepBytesMax is the
	// most that one step reads or encrypts. It leaves room in the buffer for one more record.
	stepBufferBytes = 256 << 10
	stepBytesMax    = stepBufferBytes - 2*recordBytesMax
	// controlBytesMax bounds the ciphertext that a peer may send without application data. Otherwise
	// crypto/tls would buffer up to 256 KiB of an unfinished handshake message.
	controlBytesMax = 2 * recordBytesMax
)

var errControlRecords = errors.New("too many TLS records without data")

// encryption is the TLS state of a connection. After the handshake, crypto/tls works only on
// memory, and the shard transfers many records per system call. That costs two copies within the
// CPU cache in each direction, and a small allocation per read.
//
//	socket -> shard.ciphertext -> tls.Read  -> the frame's buffer, or shard.plaintext
//	pieces -> shard.plaintext  -> tls.Write -> out -> socket
type encryption struct {
	conn *conn
	tls  *tls.Conn
	// handshake is set while the handshake goroutine owns this struct.
	handshake *handshake
	// subject is the subject of the peer's certificate. It is valid if verified is set.
	subject  string
	verified bool
	// drained is set once the records that the handshake read ahead have been processed.
	drained bool
	// ended is set once the peer has sent close_notify.
	ended bool
	// in is the ciphertext that crypto/tls has not consumed yet. It is empty between reads.
	in []byte
	// controlBytes counts the ciphertext that crypto/tls has consumed since it last returned
	// plaintext.
	controlBytes int
	// out.bytes[outFrom:outTo] is unsent ciphertext. outPlain is the size of its plaintext, which
	// still counts in conn.unsent.
	out            buffer
	outFrom, outTo int
	outPlain       int64
}

var _ env.TLSConn = (*conn)(nil)

// PeerSubject implements env.TLSConn.
func (c *conn) PeerSubject() (subject string, ok bool) {
	if c.encryption == nil {
		return "", false
	}
	return c.encryption.subject, c.encryption.verified
}

// begin is called when the shard starts serving the connection.
func (e *encryption) begin() {
	s := e.conn.shard
	if s.plaintext == nil {
		s.plaintext, s.ciphertext = make([]byte, stepBufferBytes), make([]byte, stepBytesMax)
	}
	e.conn.maybeResume() // epoll does not report data that the handshake read ahead
}

// end sends close_notify or a pending alert, if the socket accepts it without blocking.
func (e *encryption) end() {
	if e.outPlain == 0 {
		_ = e.tls.CloseWrite() // the connection is closed either way
		_, _ = rawWrite(e.conn.fd, e.out.bytes[e.outFrom:e.outTo])
	}
	e.dropOut()
}

// transport is the net.Conn below crypto/tls.
type transport struct{ *encryption }

func (t transport) Read(into []byte) (int, error) {
	switch {
	case t.handshake != nil:
		return t.handshake.read(into)
	case len(t.in) == 0:
		return 0, unix.EAGAIN // a temporary error, so crypto/tls keeps its partial record
	case t.controlBytes > controlBytesMax:
		return 0, errControlRecords
	}
	n := copy(into, t.in)
	t.in = t.in[n:]
	t.controlBytes += n
	return n, nil
}

func (t transport) Write(record []byte) (int, error) {
	if t.handshake != nil {
		return t.handshake.write(record)
	}
	if err := t.reserve(len(record)); err != nil {
		return 0, err
	}
	t.outTo += copy(t.out.bytes[t.outTo:], record)
	return len(record), nil
}

func (t transport) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(t.conn.remote) }

// The shard manages the socket and its timeouts, so these methods do nothing.

func (transport) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (transport) Close() error                     { return nil }
func (transport) SetDeadline(time.Time) error      { return nil }
func (transport) SetReadDeadline(time.Time) error  { return nil }
func (transport) SetWriteDeadline(time.Time) error { return nil }
