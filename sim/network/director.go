package network

import (
	"encoding/binary"
	"slices"
	"time"

	"odradek/core/env"
)

// Director controls the traffic between different hosts, in place of the seed. That traffic then
// travels as whole frames. Its methods must not change the network or run a program.
type Director interface {
	// Latency returns the delay of the next packet from one node to another.
	Latency(from, to int) time.Duration
	// Sent announces a frame. The next call of Latency is for that frame.
	Sent(f *Frame)
	// Admit reports whether a frame that has reached its receiver is delivered. If not, the frame and
	// all later data on its stream wait for Frame.Resume. Admit may be asked again at any time.
	Admit(f *Frame) bool
}

// pacer is a Director that limits bandwidth. A frame on such a link arrives gradually, and the
// director sees it with its last segment.
type pacer interface {
	// Bandwidth returns the bytes per second from one node to another, or 0 for no limit.
	Bandwidth(from, to int) int64
	// Transmit occupies the link with a segment, and returns the time until that has left.
	Transmit(from, to, bytes int) time.Duration
}

// Direct installs a director. Call it before any connection exists.
func (n *Network) Direct(d Director) {
	n.director = d
	n.pacer, _ = d.(pacer)
}

func (n *Network) directs(from, to *Host) bool { return n.director != nil && from != to }

// Frame is a message on a directed network, or one that has been intercepted.
type Frame struct {
	// From and To are the indexes of nodes.
	From, To int
	// Connection is the same for both directions, and Dialled is its listening end.
	Connection uint64
	Dialled    env.Address
	// Response is set if the frame goes to the node that dialled.
	Response bool
	// Payload is the data after the length prefix.
	Payload []byte

	stream *stream
}

// Resume offers a waiting frame to the director again.
func (f *Frame) Resume() { f.stream.release(0) }

// Lost reports whether no program can receive the frame any more.
func (f *Frame) Lost() bool {
	return f.stream.silent || f.stream.to.stack == nil || f.stream.to.state >= ending
}

// Drop makes the frame's connection discard all data from now on, in both directions. With reset,
// both ends notice at once.
func (f *Frame) Drop(reset bool) { f.stream.to.abandon(reset) }

func (e *endpoint) abandon(reset bool) {
	ends := []*endpoint{e, e.peer}
	for _, end := range ends {
		end.out.silent = true
		end.out.release(0)
	}
	for _, end := range ends {
		if reset {
			end.end(env.ErrReset)
		}
	}
}

// Disconnect resets the connections between two nodes, and returns their number.
func (n *Network) Disconnect(a, b int) (count int) {
	for _, e := range slices.Clone(n.hosts[a].endpoints) {
		if e.peer.host == n.hosts[b] && e.state == open {
			e.abandon(true)
			count++
		}
	}
	return count
}

// transmitFrames sends each frame that p completes. Without a limit on bandwidth, a frame is one
// segment. An incomplete one then does not count against the window, which could otherwise never
// admit a large one.
func (e *endpoint) transmitFrames(p []byte) {
	n := e.network()
	var wait time.Duration
	isPaced := e.bandwidth() > 0
	if isPaced {
		wait = e.serialize(len(p))
	}
	e.unframed = append(e.unframed, p...)
	n.buffers.put(p)
	for len(e.unframed) >= lengthSize {
		size := lengthSize + int(binary.BigEndian.Uint32(e.unframed))
		if size > len(e.unframed) {
			break
		}
		f := e.newFrame(e.unframed[lengthSize:size:size])
		n.director.Sent(&f)
		e.forward(size, &f, wait)
		e.unframed = e.unframed[size:]
		e.forwarded = 0
	}
	if isPaced && len(e.unframed) > e.forwarded {
		e.forward(len(e.unframed), nil, wait)
	}
}

// forward sends the current frame's bytes up to end. f is nil unless they complete it.
func (e *endpoint) forward(end int, f *Frame, wait time.Duration) {
	n := e.network()
	data := n.buffers.take(end - e.forwarded)
	copy(data, e.unframed[e.forwarded:])
	e.forwarded = end
	e.out.bytes += len(data)
	e.out.push(segment{data: data, frame: f}, wait+n.latency(e.host, e.peer.host))
}

func (e *endpoint) newFrame(payload []byte) Frame {
	dialler := e
	if e.peer.number < e.number { // newPair numbers the dialler first
		dialler = e.peer
	}
	return Frame{
		From: e.host.node, To: e.peer.host.node,
		Connection: dialler.number, Dialled: dialler.remote,
		Response: e != dialler, Payload: payload, stream: &e.out,
	}
}
