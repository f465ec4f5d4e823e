package network

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/sim/internal/disturbance"
)

// disturb records a disturbance of the link to another host that begins now.
func (h *Host) disturb(to *Host, k disturbance.Kind, lasts time.Duration) {
	h.network.scheduler.Trace.Disturbances.Add(disturbance.Link(h.node, to.node), k, lasts)
}

// disturbUntil records that a source disturbs the link to another host until an instant, which is
// kafka.Never if it is not yet known, and 0 to end the disturbance.
func (h *Host) disturbUntil(to *Host, k disturbance.Kind, source any, until kafka.Instant) {
	h.network.scheduler.Trace.Disturbances.Until(disturbance.Link(h.node, to.node), k, source, until)
}

// noteHalfOpen records that the connection is half-open until its dialler closes it. The accepting
// side only responds to requests, so keeping its end open costs it only the memory of a frame.
func (e *endpoint) noteHalfOpen() {
	for _, end := range []*endpoint{e, e.peer} {
		end.stranded = true
		if end.state == open && end.stack != nil {
			end.stack.noteStrandedFrames()
		}
	}
	dialler := e
	if e.peer.number < e.number {
		dialler = e.peer
	}
	if dialler.state != ended {
		dialler.halfOpen = true
		e.host.disturbUntil(e.peer.host, disturbance.HalfOpen, dialler, kafka.Never)
	}
}

// noteStrandedFrames records that the connections that wait for memory are delayed until
// evictPartial, if a half-open connection has begun a frame that it cannot complete.
func (s *Stack) noteStrandedFrames() {
	if !slices.ContainsFunc(s.host.endpoints, func(e *endpoint) bool {
		return e.stack == s && e.stranded && (e.frame.frame != nil || e.heldByBytes)
	}) {
		return
	}
	until := s.host.network.scheduler.Now().Plus(stuckTime)
	for _, e := range s.waiting {
		e.host.disturbUntil(e.peer.host, disturbance.HalfOpen, e.stuck, until)
	}
}

// noteWait records that the dial gets no reply before an instant; see Host.disturbUntil.
func (d *dial) noteWait(until kafka.Instant) {
	if d.waitsFor == nil {
		d.waitsFor, _, _ = d.target()
	}
	if d.waitsFor != nil {
		d.stack.host.disturbUntil(d.waitsFor, disturbance.HalfOpen, d, until)
	}
}
