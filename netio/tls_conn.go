package netio

import (
	"crypto/tls"
	"errors"
	"net"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// Sizes of records, and of the steps in which they are read and written.
const (
	// recordBytesMax is the most plaintext of a record; recordOverheadMax is what it grows by with
	// any cipher of crypto/tls.
	recordBytesMax    = 16 << 10
	recordOverheadMax = 128
	// stepBufferBytes is the size of the buffers of a step, which stay in the second-level cache.
	// stepBytesMax is what one system call moves; it leaves room for one more record.
	stepBufferBytes = 256 << 10
	stepBytesMax    = stepBufferBytes - 2*recordBytesMax
	// controlBytesMax bounds what a peer sends without any data in it. crypto/tls would collect up
	// to 256 KiB of a handshake message that never ends.
	controlBytesMax = 2 * recordBytesMax
)

var errControlRecords = errors.New("too many TLS records without data")

// encryption is the TLS half of a connection. After the handshake crypto/tls works on memory
// alone, and the shard moves many records with each system call.
//
//	socket -> shard.ciphertext -> tls.Read  -> the frame's buffer, or shard.plaintext
//	pieces -> shard.plaintext  -> tls.Write -> out -> socket
type encryption struct {
	conn *conn
	tls  *tls.Conn
	// handshake is set while its goroutine owns this struct.
	handshake *handshake
	// subject is that of the peer's certificate, if verified.
	subject  string
	verified bool
	// drained is set once the records that the handshake read ahead were taken.
	drained bool
	// ended is set once the peer has sent close_notify.
	ended bool
	// in is ciphertext that tls has not taken yet. It is empty between reads.
	in []byte
	// controlBytes is the ciphertext that tls has taken since it last gave plaintext.
	controlBytes int
	// out.bytes[outFrom:outTo] is ciphertext that has not left; it counts for outPlain bytes in
	// conn.unsent.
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

// begin is called when the shard begins to serve the connection.
func (e *encryption) begin() {
	s := e.conn.shard
	if s.plaintext == nil {
		s.plaintext, s.ciphertext = make([]byte, stepBufferBytes), make([]byte, stepBytesMax)
	}
	e.conn.reconsider() // epoll does not report what the handshake read ahead
}

// end sends close_notify, or an alert that is due, if the socket takes it at once.
func (e *encryption) end() {
	if e.outPlain == 0 {
		_ = e.tls.CloseWrite() // the connection ends either way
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
		return 0, unix.EAGAIN // temporary: tls keeps the part of a record that it has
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

// The socket and its time-outs are the shard's.

func (transport) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (transport) Close() error                     { return nil }
func (transport) SetDeadline(time.Time) error      { return nil }
func (transport) SetReadDeadline(time.Time) error  { return nil }
func (transport) SetWriteDeadline(time.Time) error { return nil }
