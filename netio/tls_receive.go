package netio

import (
	"errors"
	"fmt"
	"io"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
)

// pending reports whether there may be buffered input that epoll does not report. e may be nil.
func (e *encryption) pending() bool { return e != nil && (!e.drained || e.ended) }

// read reads the socket once and decrypts all complete records. It returns the number of bytes read
// and whether the socket may have more.
func (e *encryption) read() (n int, more bool) {
	c := e.conn
	if e.pending() {
		e.drained = true
		e.decrypt(nil)
		return 0, true
	}
	size := scratchBytes
	if c.needsDirectRead() {
		missing := c.size - c.received
		size = min(sealedBytesMax(missing), stepBytesMax)
	} else if c.latest >= bulkFrameBytes {
		size = sealedBytesMax(recordBytesMax) // one record, so that only the next frame's head is copied
	}
	into := c.shard.ciphertext[:size]
	n, errno := rawRead(c.fd, into)
	switch {
	case errno == unix.EAGAIN || errno == unix.EINTR:
	case errno != 0:
		c.end(causeOf(errno))
	case n == 0:
		c.endOfStream() // many clients omit close_notify; truncated frames are still detected
	default:
		e.decrypt(into[:n])
		return n, n == size
	}
	return 0, false
}

// decrypt decrypts ciphertext and delivers its frames. It decrypts every complete record even if
// delivery is paused, and keeps the undelivered plaintext in the connection's stash. A record left
// inside crypto/tls would cause no epoll event, and so might never be read.
func (e *encryption) decrypt(ciphertext []byte) {
	c, plaintext := e.conn, e.conn.shard.plaintext
	e.in = ciphertext
	var err error
	for err == nil && c.received < c.size {
		if !c.growBody() {
			c.end(errNoMemory)
			return
		}
		err = e.readRecord(c.body.bytes[:min(c.size, len(c.body.bytes))], &c.received)
	}
	filled := 0
	for err == nil {
		assert.That(filled < len(plaintext), "the plaintext of a step fits its buffer")
		err = e.readRecord(plaintext, &filled)
	}
	e.in = nil
	c.stashRest(c.parseFrames(plaintext[:filled]))
	if e.outTo > 0 {
		c.markDirty() // crypto/tls may have queued a response to a key update
	}
	switch {
	case errors.Is(err, unix.EAGAIN) || c.state != connOpen:
	case errors.Is(err, io.EOF):
		if e.ended = true; c.stashTo == 0 && c.mayDeliver() {
			c.endOfStream()
		}
	default:
		// An error before the first frame of a dialled connection is reported as a failed handshake. In
		// TLS 1.3, the server's rejection of the client certificate arrives only after the client has
		// completed its handshake.
		if c.listener == nil && c.largest == 0 {
			c.shard.node.handshakeFailed(c, err)
		}
		c.end(fmt.Errorf("%w: %w", env.ErrReset, err))
	}
}

// readRecord adds the plaintext of at most one record to into[:*filled].
func (e *encryption) readRecord(into []byte, filled *int) error {
	n, err := e.tls.Read(into[*filled:])
	if n > 0 {
		*filled += n
		e.controlBytes = 0
	}
	return err
}
