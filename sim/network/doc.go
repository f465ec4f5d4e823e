// Package network implements env.Network with simulated byte streams that can be delayed,
// fragmented, reset or silently dropped.
//
// A connection has two endpoints and one stream in each direction. Sent data is queued until the
// sender's turn ends and the flow-control window permits transmission; file ranges are read only
// then. Data stays in the receiver's kernel buffer until the program reads it. Pause and the
// limits in env.Options stop those reads, which closes the window and applies backpressure.
//
// A host represents a node's kernel and outlives its processes. Peers see their connections close
// after kill -9, but receive no notification after a power loss. In both cases, data in flight is
// still delivered.
//
// Invariants: a stream's bytes arrive in order or not at all; Closed is called once, as a
// connection's last callback; a file range is unpinned when it is transmitted or its connection
// closes; a ConnHandler (the program's connection callbacks, env.ConnHandler) is called only during
// a turn of its lane (the simulated thread, schedule.Lane).
//
// Start with endpoint.go, then stream.go, frame.go, dial.go and host.go. See
// docs/internals/simulation.md.
package network
