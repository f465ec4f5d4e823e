package network

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
)

// Intercept calls sent whenever a program sends data, which it takes for the start of a frame. The
// payload may be incomplete, and is valid only during the call. sent must not run a program.
func (n *Network) Intercept(sent func(Frame)) { n.intercept = sent }

// Hold keeps an intercepted frame in flight until Release, together with all other undelivered data
// in its direction of the connection. The data outlives its sender's connection, process and host.
func (f *Frame) Hold() {
	s := f.stream
	s.parked = true
	s.to.host.disturbUntil(s.to.peer.host, disturbance.Delay, &s.parked, kafka.Never)
}

// Release ends a Hold. If the sender has closed the connection meanwhile, the receiver learns that
// only closeDelay after it has received the data.
func (f *Frame) Release(closeDelay time.Duration) {
	s := f.stream
	s.parked = false
	s.to.host.disturbUntil(s.to.peer.host, disturbance.Delay, &s.parked, 0)
	if s.held > 0 && s.held == s.flight() && s.segments[len(s.segments)-1].mark != none {
		s.held--
		s.to.network().scheduler.After(closeDelay, schedule.Arrive, s, s.to.laneOf(), s.to.number, 0)
	}
	s.release(0)
}

// ResetSender resets the frame's connection at its sender, as a firewall may. Data in flight still
// reaches the receiver, ahead of the reset.
func (f *Frame) ResetSender() {
	sender := f.stream.to.peer
	sender.host.disturb(f.stream.to.host, disturbance.Reset, 0)
	sender.reset()
}
