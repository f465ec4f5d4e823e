package netio

import (
	"errors"

	"odradek/core/env"
	"odradek/core/kafka"
)

// encryptionWork is how many times an encrypted byte counts in a turn's share of sending.
const encryptionWork = 4

// sealedBytesMax is the most ciphertext for so much plaintext in full records.
func sealedBytesMax(plain int) int { return plain + (plain/recordBytesMax+1)*recordOverheadMax }

// flush is conn.flush with TLS. One step is encrypted at a time, when the one before has left, so
// a slow reader holds one buffer however much of files is queued for it.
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
		c.shard.sendLeft -= encryptionWork * e.outPlain
	}
	if c.state == connEnded {
		return
	}
	if c.first == nil && e.outTo == 0 {
		c.flushed()
	} else if c.warming {
		c.watch(c.isReading()) // room in the socket is of no use meanwhile
	}
	c.reconsider()
}

// encrypt turns the next step of the queue into records. Small answers share one.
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

// readRange takes the next bytes of the first piece, a range of a file. If they are not in memory
// it takes none, and has a worker bring them there.
func (c *conn) readRange(p *piece, into []byte) (int, error) {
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
		return 0, env.ErrIO // the file was cut although it was pinned
	}
	c.advance(p, length)
	return n, nil
}

// send hands the ciphertext to the socket, with one call.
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

// reserve makes room for more ciphertext.
func (e *encryption) reserve(more int) error {
	if e.outTo+more <= len(e.out.bytes) {
		return nil
	}
	if e.outTo+more > stepBufferBytes {
		return errControlRecords // the peer asks for key updates and does not read
	}
	memory := &e.conn.shard.memory
	larger := memory.take(e.outTo + more)
	if larger.bytes == nil {
		return errNoMemory
	}
	if e.out.bytes != nil {
		copy(larger.bytes, e.out.bytes[:e.outTo])
		memory.give(e.out)
	}
	e.out = larger
	return nil
}

func (e *encryption) dropOut() {
	if e.out.bytes != nil {
		e.conn.shard.memory.give(e.out)
	}
	e.out, e.outFrom, e.outTo, e.outPlain = buffer{}, 0, 0, 0
}
