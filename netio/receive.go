package netio

import (
	"container/list"
	"encoding/binary"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
)

// How a connection is read.
const (
	// scratchBytes is the shard's buffer that small frames are read into, many
	// at a time. It fits the first- and second-level caches.
	scratchBytes = 64 << 10
	// bulkFrameBytes: a connection that sends frames of this size and more reads
	// bulkScratchBytes at first, so that only the head of its next frame is
	// copied.
	bulkFrameBytes   = 2 * scratchBytes
	bulkScratchBytes = 8 << 10
	// directBytesMin: when this much of a frame is missing, it is read into the
	// frame's own buffer; less is read together with what follows.
	directBytesMin = 16 << 10
	// readBytesPerTurnMax is what one connection may read in a turn, so that a
	// fast sender does not keep the others waiting. Behind it, the large frame that
	// has begun may still be read to its end, for up to finishBytesMax more. Several
	// such frames that come in by turns have each other's bytes pushed out of the
	// cache before anybody has looked at them, and need a buffer each.
	readBytesPerTurnMax = 256 << 10
	finishBytesMax      = 2 << 20
	// workPerTurnMax is what all connections of a shard may read in a turn, in
	// bytes, where each frame counts for frameWork more: two milliseconds or so.
	// What is left over is read in the next turn.
	workPerTurnMax = 8 << 20
	frameWork      = 2 << 10
	// Connections with frames up to smallFrameBytes, such as heartbeats, share smallWorkReserve when
	// bulk transfers have used up the turn. Sends of that size are never deferred.
	smallFrameBytes  = 1 << 10
	smallWorkReserve = workPerTurnMax / 8
	// unprovenBytesMax is the buffer of a frame of which little has arrived;
	// it grows by growthFactor as the bytes come.
	unprovenBytesMax = 32 << 10
	growthFactor     = 4
	// provenBytesMax: a connection that once sent a whole frame of a size gets
	// a buffer of that size at once, up to this.
	provenBytesMax = 4 << 20
)

// receiving is the half of a connection that takes bytes in.
//
//	stream  | length (4) | payload (length) | length | payload ...
//	held in   lengthBytes  body               or whole in shard.scratch
type receiving struct {
	lengthBytes [4]byte
	lengthHave  int
	// body holds the frame that is being received, of size bytes, have of them
	// here. Its bytes are nil between frames. It may be whole: then it waits
	// for delivery to go on.
	body buffer
	size int
	have int
	// lender is set if body belongs to the door and not to the shard's pool.
	lender env.StreamingDoor
	// stash holds bytes behind a frame that could not be delivered:
	// stash.bytes[stashFrom:stashTo]. Nothing is read while there are any.
	stash     buffer
	stashFrom int
	stashTo   int
	// charged is what the body counts for in shard.bufferedBytes: its buffer.
	charged int64
	// delivered is the size of its frames that are not released yet.
	delivered int64
	// largest is the longest frame that was received whole, latest the last.
	largest int
	latest  int
	paused  bool
	// limited is set while it is under Options.InitialFrameBytesMax.
	limited bool
	// displaceable is its entry in shard.displaceable while it is limited.
	displaceable *list.Element
	// waitsForRoom is set while it is in shard.waitingForRoom.
	waitsForRoom bool
	// resuming is set while it is on shard.resumed.
	resuming bool
}

// readable reads until the socket is empty, the turn's share is used up, or
// delivery stops.
func (c *conn) readable(events uint32) {
	budget := readBytesPerTurnMax
	for c.hasWorkLeft() && (budget > 0 || budget > -finishBytesMax && c.missesMuch()) {
		if !c.mayRead() {
			if events&eventFailed != 0 && c.state != connEnded {
				c.end(causeOf(pendingError(c.fd)))
			} else if c.isReading() {
				c.watch(false)
			}
			return
		}
		if c.encryption != nil {
			n, more := c.encryption.read()
			budget -= n
			c.shard.workLeft -= n
			if !more {
				return
			}
			continue
		}
		into, direct := c.readInto(budget)
		if into == nil {
			c.end(errNoMemory)
			return
		}
		n, errno := rawRead(c.fd, into)
		switch {
		case errno == unix.EAGAIN || errno == unix.EINTR:
			return
		case errno != 0:
			c.end(causeOf(errno))
			return
		case n == 0:
			c.endOfStream()
			return
		case direct:
			c.have += n
			c.keep(c.take(nil))
		default:
			c.keep(c.take(into[:n]))
		}
		if n < len(into) {
			return // the socket was emptied
		}
		budget -= n
		c.shard.workLeft -= n
	}
}

// hasWorkLeft reports whether the turn's budget allows another read.
func (c *conn) hasWorkLeft() bool {
	left := c.shard.workLeft
	return left > 0 || left > -smallWorkReserve && max(c.latest, c.size) <= smallFrameBytes
}

// readInto chooses where the next bytes go: the rest of a large frame to its
// own buffer, anything else to the scratch. Over the limit, a read ends with the current length or
// payload, so that each frame is admitted separately.
func (c *conn) readInto(budget int) (into []byte, direct bool) {
	overLimit := c.overLimit()
	if overLimit && c.body.bytes == nil {
		return c.shard.scratch[:len(c.lengthBytes)-c.lengthHave], false
	}
	if c.missesMuch() || overLimit && c.have < c.size {
		if !c.makeRoom() {
			return nil, false
		}
		end := min(c.size, len(c.body.bytes), c.have+budget+finishBytesMax)
		return c.body.bytes[c.have:end], true
	}
	if c.latest >= bulkFrameBytes {
		return c.shard.scratch[:bulkScratchBytes], false
	}
	return c.shard.scratch, false
}

// missesMuch reports whether so much of a frame is missing that it is read into
// the frame's own buffer.
func (c *conn) missesMuch() bool {
	return c.body.bytes != nil && c.size-c.have >= directBytesMin
}

// mayRead reports whether more of the stream is wanted now.
func (c *conn) mayRead() bool {
	if c.state != connOpen || !c.mayDeliver() || c.stashTo > 0 {
		c.shard.endExemption(c)
		return false
	}
	if c.shard.admits(c) {
		return true
	}
	c.waitForRoom()
	return false
}

// mayDeliver reports whether the door wants another frame of the connection.
func (c *conn) mayDeliver() bool {
	return c.state == connOpen && !c.paused && !c.closeAfterSend && !c.shard.closing &&
		c.unsent <= int64(c.options.UnsentBytesMax) &&
		(c.copied <= limitedCopiedBytesMax || c.copied <= copiedBytesMax && !c.limited ||
			c.home == nil)
}

// take cuts frames out of the stream's next bytes and delivers them. It returns
// what it left because delivery stopped.
func (c *conn) take(in []byte) (rest []byte) {
	for c.state == connOpen {
		if c.body.bytes != nil && c.have == c.size {
			if !c.mayDeliver() {
				return in
			}
			c.deliverBody()
			continue
		}
		if len(in) == 0 {
			return nil
		}
		if c.body.bytes != nil {
			if !c.makeRoom() {
				c.end(errNoMemory)
				return nil
			}
			n := copy(c.body.bytes[c.have:min(c.size, len(c.body.bytes))], in)
			c.have += n
			in = in[n:]
			continue
		}
		if !c.mayDeliver() {
			return in
		}
		in = c.takeNext(in)
	}
	return nil
}

// takeNext takes a frame's length and, when they are all there, its bytes; else
// it begins a body.
func (c *conn) takeNext(in []byte) (rest []byte) {
	size, rest, ok := c.takeLength(in)
	if !ok {
		return nil
	}
	if size < 0 || size > c.options.FrameBytesMax ||
		c.limited && size > c.options.InitialFrameBytesMax {
		c.end(env.ErrFrameTooLarge)
		return nil
	}
	if len(rest) >= size {
		b := c.shard.memory.take(size)
		if b.bytes == nil {
			c.end(errNoMemory)
			return nil
		}
		copy(b.bytes, rest[:size])
		c.count(int64(size))
		c.deliver(b, size)
		return rest[size:]
	}
	c.size, c.have = size, 0
	if c.borrowBody() {
		c.have = copy(c.body.bytes, rest)
		return nil
	}
	room := len(rest)
	if !c.overLimit() {
		room = c.roomFor(room)
	}
	if !c.swapBody(room) {
		c.end(errNoMemory)
		return nil
	}
	c.have = copy(c.body.bytes, rest)
	return nil
}

// borrowBody reports whether the door has provided the buffer of the current frame.
func (c *conn) borrowBody() bool {
	if door, ok := c.door.(env.StreamingDoor); ok && c.options.BufferedBytesMax == 0 {
		if c.body.bytes = door.FrameBuffer(c.size); c.body.bytes != nil {
			c.lender = door
		}
	}
	return c.lender != nil
}

// takeLength completes the 4-byte length in front of a frame.
func (c *conn) takeLength(in []byte) (size int, rest []byte, ok bool) {
	if c.lengthHave == 0 && len(in) >= 4 {
		return int(int32(binary.BigEndian.Uint32(in))), in[4:], true
	}
	n := copy(c.lengthBytes[c.lengthHave:], in)
	c.lengthHave += n
	if c.lengthHave < 4 {
		return 0, nil, false
	}
	c.lengthHave = 0
	return int(int32(binary.BigEndian.Uint32(c.lengthBytes[:]))), in[n:], true
}

// roomFor is how large a body's buffer should be when have bytes of it are here
// or about to be. A length alone buys little: whoever announces much must send
// much, or have done so before.
func (c *conn) roomFor(have int) int {
	proven := min(c.largest, provenBytesMax)
	return min(c.size, max(unprovenBytesMax, growthFactor*have, proven))
}

// makeRoom makes the body's buffer larger when it is full. It reports false
// when there is no memory.
func (c *conn) makeRoom() bool {
	if c.have < len(c.body.bytes) {
		return true
	}
	return c.swapBody(c.roomFor(c.have))
}

func (c *conn) swapBody(room int) bool {
	s := c.shard
	b := s.memory.take(room)
	if b.bytes == nil {
		return false
	}
	if c.body.bytes != nil {
		copy(b.bytes, c.body.bytes[:c.have])
		s.memory.give(c.body)
	}
	c.body = b
	c.charge(int64(room))
	return true
}

// charge sets what the body counts for in the shard's limit.
func (c *conn) charge(bytes int64) {
	c.count(bytes - c.charged)
	c.charged = bytes
}

func (c *conn) deliverBody() {
	b, size := c.body, c.size
	c.body, c.size, c.have = buffer{}, 0, 0
	if c.lender != nil {
		c.lender, c.latest = nil, size
		c.door.Received(c, env.NewFrame(b.bytes, nil))
		return
	}
	c.charge(0)
	c.count(int64(size))
	c.deliver(b, size)
}

func (c *conn) deliver(b buffer, size int) {
	c.largest, c.latest = max(c.largest, size), size
	c.shard.workLeft -= frameWork
	c.shard.endExemption(c)
	c.door.Received(c, c.shard.wrap(c, b, size))
}

// keep stashes what could not be delivered.
func (c *conn) keep(rest []byte) {
	if len(rest) == 0 || c.state != connOpen {
		return
	}
	assert.That(c.stashTo == 0, "the socket is not read while undelivered bytes are stashed")
	b := c.shard.memory.take(len(rest))
	if b.bytes == nil {
		c.end(errNoMemory)
		return
	}
	c.stash, c.stashFrom = b, 0
	c.stashTo = copy(b.bytes, rest)
	c.count(int64(c.stashTo))
}

// Pause stops or resumes the delivery of frames.
func (c *conn) Pause(paused bool) {
	c.paused = paused
	c.reconsider()
}

// reconsider has delivery go on, before the next poll, if it can.
func (c *conn) reconsider() {
	if c.resuming || !c.mayDeliver() {
		return
	}
	if c.stashTo > 0 || !c.isReading() || c.body.bytes != nil && c.have == c.size ||
		c.encryption.pending() {
		c.resuming = true
		c.shard.resumed = append(c.shard.resumed, c)
	}
}

// resume delivers what was held back, then asks for more of the stream.
func (c *conn) resume() {
	c.resuming = false
	if c.state != connOpen {
		return
	}
	rest := c.take(c.stash.bytes[c.stashFrom:c.stashTo])
	if c.state != connOpen {
		return // ending gave the stash back
	}
	if c.stashFrom = c.stashTo - len(rest); len(rest) == 0 {
		c.dropStash()
	}
	if !c.isReading() && c.mayRead() {
		c.watch(true)
	}
	if c.encryption.pending() && c.mayRead() {
		c.encryption.read()
	}
}

// endOfStream notes that the peer sends no more. What this turn answers is
// still sent; then the door is told.
func (c *conn) endOfStream() {
	if c.body.bytes != nil || c.lengthHave > 0 {
		c.end(env.ErrReset) // in the midst of a frame: not a clean end
		return
	}
	c.state = connEnding
	c.watch(false)
	c.shard.ending = append(c.shard.ending, c)
}

func (c *conn) dropReceiving() {
	s := c.shard
	s.endExemption(c)
	c.LiftFrameLimit()
	if c.body.bytes != nil && c.lender == nil {
		s.memory.give(c.body)
	}
	c.charge(0)
	c.body, c.lender = buffer{}, nil
	c.dropStash()
}

func (c *conn) dropStash() {
	if c.stash.bytes != nil {
		c.shard.memory.give(c.stash)
		c.count(-int64(c.stashTo))
	}
	c.stash, c.stashFrom, c.stashTo = buffer{}, 0, 0
}
