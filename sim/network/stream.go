package network

import (
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
)

// segment is in-flight data, or the end of the stream.
type segment struct {
	data []byte
	mark mark
	// frame is set on a directed network.
	frame *Frame
}

// mark is the way in which a stream ends.
type mark uint8

const (
	none mark = iota
	// fin is an orderly close after all data.
	fin
	// rst aborts the connection and discards the receiver's unread data.
	rst
)

// stream is one direction of a connection. Each segment arrives in its own event, in order.
type stream struct {
	to       *endpoint
	segments []segment
	first    int
	// bytes counts the bytes sent but not yet read by the receiving program.
	bytes  int
	window int
	// lastArrival is the latest scheduled arrival. It keeps segments in order.
	lastArrival kafka.Instant
	// held counts the arrivals postponed by a cut link, a host that is down, heldUntil, parked or
	// a Director.
	held      int
	heldUntil kafka.Instant
	// delayed is set if heldUntil was set by the method delay, and not by the method hold. endDelay
	// ends the wait early only in that case.
	delayed bool
	// parked is set from Frame.Hold until Frame.Release.
	parked bool
	// silent is set if the stream drops everything without an error.
	silent bool
	// busyUntil is when the last segment finishes transmission on a bandwidth-limited link.
	busyUntil kafka.Instant
}

func (s *stream) flight() int { return len(s.segments) - s.first }

// push sends a segment.
func (s *stream) push(g segment, latency time.Duration) {
	n := s.to.network()
	at := max(n.scheduler.Now().Plus(latency), s.lastArrival)
	s.lastArrival = at
	if s.first > 0 && s.first == len(s.segments) {
		s.segments, s.first = s.segments[:0], 0
	}
	s.segments = append(s.segments, g)
	n.scheduler.At(at, schedule.Arrive, s, s.to.laneOf(), s.to.number, uint64(len(g.data)))
}

// Act handles the arrival of the oldest in-flight segment.
func (s *stream) Act(*schedule.Event) {
	if s.flight() == 0 {
		return // the stream was abandoned
	}
	n := s.to.network()
	waits := s.held > 0 || s.parked || s.heldUntil > n.scheduler.Now()
	if waits || n.blocked(s.to.peer.host, s.to.host) {
		s.held++
		return
	}
	g := s.segments[s.first]
	if g.frame != nil && !g.frame.Lost() && !n.director.Admit(g.frame) {
		s.held++
		return
	}
	s.segments[s.first] = segment{}
	s.first++
	s.segments, s.first = compact(s.segments, s.first)
	if s.silent {
		n.buffers.put(g.data)
		return
	}
	n.scheduler.Trace.Bytes(g.data)
	s.to.arrived(g)
}

// release reschedules the held segments after a delay.
func (s *stream) release(after time.Duration) {
	n := s.to.network()
	count := s.held
	s.held = 0
	at := max(n.scheduler.Now().Plus(after), s.heldUntil)
	if count > 0 {
		s.lastArrival = max(s.lastArrival, at)
		s.to.host.disturb(s.to.peer.host, disturbance.Delay, after)
	}
	for range count {
		n.scheduler.At(at, schedule.Arrive, s, s.to.laneOf(), s.to.number, 0)
	}
}

// hold delays the in-flight segments, if any, by d.
func (s *stream) hold(d time.Duration) {
	if s.flight() > 0 && d > 0 {
		s.holdFor(d)
	}
}

// delay holds all segments for d, including those sent in the meantime.
func (s *stream) delay(d time.Duration) {
	s.delayed = true
	s.holdFor(d)
}

// endDelay releases the segments held by delay.
func (s *stream) endDelay() {
	if s.delayed {
		s.delayed, s.heldUntil = false, 0
		s.to.host.disturbUntil(s.to.peer.host, disturbance.Delay, s, 0)
		s.release(0)
	}
}

func (s *stream) holdFor(d time.Duration) {
	n := s.to.network()
	s.heldUntil = n.scheduler.Now().Plus(d)
	s.to.host.disturbUntil(s.to.peer.host, disturbance.Delay, s, s.heldUntil)
	n.scheduler.At(s.heldUntil, schedule.FaultEnds, (*lingering)(s), nil, s.to.number, 0)
}

// lingering is the event actor for the end of a stream's hold.
type lingering stream

// Act ends the hold.
func (l *lingering) Act(*schedule.Event) { (*stream)(l).release(0) }

// segmentMax is the largest segment. Real kernels also transfer data in large buffers.
const segmentMax = 64 << 10

// sendQueued transmits as much queued data as the window allows.
func (e *endpoint) sendQueued() {
	n := e.network()
	for e.unsent > 0 && e.state != ended && !e.broken {
		available := min(e.out.window-e.out.bytes, e.segmentBytes())
		if available <= 0 {
			break
		}
		buffer := n.buffers.take(int(min(int64(available), e.unsent)))
		filled := e.gather(buffer)
		if filled > 0 {
			e.transmit(buffer[:filled])
		}
		if filled < len(buffer) {
			e.shortRange()
			return
		}
	}
	if e.unsent == 0 && e.closeAfter && !e.broken {
		e.finish(fin)
	}
	if e.heldByUnsent && e.unsent <= int64(e.options.UnsentBytesMax) {
		e.heldByUnsent = false
		e.post()
	}
}

// transmit sends p in one or two segments, unless a fault resets or silences the connection.
func (e *endpoint) transmit(p []byte) {
	n := e.network()
	if n.directs(e.host, e.peer.host) {
		e.transmitFrames(p)
		return
	}
	if _, resets := n.plan.Draw(fault.NetworkReset, e.host.node); resets {
		n.settle(fault.NetworkReset, true, e.host)
		e.host.disturb(e.peer.host, disturbance.Reset, 0)
		n.buffers.put(p)
		e.reset()
		return
	}
	if _, silent := n.plan.Draw(fault.NetworkHalfOpen, e.host.node); silent {
		n.settle(fault.NetworkHalfOpen, true, e.host)
		e.out.silent, e.peer.out.silent = true, true
		e.noteHalfOpen()
	}
	e.out.bytes += len(p)
	latency := n.latency(e.host, e.peer.host)
	if n.link(e.host, e.peer.host).bandwidth > 0 {
		e.out.push(segment{data: p}, latency+e.serialize(len(p)))
		return
	}
	if v, splits := n.plan.Draw(fault.NetworkSplit, e.host.node); splits {
		n.plan.Settle(fault.NetworkSplit, len(p) > 1)
		if len(p) > 1 {
			cut := 1 + int(v%uint64(len(p)-1))
			head := n.buffers.take(cut)
			copy(head, p)
			rest := n.buffers.take(len(p) - cut)
			copy(rest, p[cut:])
			n.buffers.put(p)
			e.out.push(segment{data: head}, latency)
			e.out.push(segment{data: rest}, latency+n.latency(e.host, e.peer.host))
			return
		}
	}
	e.out.push(segment{data: p}, latency)
}

// taken records that the receiving program has read bytes, which frees that much of the window.
func (s *stream) taken(bytes int) {
	s.bytes -= bytes
	assert.That(s.bytes >= 0, "no more bytes are received than were sent")
}

// openWindow schedules a window update for a blocked sender.
func (e *endpoint) openWindow(after time.Duration) {
	if e.unsent == 0 || e.windowUpdatePending || e.gone() {
		return
	}
	e.windowUpdatePending = true
	e.network().scheduler.After(after, schedule.Window, (*window)(e), e.laneOf(), e.number, 0)
}

// window is the event actor for a window update.
type window endpoint

// Act resumes sending.
func (w *window) Act(*schedule.Event) {
	e := (*endpoint)(w)
	e.windowUpdatePending = false
	if e.gone() || e.network().blocked(e.peer.host, e.host) {
		return // the link is cut; Network.RepairLink resends the window update
	}
	e.scheduleFlush()
	e.stack.lane.Post(e.stack)
}
