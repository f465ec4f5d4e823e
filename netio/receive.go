package netio

import (
	"container/list"
	"encoding/binary"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
)

// Limits of the receive path.
const (
	// scratchBytes is the size of the shard's buffer for reading small frames in bulk. It fits in the
	// L1 and L2 caches.
	scratchBytes = 64 << 10
	// After a frame of at least bulkFrameBytes, the next frame is probably large too. The next read
	// into the scratch buffer is then limited to bulkScratchBytes, so that only the head of that frame
	// is copied and the rest is read directly into its own buffer.
	bulkFrameBytes   = 2 * scratchBytes
	bulkScratchBytes = 8 << 10
	// A frame with at least directBytesMin outstanding is read directly into its own buffer. A smaller
	// remainder is read together with the following frames.
	directBytesMin = 16 << 10
	// readBytesPerTurnMax is one connection's read budget per turn, so that a fast sender cannot
	// starve the others. The connection may exceed it by finishBytesMax to finish a large frame.
	// Without that allowance, large frames of several connections would be read in alternation. Each
	// frame would need its own buffer, and the frames would evict each other from the CPU cache before
	// being processed.
	readBytesPerTurnMax = 256 << 10
	finishBytesMax      = 2 << 20
	// initialBodyBytesMax bounds the initial buffer of an incomplete frame. The buffer grows by
	// growthFactor as data arrives.
	initialBodyBytesMax = 32 << 10
	growthFactor        = 4
	// preallocatedBytesMax limits the buffer that is allocated for a frame before its data arrives.
	// Preallocation is also limited to twice the connection's largest complete frame so far; see
	// bodyCapacity. A request for many partitions has several MiB, which growing would copy.
	preallocatedBytesMax = largeBytesMax
)

// receiving is the receive state of a connection.
//
//	stream  | length (4) | payload (length) | length | payload ...
//	held in   lengthBytes  body               or whole in shard.scratch
type receiving struct {
	lengthBytes    [4]byte
	lengthReceived int
	// body buffers the current frame, whose length is size. received is the number of bytes that have
	// arrived. body.bytes is nil between frames. A complete frame stays in body until delivery
	// resumes.
	body     buffer
	size     int
	received int
	// lender is the connection's handler (c.door) if the handler supplied the buffer in body. It is
	// nil if the buffer comes from the shard's pool.
	lender env.StreamingConnHandler
	// stash.bytes[stashFrom:stashTo] holds data that was read but could not be delivered. The socket
	// is not read until the stash is empty.
	stash     buffer
	stashFrom int
	stashTo   int
	// charged is the body's share of shard.bufferedBytes: the size allocated for it.
	charged int64
	// delivered is the total size of the delivered frames that have not been released.
	delivered int64
	// largest and latest are the sizes of the largest and the most recent complete frame.
	largest int
	latest  int
	paused  bool
	// limited is set while Options.InitialFrameBytesMax applies.
	limited bool
	// evictable is the connection's entry in shard.evictable while limited is set.
	evictable *list.Element
	// waitsForMemory is set while the connection is in shard.waitingForMemory.
	waitsForMemory bool
	// hasInput is set while the connection awaits serveInput. That calls resume if resuming is set,
	// and handles the events that the poller has reported in the meantime.
	hasInput, resuming bool
	events             uint32
	// framesServed counts the frames of the current serveInput, and preempted is set once its time is
	// used up. weight is the cost of the previous one. lightReads counts up to setupReads.
	framesServed int
	preempted    bool
	weight       weight
	lightReads   uint8
}

// readable reads until the socket is empty, the turn's budget is exhausted, or delivery stops.
func (c *conn) readable(events uint32) {
	budget := readBytesPerTurnMax
	for !c.preempted && (budget > 0 || budget > -finishBytesMax && c.needsDirectRead()) {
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
			c.received += n
			c.stashRest(c.parseFrames(nil))
		default:
			c.stashRest(c.parseFrames(into[:n]))
		}
		if n < len(into) {
			return // the socket is drained
		}
		budget -= n
	}
}

// readInto returns the destination of the next read: the frame's own buffer for the rest of a large
// frame, and the scratch buffer otherwise. Over the memory limit, a read stops at the end of the
// current length or payload, so that each frame is admitted separately.
func (c *conn) readInto(budget int) (into []byte, direct bool) {
	overLimit := c.overLimit()
	if overLimit && c.body.bytes == nil {
		return c.shard.scratch[:len(c.lengthBytes)-c.lengthReceived], false
	}
	if c.needsDirectRead() || overLimit && c.received < c.size {
		if !c.growBody() {
			return nil, false
		}
		end := min(c.size, len(c.body.bytes), c.received+budget+finishBytesMax)
		return c.body.bytes[c.received:end], true
	}
	if c.latest >= bulkFrameBytes {
		return c.shard.scratch[:bulkScratchBytes], false
	}
	return c.shard.scratch, false
}

// needsDirectRead reports whether enough of the current frame is outstanding to read it directly
// into its own buffer.
func (c *conn) needsDirectRead() bool {
	return c.body.bytes != nil && c.size-c.received >= directBytesMin
}

// mayRead reports whether the socket may be read now. A connection that only lacks memory is queued
// to wait for it.
func (c *conn) mayRead() bool {
	if c.state != connOpen || !c.mayDeliver() || c.stashTo > 0 {
		c.shard.endExemption(c)
		return false
	}
	if c.shard.admits(c) {
		return true
	}
	c.waitForMemory()
	return false
}

// mayDeliver reports whether another frame may be delivered to the connection's handler.
func (c *conn) mayDeliver() bool {
	return c.state == connOpen && !c.paused && !c.closeAfterSend && !c.shard.closing &&
		!c.preempted && c.unsent <= int64(c.options.UnsentBytesMax) && c.hasResponseCapacity()
}

// parseFrames splits the input into frames and delivers them. If delivery stops, it returns the
// unconsumed bytes.
func (c *conn) parseFrames(in []byte) (rest []byte) {
	for c.state == connOpen {
		if c.body.bytes != nil && c.received == c.size {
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
			if !c.growBody() {
				c.end(errNoMemory)
				return nil
			}
			n := copy(c.body.bytes[c.received:min(c.size, len(c.body.bytes))], in)
			c.received += n
			in = in[n:]
			continue
		}
		if !c.mayDeliver() {
			return in
		}
		in = c.parseNextFrame(in)
	}
	return nil
}

// parseNextFrame parses a frame's length. It delivers the frame if the payload is complete, and
// otherwise starts buffering it in body.
func (c *conn) parseNextFrame(in []byte) (rest []byte) {
	size, rest, ok := c.parseLength(in)
	if !ok {
		return nil
	}
	if size < 0 || size > c.options.FrameBytesMax ||
		c.limited && size > c.options.InitialFrameBytesMax {
		c.end(env.ErrFrameTooLarge)
		return nil
	}
	if len(rest) >= size {
		b := c.shard.memory.alloc(size)
		if b.bytes == nil {
			c.end(errNoMemory)
			return nil
		}
		copy(b.bytes, rest[:size])
		c.addBuffered(int64(size))
		c.deliver(b, size)
		return rest[size:]
	}
	c.size, c.received = size, 0
	if c.borrowBody() {
		c.received = copy(c.body.bytes, rest)
		return nil
	}
	capacity := len(rest)
	if !c.overLimit() {
		capacity = c.bodyCapacity(capacity)
	}
	if !c.resizeBody(capacity) {
		c.end(errNoMemory)
		return nil
	}
	c.received = copy(c.body.bytes, rest)
	return nil
}

// borrowBody requests a buffer for the current frame from the connection's handler, and reports
// whether the handler supplied one.
func (c *conn) borrowBody() bool {
	if handler, ok := c.handler.(env.StreamingConnHandler); ok && c.options.BufferedBytesMax == 0 {
		if c.body.bytes = handler.FrameBuffer(c.size); c.body.bytes != nil {
			c.lender = handler
		}
	}
	return c.lender != nil
}

// parseLength parses a frame's 4-byte length prefix, which may span several reads.
func (c *conn) parseLength(in []byte) (size int, rest []byte, ok bool) {
	if c.lengthReceived == 0 && len(in) >= 4 {
		return int(int32(binary.BigEndian.Uint32(in))), in[4:], true
	}
	n := copy(c.lengthBytes[c.lengthReceived:], in)
	c.lengthReceived += n
	if c.lengthReceived < 4 {
		return 0, nil, false
	}
	c.lengthReceived = 0
	return int(int32(binary.BigEndian.Uint32(c.lengthBytes[:]))), in[n:], true
}

// bodyCapacity returns the buffer size for a frame, given the number of bytes received so far. The
// length prefix is not trusted: a peer gets a large buffer only by sending data in proportion, in
// this frame or an earlier one.
func (c *conn) bodyCapacity(received int) int {
	preallocated := min(2*c.largest, preallocatedBytesMax)
	return min(c.size, max(initialBodyBytesMax, growthFactor*received, preallocated))
}

// growBody enlarges the body's buffer if it is full. It returns false if allocation fails.
func (c *conn) growBody() bool {
	if c.received < len(c.body.bytes) {
		return true
	}
	return c.resizeBody(c.bodyCapacity(c.received))
}

func (c *conn) resizeBody(capacity int) bool {
	s := c.shard
	b := s.memory.alloc(capacity)
	if b.bytes == nil {
		return false
	}
	if c.body.bytes != nil {
		copy(b.bytes, c.body.bytes[:c.received])
		s.memory.free(c.body)
	}
	c.body = b
	c.charge(int64(capacity))
	return true
}

// charge sets the body's share of shard.bufferedBytes.
func (c *conn) charge(bytes int64) {
	c.addBuffered(bytes - c.charged)
	c.charged = bytes
}

func (c *conn) deliverBody() {
	b, size := c.body, c.size
	c.body, c.size, c.received = buffer{}, 0, 0
	if c.lender != nil {
		c.lender, c.latest = nil, size
		c.handler.Received(c, env.NewFrame(b.bytes, nil))
		return
	}
	c.charge(0)
	c.addBuffered(int64(size))
	c.deliver(b, size)
}

func (c *conn) deliver(b buffer, size int) {
	c.largest, c.latest = max(c.largest, size), size
	c.shard.endExemption(c)
	c.handler.Received(c, c.shard.wrap(c, b, size))
	c.countFrame()
}

// stashRest saves the bytes that could not be delivered.
func (c *conn) stashRest(rest []byte) {
	if len(rest) == 0 || c.state != connOpen {
		return
	}
	assert.That(c.stashTo == 0, "the socket is not read while undelivered bytes are stashed")
	b := c.shard.memory.alloc(len(rest))
	if b.bytes == nil {
		c.end(errNoMemory)
		return
	}
	c.stash, c.stashFrom = b, 0
	c.stashTo = copy(b.bytes, rest)
	c.addBuffered(int64(c.stashTo))
}

// Pause stops or resumes the delivery of frames.
func (c *conn) Pause(paused bool) {
	c.paused = paused
	c.maybeResume()
}

// maybeResume schedules delivery to resume if it was held back and may now continue.
func (c *conn) maybeResume() {
	if c.resuming || !c.mayDeliver() {
		return
	}
	if c.stashTo > 0 || !c.isReading() || c.body.bytes != nil && c.received == c.size ||
		c.encryption.pending() {
		c.resuming = true
		c.markInput()
	}
}

// resume delivers the buffered frames and then re-enables reading.
func (c *conn) resume() {
	c.resuming = false
	if c.state != connOpen {
		return
	}
	rest := c.parseFrames(c.stash.bytes[c.stashFrom:c.stashTo])
	if c.state != connOpen {
		return // closing the connection freed the stash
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

// endOfStream handles EOF from the peer. This turn's responses are still sent before
// ConnHandler.Closed is called.
func (c *conn) endOfStream() {
	if c.body.bytes != nil || c.lengthReceived > 0 {
		c.end(env.ErrReset) // EOF within a frame is not a clean close
		return
	}
	c.state = connEnding
	c.watch(false)
	c.markDirty()
}

func (c *conn) dropReceiving() {
	s := c.shard
	s.endExemption(c)
	c.LiftFrameLimit()
	if c.body.bytes != nil && c.lender == nil {
		s.memory.free(c.body)
	}
	c.charge(0)
	c.body, c.lender = buffer{}, nil
	c.dropStash()
}

func (c *conn) dropStash() {
	if c.stash.bytes != nil {
		c.shard.memory.free(c.stash)
		c.addBuffered(-int64(c.stashTo))
	}
	c.stash, c.stashFrom, c.stashTo = buffer{}, 0, 0
}
