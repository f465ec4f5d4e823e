package live

import (
	"math/rand/v2"
	"net"
	"sync"

	"odradek/netio/loopback"
)

// outage is a way in which a storeRelay fails.
type outage string

const (
	noOutage outage = ""
	// refusing closes the listener and all connections.
	refusing outage = "refuses connections"
	// hanging holds all data back until the outage ends, so a write can take effect after its timeout
	// or its sender's death.
	hanging outage = "hangs"
	// resetting resets a connection within a request or instead of the response, so a write can take
	// effect although it has failed.
	resetting outage = "resets connections"
)

// storeRelay is a TCP proxy between one node and the object store.
type storeRelay struct {
	address, store string
	running        sync.WaitGroup

	mutex   sync.Mutex
	outage  outage
	changed *sync.Cond
	// listener is nil while the relay refuses connections. clients are the connections from the node.
	listener net.Listener
	clients  map[*net.TCPConn]bool
	// held counts the reads whose data an outage has held back.
	held int
}

func startStoreRelay(store string) (_ *storeRelay, err error) {
	r := &storeRelay{store: store, clients: map[*net.TCPConn]bool{}}
	r.changed = sync.NewCond(&r.mutex)
	if r.address, err = loopback.FreeAddress(); err != nil {
		return nil, err
	}
	return r, r.set(noOutage)
}

// set begins or ends an outage.
func (r *storeRelay) set(o outage) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.outage = o
	r.changed.Broadcast()
	switch {
	case o == refusing && r.listener != nil:
		for client := range r.clients {
			_ = client.Close() // it may be closed already
		}
		defer func() { r.listener = nil }()
		return r.listener.Close()
	case o != refusing && r.listener == nil:
		listener, err := net.Listen("tcp", r.address)
		if err != nil {
			return err
		}
		r.listener = listener
		r.running.Go(func() { r.accept(listener) }) // exits when the listener closes
	}
	return nil
}

func (r *storeRelay) close() error {
	defer r.running.Wait()
	return r.set(refusing)
}

func (r *storeRelay) heldReads() int {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.held
}

func (r *storeRelay) accept(listener net.Listener) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		r.running.Go(func() { r.proxy(client.(*net.TCPConn)) }) // exits when either side closes
	}
}

func (r *storeRelay) proxy(client *net.TCPConn) {
	defer client.Close()
	store, err := net.Dial("tcp", r.store)
	if err != nil {
		return
	}
	defer store.Close()
	r.mutex.Lock()
	accepted := r.outage != refusing
	r.clients[client] = true
	r.mutex.Unlock()
	if accepted {
		var responses sync.WaitGroup
		responses.Go(func() { r.pass(client, store, client) })
		r.pass(store, client, client)
		responses.Wait()
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	delete(r.clients, client)
}

// pass copies one direction of a client's connection.
func (r *storeRelay) pass(to, from net.Conn, client *net.TCPConn) {
	defer to.Close()
	for buffer := make([]byte, 64<<10); ; {
		n, err := from.Read(buffer)
		if r.await() == resetting && (from != client || rand.N(4) == 0) {
			_, _ = client.SetLinger(0), client.Close() // it may be closed already
			return
		}
		if _, writeErr := to.Write(buffer[:n]); err != nil || writeErr != nil {
			return
		}
	}
}

// await blocks while the relay hangs, and then returns the outage.
func (r *storeRelay) await() outage {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.outage == hanging {
		r.held++
	}
	for r.outage == hanging {
		r.changed.Wait()
	}
	return r.outage
}
