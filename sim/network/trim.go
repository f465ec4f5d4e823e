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
		e.forgetProgram()
	case p.state == ended:
		e.forgetPeer()
		p.forgetPeer()
	default:
		return false
	}
	return true
}

// forgetPeer replaces an ended peer with a stand-in that has no program.
func (e *endpoint) forgetPeer() {
	e.peer = &endpoint{host: e.peer.host, peer: e, number: e.peer.number, state: ended, broken: true}
	e.out.to = e.peer
}

// forgetProgram drops the references to an ended process, which the peer may long outlive.
func (e *endpoint) forgetProgram() {
	e.stack = nil
	e.door = nil
	e.attached = nil
	e.stuck = nil
}
