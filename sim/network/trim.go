package network

import "slices"

// Trim keeps closed connections from holding ended processes in memory. A long run calls it at its
// start and then periodically.
//
// A program may keep a closed endpoint, as in a pooled request. That endpoint refers to its peer,
// and so to the peer's program, whose own closed endpoints lead to still older programs.
func (n *Network) Trim() {
	n.trimmed = true
	n.closed = slices.DeleteFunc(n.closed, (*endpoint).detach)
}

// detach makes a closed endpoint's program unreachable from the peer. It returns false if the peer
// still needs the endpoint.
func (e *endpoint) detach() bool {
	switch p := e.peer; {
	case e.gone():
		e.dropProgram()
	case p.state == ended:
		e.dropPeer()
		p.dropPeer()
	default:
		return false
	}
	return true
}

// dropPeer replaces an ended peer with a stand-in that has no program.
func (e *endpoint) dropPeer() {
	e.peer = &endpoint{host: e.peer.host, peer: e, number: e.peer.number, state: ended, broken: true}
	e.out.to = e.peer
}

// dropProgram drops the references to an ended process, which the peer may long outlive.
func (e *endpoint) dropProgram() {
	e.stack = nil
	e.handler = nil
	e.attached = nil
	e.stuck = nil
}
