package netio

import (
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// How a connection sends.
const (
	// sendBytesPerTurnMax is about what one connection may send in a turn, and
	// allBytesPerTurnMax what all of a shard may: a few milliseconds.
	sendBytesPerTurnMax = 4 << 20
	allBytesPerTurnMax  = 16 << 20
	// vectorsMax is how many pieces leave in one system call.
	vectorsMax = 64
	// pieceBytesMin and pieceBytesMax are the sizes of the buffers that queued
	// bytes are copied to: small answers share one.
	pieceBytesMin = 2 << 10
	pieceBytesMax = 256 << 10
	// inlineRangeBytesMax: a file range up to this that is in memory is read
	// into a buffer and leaves with its neighbours: one call instead of two.
	inlineRangeBytesMax = 8 << 10
	// rangeStepBytes is how much of a file range is sent by one call.
	rangeStepBytes = 1 << 20
	// lookBytesMax is how much of a range is looked for in memory at once, and
	// lookSpan how long what was found counts: what was in memory a moment ago is
	// not what the kernel drops next.
	lookBytesMax = 8 << 20
	lookSpan     = 10 * time.Millisecond
	// copiedBytesMax: while more bytes than this of copied answers wait to leave an
	// accepted connection, its next request is not looked at. Ranges of files cost
	// nothing while they wait, and only count for Options.UnsentBytesMax.
	copiedBytesMax = 1 << 20
	// piecesKeptMax bounds how many piece structs a shard keeps for reuse.
	piecesKeptMax = 4096
)

// piece is a part of what a connection sends: bytes of a buffer, or a range of
// a pinned file.
type piece struct {
	next   *piece
	buffer buffer
	// from and to bound what is left of the buffer.
	from, to int
	file     realFile
	// position and left bound what is left of the file's range, of which sent
	// bytes have left.
	position int64
	left     int64
	sent     int64
	// foundTo is up to where the file was found in memory, which counts until
	// foundUntil.
	foundTo    int64
	foundUntil kafka.Instant
}

// sending is the half of a connection that lets bytes out.
type sending struct {
	first, newest *piece
	// unsent is how many bytes the pieces hold, copied how many of them are in
	// memory of ours, and not in a file.
	unsent, copied int64
	// dirty is set while the connection is on shard.dirty.
	dirty bool
	// blocked is set while the socket is full: epoll will tell.
	blocked bool
	// warming is set while a task brings the next range into memory.
	warming bool
	// lagged is set from when the socket was full until nothing waits: what was in
	// memory when it was queued need not be when it leaves.
	lagged bool
}

// realFile is what a file of this machine can do and a simulated one can't. Its
// descriptor stays valid while something of it is pinned.
type realFile interface {
	env.File
	Descriptor() int
	// PinRange keeps a range readable until UnpinRange. Any shard may call them.
	PinRange(position kafka.Position, length int64)
	UnpinRange(position kafka.Position, length int64)
}

// Send queues chunks. They leave at the end of the turn.
func (c *conn) Send(chunks []env.Chunk) {
	if c.state == connEnded || c.last {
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
	c.touch()
}

// Unsent is how many bytes wait to leave.
func (c *conn) Unsent() int64 { return c.unsent }

// touch has the connection flushed at the end of the turn.
func (c *conn) touch() {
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
		b := c.shard.memory.take(min(max(len(bytes), pieceBytesMin), pieceBytesMax))
		if b.bytes == nil {
			return false
		}
		p := c.shard.takePiece()
		p.buffer = b
		p.to = copy(b.bytes, bytes)
		bytes = bytes[p.to:]
		c.push(p)
	}
	return true
}

func (c *conn) queueRange(chunk *env.Chunk) {
	file, ok := chunk.File.(realFile)
	assert.That(ok, "a real connection sends ranges of real files")
	file.PinRange(chunk.Position, chunk.Length)
	p := c.shard.takePiece()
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

// pop gives the first piece back.
func (c *conn) pop() {
	p := c.first
	c.first = p.next
	if c.first == nil {
		c.newest = nil
	}
	c.shard.givePiece(p)
}

func (s *Shard) takePiece() *piece {
	if n := len(s.pieces); n > 0 {
		p := s.pieces[n-1]
		s.pieces = s.pieces[:n-1]
		return p
	}
	return new(piece)
}

func (s *Shard) givePiece(p *piece) {
	if p.buffer.bytes != nil {
		s.memory.give(p.buffer)
	}
	if p.file != nil {
		p.unpin()
	}
	*p = piece{}
	if len(s.pieces) < piecesKeptMax {
		s.pieces = append(s.pieces, p)
	}
}

// unpin gives the file up.
func (p *piece) unpin() {
	p.file.UnpinRange(kafka.Position(p.position-p.sent), p.sent+p.left)
	p.file = nil
}

// flush sends until the queue is empty, the socket is full, or the turn's share
// is used up.
func (c *conn) flush() {
	c.dirty = false
	if c.encryption != nil {
		c.encryption.flush()
		return
	}
	for budget := int64(sendBytesPerTurnMax); c.first != nil && !c.blocked && !c.warming; {
		if budget <= 0 {
			c.touch()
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
		c.shard.sendLeft -= sent
	}
	if c.state == connEnded {
		return
	}
	if c.first == nil {
		c.flushed()
	}
	c.reconsider()
}

// flushed is called when nothing waits to leave.
func (c *conn) flushed() {
	c.lagged = false
	if c.watched&eventWrite != 0 {
		c.watch(c.isReading())
	}
	if c.last {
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
	if !c.accepted(errno) {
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

// sendRange sends a step of a file range straight from the page cache.
func (c *conn) sendRange(p *piece) (sent int64) {
	step := min(p.left, rangeStepBytes)
	if c.lagged && !p.isInMemory(step, c.shard.loop.Now()) {
		c.warm(p, step)
		return 0
	}
	n, errno := c.shard.sendFile(c.fd, p.file.Descriptor(), p.position, int(step))
	if !c.accepted(errno) {
		return 0
	}
	if n == 0 {
		// The file is shorter than the range: somebody cut it although it was
		// pinned. The stream can't be completed.
		c.end(env.ErrIO)
		return 0
	}
	c.advance(p, int64(n))
	if int64(n) < step {
		c.block() // an interruption also ends a call early: then epoll tells at once
	}
	return int64(n)
}

// advance drops the first n bytes of the first piece, a range of a file.
func (c *conn) advance(p *piece, n int64) {
	p.position += n
	p.left -= n
	p.sent += n
	if p.left == 0 {
		c.pop()
	}
}

// isInMemory reports whether the next step of a range can be sent without waiting
// for the device.
func (p *piece) isInMemory(step int64, now kafka.Instant) bool {
	if p.position+step <= p.foundTo && now < p.foundUntil {
		return true
	}
	for _, length := range [...]int64{min(p.left, lookBytesMax), step} {
		if p.file.Resident(kafka.Position(p.position), length) {
			p.found(length, now)
			return true
		}
	}
	return false
}

// found notes that the next bytes of a range are in memory.
func (p *piece) found(length int64, now kafka.Instant) {
	p.foundTo, p.foundUntil = p.position+length, now.Plus(lookSpan)
}

// accepted handles the errors of a send.
func (c *conn) accepted(errno unix.Errno) bool {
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

// block waits for room in the socket.
func (c *conn) block() {
	c.blocked = true
	c.lagged = true
	c.watch(c.isReading())
}

// inline turns a small range that is in memory into bytes.
func (c *conn) inline(p *piece) bool {
	if p.left > inlineRangeBytesMax {
		return false
	}
	b := c.shard.memory.take(int(p.left))
	if b.bytes == nil {
		return false
	}
	n, err := p.file.ReadNow(b.bytes[:p.left], kafka.Position(p.position))
	if err != nil || int64(n) < p.left {
		c.shard.memory.give(b)
		return false
	}
	p.unpin()
	p.buffer, p.from, p.to = b, 0, n
	c.copied += int64(n)
	return true
}

// warm brings a range that a slow reader has come to into memory, on a thread
// that may wait for the device, and goes on sending then.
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
		if c.state != connEnded { // else the piece is no longer ours
			p.found(length, t.Now())
			c.touch()
		}
	})
}

func (c *conn) dropSending() {
	for c.first != nil {
		c.pop()
	}
	c.unsent, c.copied = 0, 0
}
