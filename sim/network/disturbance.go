package network

import (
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
// side only responds to requests, so it loses nothing by keeping its end open.
func (e *endpoint) noteHalfOpen() {
	dialler := e
	if e.peer.number < e.number {
		dialler = e.peer
	}
	if dialler.state != ended {
		dialler.halfOpen = true
		e.host.disturbUntil(e.peer.host, disturbance.HalfOpen, dialler, kafka.Never)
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
