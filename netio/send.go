package netio

import (
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/env/diskguard"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Limits of the send path.
const (
	// sendBytesPerTurnMax is the approximate send budget of one connection per turn.
	sendBytesPerTurnMax = 4 << 20
	// vectorsMax is the maximum number of pieces per system call.
	vectorsMax = 64
	// pieceBytesMin and pieceBytesMax bound the size of a send buffer. Small responses share one.
	pieceBytesMin = 2 << 10
	pieceBytesMax = 256 << 10
	// inlineRangeBytesMax is the largest cached file range that is copied and sent together with the
	// adjacent pieces, which saves a system call.
	inlineRangeBytesMax = 8 << 10
	// rangeStepBytes is the maximum length of one sendFile call.
	rangeStepBytes = 1 << 20
	// residencyBytesMax is how many bytes of a file one page cache check covers. residencyTTL is how
	// long the result is trusted: pages that were just found in the cache are unlikely to be evicted
	// that soon.
	residencyBytesMax = 8 << 20
	residencyTTL      = 10 * time.Millisecond
	// copiedBytesMax is the amount of buffered response data above which an accepted connection
	// delivers no more requests. Queued file ranges use no memory and count only towards
	// Options.UnsentBytesMax.
	copiedBytesMax = 1 << 20
	// piecesKeptMax bounds how many piece structs a shard keeps for reuse.
	piecesKeptMax = 4096
)

// piece is an element of the send queue: a buffer or a range of a pinned file.
type piece struct {
	next   *piece
	buffer buffer
	// shared is set if the buffer comes from SendShared instead of the pool.
	shared bool
	// from and to delimit the unsent part of the buffer.
	from, to int
	file     realFile
	// position and left delimit the unsent part of the file range. sent is the length already sent.
	position int64
	left     int64
	sent     int64
	// The page cache is assumed to hold the file up to position residentTo. The assumption expires at
	// residentUntil.
	residentTo    int64
	residentUntil kafka.Instant
}

// sending is the send state of a connection.
type sending struct {
	first, newest *piece
	// unsent is the number of queued bytes, and copied the part of them that is in buffers.
	unsent, copied int64
	// dirty is set while the connection awaits serveOutput.
	dirty bool
	// blocked is set while the socket's send buffer is full, which it has been since blockedAt.
	blocked   bool
	blockedAt kafka.Instant
	// bufferFixed is set once the socket's send buffer will grow no further, so that block stops
	// calling growSendBuffer.
	bufferFixed bool
	// warming is set while a task prefetches or copies the next range.
	warming bool
	// lagged is set when the socket fills up and cleared when the queue is empty. While it is set,
	// queued ranges may have been evicted from the page cache.
	lagged bool
}

// realFile is a file with a descriptor, which stays valid while any range is pinned.
type realFile interface {
	env.File
	Descriptor() int
	// MayBlock reports whether sending a range could wait for the device. Call it before each send.
	MayBlock(position kafka.Position, length int64) bool
	// ReadsBlock reports whether even a cached range must be read with ReadCopy.
	ReadsBlock() bool
	ReadCopy(t *task.Task, position kafka.Position, length int) ([]byte, error)
	// PinRange keeps a range readable until UnpinRange. Any shard may call either method.
	PinRange(position kafka.Position, length int64)
	UnpinRange(position kafka.Position, length int64)
}

// Send queues chunks to be sent at the end of the turn.
func (c *conn) Send(chunks []env.Chunk) {
	if c.state == connEnded || c.closeAfterSend {
		return
	}
	for i := range chunks {
		chunk := &chunks[i]
		if chunk.File == nil {
			if !c.queueBytes(chunk.Bytes) {
				c.end(errNoMemory)
				return
			}
		} else if chunk.Length > 0 {
			c.queueRange(chunk)
		}
	}
	c.markDirty()
}

// Unsent returns the number of queued bytes.
func (c *conn) Unsent() int64 { return c.unsent }

// markDirty schedules a flush at the end of the turn.
func (c *conn) markDirty() {
	if !c.dirty && c.state != connEnded {
		c.dirty = true
		c.shard.dirty = append(c.shard.dirty, c)
	}
}

func (c *conn) queueBytes(bytes []byte) bool {
	c.unsent += int64(len(bytes))
	c.copied += int64(len(bytes))
	if p := c.newest; p != nil && p.file == nil {
		n := copy(p.buffer.bytes[p.to:], bytes)
		p.to += n
		bytes = bytes[n:]
	}
	for len(bytes) > 0 {
		b := c.shard.memory.alloc(min(max(len(bytes), pieceBytesMin), pieceBytesMax))
		if b.bytes == nil {
			return false
		}
		p := c.shard.allocPiece()
		p.buffer = b
		c.shard.unread.bytes += int64(len(b.bytes))
		p.to = copy(b.bytes, bytes)
		bytes = bytes[p.to:]
		c.push(p)
	}
	return true
}

func (c *conn) queueRange(chunk *env.Chunk) {
	file, ok := diskguard.Unwrap(chunk.File).(realFile)
	assert.That(ok, "a real connection sends ranges of real files")
	file.PinRange(chunk.Position, chunk.Length)
	p := c.shard.allocPiece()
	p.file, p.position, p.left = file, int64(chunk.Position), chunk.Length
	c.unsent += chunk.Length
	c.push(p)
}

func (c *conn) push(p *piece) {
	if c.newest == nil {
		c.first = p
	} else {
		c.newest.next = p
	}
	c.newest = p
}

// pop removes and frees the first piece.
func (c *conn) pop() {
	p := c.first
	c.first = p.next
	if c.first == nil {
		c.newest = nil
	}
	c.shard.freePiece(p)
}

func (s *Shard) allocPiece() *piece {
	if n := len(s.pieces); n > 0 {
		p := s.pieces[n-1]
		s.pieces = s.pieces[:n-1]
		return p
	}
	return new(piece)
}

func (s *Shard) freePiece(p *piece) {
	if p.shared {
		s.unread.releaseShared(p.buffer.bytes)
	} else if p.buffer.bytes != nil {
		s.unread.bytes -= int64(len(p.buffer.bytes))
		s.memory.free(p.buffer)
	}
	if p.file != nil {
		p.unpin()
	}
	*p = piece{}
	if len(s.pieces) < piecesKeptMax {
		s.pieces = append(s.pieces, p)
	}
}

// unpin releases the piece's file range.
func (p *piece) unpin() {
	p.file.UnpinRange(kafka.Position(p.position-p.sent), p.sent+p.left)
	p.file = nil
}

// flush sends until the queue is empty, the socket is full, or the turn's budget is exhausted.
func (c *conn) flush() {
	c.dirty = false
	if c.encryption != nil {
		c.encryption.flush()
		return
	}
	for budget := int64(sendBytesPerTurnMax); c.first != nil && !c.blocked && !c.warming; {
		if budget <= 0 {
			c.markDirty()
			break
		}
		var sent int64
		if c.first.file != nil && !c.inline(c.first) {
			sent = c.sendRange(c.first)
		} else {
			sent = c.sendPieces()
		}
		c.unsent -= sent
		budget -= sent
	}
	if c.state == connEnded {
		return
	}
	if c.first == nil {
		c.flushed()
	} else if c.warming {
		c.watch(c.isReading()) // write events would keep the shard spinning until the disk responds
	}
	c.maybeResume()
}

// flushed is called when the queue is empty.
func (c *conn) flushed() {
	c.lagged = false
	if c.watched&eventWrite != 0 {
		c.watch(c.isReading())
	}
	if c.closeAfterSend {
		c.end(env.ErrClosed)
	}
}

// sendPieces sends the buffers up to the next file range, with one call.
func (c *conn) sendPieces() (sent int64) {
	s := c.shard
	count, total := 0, 0
	p := c.first
	for ; p != nil && count < vectorsMax && (p.file == nil || c.inline(p)); p = p.next {
		s.setVector(count, p.buffer.bytes[p.from:p.to])
		count++
		total += p.to - p.from
	}
	n, errno := s.sendVectors(c.fd, count, p != nil)
	if !c.checkSend(errno) {
		return 0
	}
	c.consume(n)
	if n < total {
		c.block()
	}
	return int64(n)
}

// consume drops the first n bytes of the queued buffers.
func (c *conn) consume(n int) {
	c.copied -= int64(n)
	for n > 0 {
		p := c.first
		if left := p.to - p.from; n < left {
			p.from += n
			return
		} else {
			n -= left
			c.pop()
		}
	}
}

// sendRange sends the next part of a file range from the page cache.
func (c *conn) sendRange(p *piece) (sent int64) {
	if p.file.ReadsBlock() {
		c.copyRange(p)
		return 0
	}
	step := min(p.left, rangeStepBytes)
	if c.lagged && !p.isInMemory(step, c.shard.loop.Now()) ||
		p.file.MayBlock(kafka.Position(p.position), step) {
		c.warm(p, step)
		return 0
	}
	n, errno := c.shard.sendFile(c.fd, p.file.Descriptor(), p.position, int(step))
	if !c.checkSend(errno) {
		return 0
	}
	if n == 0 {
		// The file was truncated despite the pin, so the response cannot be completed.
		c.end(env.ErrIO)
		return 0
	}
	c.advance(p, int64(n))
	if int64(n) < step {
		c.block() // short write: assume a full socket; if it is not full, the next poll unblocks c
	}
	return int64(n)
}

// advance drops the first n bytes of the first piece, which must be a file range.
func (c *conn) advance(p *piece, n int64) {
	p.position += n
	p.left -= n
	p.sent += n
	if p.left == 0 {
		c.pop()
	}
}

// isInMemory reports whether the next step bytes of a file range are in the page cache, so that
// sending them does not wait for the disk.
func (p *piece) isInMemory(step int64, now kafka.Instant) bool {
	if p.position+step <= p.residentTo && now < p.residentUntil {
		return true
	}
	for _, length := range [...]int64{min(p.left, residencyBytesMax), step} {
		if p.file.Resident(kafka.Position(p.position), length) {
			p.markResident(length, now)
			return true
		}
	}
	return false
}

// markResident records that the next length bytes are in the page cache.
func (p *piece) markResident(length int64, now kafka.Instant) {
	p.residentTo, p.residentUntil = p.position+length, now.Plus(residencyTTL)
}

// checkSend handles the result of a send and reports whether it succeeded.
func (c *conn) checkSend(errno unix.Errno) bool {
	switch errno {
	case 0:
		return true
	case unix.EAGAIN:
		c.block()
	case unix.EINTR:
	default:
		c.end(causeOf(errno))
	}
	return false
}

// block suspends sending until the socket is writable.
func (c *conn) block() {
	c.blocked = true
	c.blockedAt = c.shard.loop.Now()
	c.lagged = true
	c.bufferFixed = c.bufferFixed || c.options.SendBufferBytes > 0 || growSendBuffer(c.fd)
	c.watch(c.isReading())
}

// inline copies a small cached range into a buffer and reports whether it did.
func (c *conn) inline(p *piece) bool {
	if p.left > inlineRangeBytesMax || p.file.ReadsBlock() {
		return false
	}
	b := c.shard.memory.alloc(int(p.left))
	if b.bytes == nil {
		return false
	}
	n, err := p.file.ReadNow(b.bytes[:p.left], kafka.Position(p.position))
	if err != nil || int64(n) < p.left {
		c.shard.memory.free(b)
		return false
	}
	p.unpin()
	p.buffer, p.from, p.to = b, 0, n
	c.shard.unread.bytes += int64(len(b.bytes))
	c.copied += int64(n)
	return true
}

// warm prefetches the next range for a slow reader on a disk worker, then resumes sending.
func (c *conn) warm(p *piece, length int64) {
	c.warming = true
	file, position := p.file, kafka.Position(p.position)
	file.Pin()
	c.shard.loop.Spawn("warm a file range for a slow reader", func(t *task.Task) {
		defer file.Unpin()
		err := file.Prefetch(t, position, length)
		c.warming = false
		if err != nil {
			c.end(err)
		}
		if c.state != connEnded { // if the connection has ended, p has been freed
			p.markResident(length, t.Now())
			c.markDirty()
		}
	})
}

func (c *conn) dropSending() {
	for c.first != nil {
		c.pop()
	}
	c.unsent, c.copied = 0, 0
}
