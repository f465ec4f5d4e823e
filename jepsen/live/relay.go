package live

import (
	"errors"
	"net"
	"sync"
	"time"
)

// relays carry all connections to the nodes of a cluster, so that one node can be cut off from the
// others without privileges. Clients go on reaching it. What is sent over a cut link waits until
// the link is mended, as it does while TCP sends it again.
//
//	node 2 --> relay of node 1 --> node 1        held while node 1 or node 2 is cut off
//	client --> relay of node 1 --> node 1        never held
type relays struct {
	listeners []net.Listener
	running   sync.WaitGroup

	mutex sync.Mutex
	// cut is the node that is cut off, or 0; pid is its process.
	cut, pid int
	// cuts counts them; changed is told when one ends.
	cuts    int
	changed *sync.Cond
	// pids are the processes of all nodes during a cut.
	pids   []int
	conns  map[net.Conn]bool
	closed bool
}

func newRelays() *relays {
	r := &relays{conns: map[net.Conn]bool{}}
	r.changed = sync.NewCond(&r.mutex)
	return r
}

// add makes a relay to a listener of a node, and returns its address.
func (r *relays) add(node int, to string) (string, error) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	r.listeners = append(r.listeners, listener)
	r.running.Go(func() { // ends with the listener
		for {
			from, err := listener.Accept()
			if err != nil {
				return
			}
			r.running.Go(func() { r.carry(from, node, to) }) // ends with either connection
		}
	})
	return listener.Addr().String(), nil
}

// link is one connection through a relay.
type link struct {
	from net.Conn
	node int
	// held says whether the cut of that number holds it up.
	cut  int
	held bool
}

// carry passes on what comes from either side, until one ends.
func (r *relays) carry(from net.Conn, node int, address string) {
	defer from.Close()
	l := &link{from: from, node: node}
	r.await(l)
	to := r.dial(address)
	if to == nil {
		return
	}
	defer r.forget(to)
	pass := func(into, out net.Conn) {
		defer into.Close()
		buffer := make([]byte, 32<<10)
		for {
			n, err := out.Read(buffer)
			r.await(l) // the end of a connection does not cross a cut either
			if _, failed := into.Write(buffer[:n]); err != nil || failed != nil {
				return
			}
		}
	}
	var back sync.WaitGroup
	back.Go(func() { pass(from, to) })
	pass(to, from)
	back.Wait()
}

// dial waits until a node listens; it returns nil if the relays are closed first. A connection that
// was accepted can't be refused any more, and clients take its end for a wrong setting.
func (r *relays) dial(address string) net.Conn {
	for ; ; time.Sleep(retryBackoff) {
		c, err := net.Dial("tcp", address)
		r.mutex.Lock()
		closed := r.closed
		if err == nil {
			r.conns[c] = true
		}
		r.mutex.Unlock()
		switch {
		case closed && err == nil:
			r.forget(c)
			return nil
		case closed || err == nil:
			return c
		}
	}
}

// forget ends a connection that dial has made.
func (r *relays) forget(c net.Conn) {
	_ = c.Close() // it may have ended by itself
	r.mutex.Lock()
	defer r.mutex.Unlock()
	delete(r.conns, c)
}

// await waits while a link is cut.
func (r *relays) await(l *link) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for r.cut != 0 {
		if l.cut != r.cuts {
			caller := ownerOf(l.from, r.pids)
			l.cut, l.held = r.cuts, caller != 0 && (caller == r.pid) != (l.node == r.cut)
		}
		if !l.held {
			return
		}
		r.changed.Wait()
	}
}

// cutOff cuts the links between one node and all others.
func (r *relays) cutOff(one *Process, all []*Process) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.cut, r.pid, r.pids = one.Self.ID, one.command.Process.Pid, nil
	for _, p := range all {
		r.pids = append(r.pids, p.command.Process.Pid)
	}
	r.cuts++
}

// mend ends a cut.
func (r *relays) mend() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.cut = 0
	r.changed.Broadcast()
}

// close ends the relays and all that they carry.
func (r *relays) close() (err error) {
	for _, listener := range r.listeners {
		err = errors.Join(err, listener.Close())
	}
	r.mend()
	r.mutex.Lock()
	r.closed = true
	for c := range r.conns {
		_ = c.Close() // it may have ended by itself
	}
	r.mutex.Unlock()
	r.running.Wait()
	return err
}
