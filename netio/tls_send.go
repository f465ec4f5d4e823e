package netio

import (
	"errors"

	"odradek/core/env"
	"odradek/core/kafka"
)

// encryptionWork is how many bytes of a turn's send budget each encrypted byte uses, to account for
// the CPU cost of encryption.
const encryptionWork = 4

// sealedBytesMax returns the maximum ciphertext size for a plaintext length, if it is sent in full
// records.
func sealedBytesMax(plain int) int { return plain + (plain/recordBytesMax+1)*recordOverheadMax }

// flush is the TLS version of conn.flush. It encrypts the next group of records only after the
// previous group has been sent, so a slow reader holds one buffer however many file ranges are
// queued.
func (e *encryption) flush() {
	c := e.conn
	budget := int64(sendBytesPerTurnMax)
	for c.state != connEnded && !c.blocked && (e.outTo > 0 || c.first != nil && !c.warming) {
		if e.outTo > 0 {
			e.send()
			continue
		}
		if budget <= 0 {
			c.markDirty()
			break
		}
		if err := e.encrypt(); err != nil {
			c.end(err)
		}
		budget -= encryptionWork * e.outPlain
	}
	if c.state == connEnded {
		return
	}
	if c.first == nil && e.outTo == 0 {
		c.flushed()
	} else if c.warming {
		c.watch(c.isReading()) // write events are useless during a prefetch
	}
	c.maybeResume()
}

// encrypt encrypts up to stepBytesMax bytes of the send queue. Small responses share a record.
func (e *encryption) encrypt() error {
	c := e.conn
	step, filled := c.shard.plaintext[:stepBytesMax], 0
	for c.first != nil && !c.warming && filled < len(step) {
		p := c.first
		if p.file == nil {
			n := copy(step[filled:], p.buffer.bytes[p.from:p.to])
			c.consume(n)
			filled += n
			continue
		}
		n, err := c.readRange(p, step[filled:])
		if err != nil {
			return err
		}
		filled += n
	}
	if filled == 0 {
		return nil
	}
	if err := e.reserve(sealedBytesMax(filled)); err != nil {
		return err
	}
	e.outPlain = int64(filled)
	_, err := e.tls.Write(step[:filled])
	return err
}

// readRange consumes the next bytes of the first piece, which must be a file range. If they are not
// in the page cache, it starts a prefetch and returns 0.
func (c *conn) readRange(p *piece, into []byte) (int, error) {
	if p.file.ReadsBlock() {
		c.copyRange(p)
		return 0, nil
	}
	length := min(p.left, int64(len(into)))
	n, err := 0, env.ErrCold
	if !c.lagged || p.isInMemory(length, c.shard.loop.Now()) {
		n, err = p.file.ReadNow(into[:length], kafka.Position(p.position))
	}
	switch {
	case errors.Is(err, env.ErrCold):
		c.warm(p, min(p.left, rangeStepBytes))
		return 0, nil
	case err != nil:
		return 0, err
	case int64(n) < length:
		return 0, env.ErrIO // the file was truncated despite the pin
	}
	c.advance(p, length)
	return n, nil
}

// send writes the pending ciphertext to the socket with one system call.
func (e *encryption) send() {
	c := e.conn
	n, errno := rawWrite(c.fd, e.out.bytes[e.outFrom:e.outTo])
	if !c.checkSend(errno) {
		return
	}
	if e.outFrom += n; e.outFrom < e.outTo {
		c.block()
		return
	}
	c.unsent -= e.outPlain
	e.dropOut()
}

// reserve grows the out buffer to hold the given number of additional bytes.
func (e *encryption) reserve(more int) error {
	if e.outTo+more <= len(e.out.bytes) {
		return nil
	}
	if e.outTo+more > stepBufferBytes {
		return errControlRecords // the peer requests key updates but does not read
	}
	memory := &e.conn.shard.memory
	larger := memory.alloc(e.outTo + more)
	if larger.bytes == nil {
		return errNoMemory
	}
	if e.out.bytes != nil {
		copy(larger.bytes, e.out.bytes[:e.outTo])
		memory.free(e.out)
	}
	e.conn.shard.unread.bytes += int64(len(larger.bytes) - len(e.out.bytes))
	e.out = larger
	return nil
}

func (e *encryption) dropOut() {
	if e.out.bytes != nil {
		e.conn.shard.unread.bytes -= int64(len(e.out.bytes))
		e.conn.shard.memory.free(e.out)
	}
	e.out, e.outFrom, e.outTo, e.outPlain = buffer{}, 0, 0, 0
}
