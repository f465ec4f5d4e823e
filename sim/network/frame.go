package network

import (
	"encoding/binary"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/sim/internal/disturbance"
)

// arrivals is the kernel's receive buffer.
type arrivals struct {
	list  []segment
	first int
	taken int // bytes read from the first segment
}

func (a *arrivals) len() int { return len(a.list) - a.first }

func (a *arrivals) add(g segment) { a.list = append(a.list, g) }

// read copies the available bytes into p.
func (a *arrivals) read(p []byte, buffers *bufferPool) (n int) {
	for n < len(p) && a.len() > 0 {
		g := &a.list[a.first]
		if g.mark != none {
			break
		}
		m := copy(p[n:], g.data[a.taken:])
		n += m
		a.taken += m
		if a.taken == len(g.data) {
			a.pop(buffers)
		}
	}
	return n
}

// atEnd reports whether the next segment is FIN.
func (a *arrivals) atEnd() bool { return a.len() > 0 && a.list[a.first].mark == fin }

func (a *arrivals) pop(buffers *bufferPool) {
	buffers.put(a.list[a.first].data)
	a.list[a.first] = segment{}
	a.first++
	a.taken = 0
	a.list, a.first = compact(a.list, a.first)
}

func (a *arrivals) drop(buffers *bufferPool) {
	for a.len() > 0 {
		a.pop(buffers)
	}
}

// Tap observes a shard's traffic. It must not retain or modify the bytes.
type Tap interface {
	// Received is called with each frame of an accepted connection, before the program sees it.
	Received(c env.Conn, payload []byte)
	// Sending is called with the chunks of each Send. accepted is false if the shard has dialled.
	Sending(c env.Conn, accepted bool, chunks []env.Chunk)
}

// lengthSize is the size of a frame's length prefix.
const lengthSize = 4

// partial is an incompletely received frame:
//
//	byte 0..3   length, big-endian, then length bytes
type partial struct {
	head   [lengthSize]byte
	known  int // bytes of head received so far
	frame  *env.Frame
	filled int
	// lender is the door (the program's connection callbacks) that supplied the frame's buffer, or nil
	// if the buffer comes from the pool.
	lender env.StreamingConnHandler
}

func (p *partial) drop() {
	if p.frame != nil {
		p.frame.Release()
	}
	*p = partial{}
}

// canReceive reports whether frames may be delivered to the program.
func (e *endpoint) canReceive() bool {
	if e.paused {
		return false
	}
	if e.unsent > int64(e.options.UnsentBytesMax) {
		e.heldByUnsent = true
		return false
	}
	return true
}

// takeFrame reads until a frame is complete, and delivers it. It reports whether the caller should
// try for another.
func (e *endpoint) takeFrame() bool {
	p := &e.frame
	if p.known < lengthSize {
		p.known += e.take(p.head[p.known:])
		if p.known < lengthSize {
			return e.checkEOF()
		}
	}
	if p.frame == nil && !e.admit(int(int32(binary.BigEndian.Uint32(p.head[:])))) {
		return false
	}
	payload := p.frame.Payload
	p.filled += e.take(payload[p.filled:])
	if p.filled < len(payload) {
		if p.lender != nil {
			p.lender.FrameProgress(payload[:p.filled])
		}
		return e.checkEOF()
	}
	whole := p.frame
	*p = partial{}
	s := e.network().scheduler
	s.Trace.Recording.Receive(s.Now(), e.peer.number, payload)
	if tap := e.stack.Tap; tap != nil && e.listener != nil {
		tap.Received(e, payload)
	}
	e.handler.Received(e, whole)
	return true
}

// take reads received bytes, which opens the sender's window.
func (e *endpoint) take(p []byte) int {
	n := e.arrivals.read(p, &e.network().buffers)
	e.peer.out.taken(n)
	return n
}

// checkEOF closes the connection if the stream has ended. It always returns false.
func (e *endpoint) checkEOF() bool {
	if e.arrivals.atEnd() {
		e.sendEnd(fin)
		e.end(nil)
	}
	return false
}

// admit allocates a buffer for a frame, and reports whether it did. It suspends the connection if
// there is no memory, and closes the connection if the length is invalid.
func (e *endpoint) admit(length int) bool {
	if length < 0 || length > e.options.FrameBytesMax ||
		e.limited && length > e.options.InitialFrameBytesMax {
		e.sendEnd(rst)
		e.end(env.ErrFrameTooLarge)
		return false
	}
	if e.limited && !e.evictLimited(int64(length)) {
		return false
	}
	if handler, ok := e.handler.(env.StreamingConnHandler); ok && e.options.BufferedBytesMax == 0 {
		if buffer := handler.FrameBuffer(length); buffer != nil {
			fillWithPoison(buffer)
			e.frame.frame, e.frame.lender = env.NewFrame(buffer, nil), handler
			return true
		}
	}
	s := e.stack
	if !e.fits(int64(length)) {
		s.wait(e)
		return false
	}
	s.unwait(e)
	h := s.frames.take(length, s)
	h.from, e.frame.frame = e, &h.frame
	e.buffered += int64(length)
	s.buffered += int64(length)
	return true
}

// fits reports whether the shard has memory for the connection's next frame; see
// env.AdmissionLimit.
func (e *endpoint) fits(length int64) bool {
	s, limit := e.stack, env.AdmissionLimit(e.options.BufferedBytesMax)
	first := len(s.waiting) == 0 || s.waiting[0] == e
	return limit == 0 ||
		first && (s.buffered+length <= int64(limit) || limit.AdmitsOversized(s.buffered)) ||
		e.buffered == 0 && length <= limit.ReserveFrameBytes(s.buffered)
}

// wait suspends a connection until frames are released. Waiting connections are admitted in FIFO
// order.
func (s *Stack) wait(e *endpoint) {
	if !e.heldByBytes {
		e.heldByBytes = true
		e.host.disturbUntil(e.peer.host, disturbance.MemoryWait, e, kafka.Never)
		s.waiting = append(s.waiting, e)
		e.stuck = s.lane.Loop.NewTimer(s.evictPartial)
		e.stuck.Set(s.lane.Loop.Now().Plus(stuckTime))
		s.noteStrandedFrames()
	}
}

// stuckTime is how long a connection waits for memory before evictPartial closes other connections
// to free some. Package netio does the same on a real network.
const stuckTime = 10 * time.Second

// evictPartial frees memory by closing the connections that have received only part of a frame,
// since their senders may have vanished. Unlike netio, it does not close connections whose complete
// frames the program still holds, so that a program that never releases its frames is detected.
func (s *Stack) evictPartial() {
	for _, e := range slices.Clone(s.host.endpoints) {
		if e.stack == s && e.state == open && e.frame.frame != nil && e.frame.lender == nil {
			e.reset()
		}
	}
}

func (s *Stack) unwait(e *endpoint) {
	if !e.heldByBytes {
		return
	}
	e.heldByBytes = false
	e.host.disturbUntil(e.peer.host, disturbance.MemoryWait, e, 0)
	e.host.disturbUntil(e.peer.host, disturbance.HalfOpen, e.stuck, 0)
	e.stuck.Stop()
	for i, w := range s.waiting {
		if w == e {
			s.waiting = append(s.waiting[:i], s.waiting[i+1:]...)
			break
		}
	}
	s.wakeWaiting()
}

func (s *Stack) wakeWaiting() {
	for i, e := range s.waiting {
		if i == 0 || e.buffered == 0 {
			e.post()
		}
	}
}

// pooledFrame is a frame in a pooled buffer that counts against its shard's memory limit.
type pooledFrame struct {
	frame  env.Frame
	stack  *Stack
	from   *endpoint
	length int
	buffer []byte
}

// poison overwrites a released frame's buffer, to expose use after release.
const poison = 0xDB

func fillWithPoison(p []byte) {
	if len(p) == 0 {
		return
	}
	p[0] = poison
	for done := 1; done < len(p); done *= 2 {
		copy(p[done:], p[:done])
	}
}

// Recycle returns a released frame to the pool.
func (h *pooledFrame) Recycle(*env.Frame) {
	fillWithPoison(h.buffer[:h.length])
	s := h.stack
	s.buffered -= int64(h.length)
	h.from.buffered -= int64(h.length)
	h.from = nil
	s.frames.put(h)
	s.wakeWaiting()
}

// framePool reuses frames and their buffers, in power-of-two size classes.
type framePool struct{ free [33][]*pooledFrame }

func (p *framePool) take(length int, s *Stack) *pooledFrame {
	class := classOf(length)
	list := p.free[class]
	n := len(list)
	if n == 0 {
		h := &pooledFrame{stack: s, length: length, buffer: make([]byte, 1<<class)}
		h.frame = *env.NewFrame(h.buffer[:length], h)
		return h
	}
	h := list[n-1]
	list[n-1] = nil
	p.free[class] = list[:n-1]
	h.length = length
	h.frame.Renew(h.buffer[:length])
	return h
}

func (p *framePool) put(h *pooledFrame) {
	class := classOf(h.length)
	if len(p.free[class]) < keptBuffersMax {
		p.free[class] = append(p.free[class], h)
	}
}
