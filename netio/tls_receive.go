package netio

import (
	"errors"
	"fmt"
	"io"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
)

// pending reports whether there may be something to read that epoll does not report. e may be nil.
func (e *encryption) pending() bool { return e != nil && (!e.drained || e.ended) }

// read reads the socket once, and takes all whole records. It returns how many bytes it read, and
// whether the socket may have more.
func (e *encryption) read() (n int, more bool) {
	c := e.conn
	if e.pending() {
		e.drained = true
		e.decrypt(nil)
		return 0, true
	}
	size := scratchBytes
	if c.missesMuch() {
		missing := c.size - c.have
		size = min(sealedBytesMax(missing), stepBytesMax)
	} else if c.latest >= bulkFrameBytes {
		size = sealedBytesMax(recordBytesMax) // so that only the head of the next frame is copied
	}
	into := c.shard.ciphertext[:size]
	n, errno := rawRead(c.fd, into)
	switch {
	case errno == unix.EAGAIN || errno == unix.EINTR:
	case errno != 0:
		c.end(causeOf(errno))
	case n == 0:
		c.endOfStream() // many clients send no close_notify; a frame that is cut short is noticed
	default:
		e.decrypt(into[:n])
		return n, n == size
	}
	return 0, false
}

// decrypt takes ciphertext and delivers the frames in it. No whole record stays in crypto/tls,
// where epoll would not see it: what cannot be delivered goes to the stash.
func (e *encryption) decrypt(ciphertext []byte) {
	c, plaintext := e.conn, e.conn.shard.plaintext
	e.in = ciphertext
	var err error
	for err == nil && c.have < c.size {
		if !c.makeRoom() {
			c.end(errNoMemory)
			return
		}
		err = e.readRecord(c.body.bytes[:min(c.size, len(c.body.bytes))], &c.have)
	}
	filled := 0
	for err == nil {
		assert.That(filled < len(plaintext), "the plaintext of a step fits its buffer")
		err = e.readRecord(plaintext, &filled)
	}
	e.in = nil
	c.keep(c.take(plaintext[:filled]))
	if e.outTo > 0 {
		c.markDirty() // tls may have answered a key update
	}
	switch {
	case errors.Is(err, unix.EAGAIN) || c.state != connOpen:
	case errors.Is(err, io.EOF):
		if e.ended = true; c.stashTo == 0 && c.mayDeliver() {
			c.endOfStream()
		}
	default:
		if c.home == nil && c.largest == 0 { // in TLS 1.3 a client hears only now of a refusal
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
