package bridge

import (
	"slices"
	"sync/atomic"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/sim"
	"odradek/sim/server"
)

// Process is one life of a client program on a simulated machine.
type Process struct {
	Name string
	// Requests counts the requests that it has written.
	Requests int
	// InjectedError is the code of the last Exchange.Fail.
	InjectedError kafka.ErrorCode

	// cluster and node are nil once the process has ended. Its goroutines may never exit, and must
	// not keep the world's memory.
	cluster atomic.Pointer[Cluster]
	node    *sim.Node
	pauses  int
	// calls describes its requests so far, in the order of their first use.
	calls []*call
}

// StartProcess starts a process on the named machine, which it adds if necessary. The machine's
// previous process must have ended.
func (c *Cluster) StartProcess(name string) *Process {
	p := &Process{Name: name, node: c.Machine(name)}
	if p.node == nil {
		p.node = c.World.AddClient(name, func(*env.World) {})
	}
	p.node.Start()
	p.cluster.Store(c)
	c.processes = slices.DeleteFunc(c.processes, func(old *Process) bool { return old.Name == name })
	c.processes = append(c.processes, p)
	return p
}

// Machine returns the machine with the given name, or nil.
func (c *Cluster) Machine(name string) *sim.Node {
	for _, n := range c.World.Nodes() {
		if n.Name() == name {
			return n
		}
	}
	return nil
}

// Process returns the latest process of the named client machine, or nil.
func (c *Cluster) Process(name string) *Process {
	for _, p := range c.processes {
		if p.Name == name {
			return p
		}
	}
	return nil
}

// Alive reports whether the process has not ended. It needs no lock.
func (p *Process) Alive() bool { return p.cluster.Load() != nil }

// End closes the connections of the process, and refuses its later ones. Requests that have not
// entered the simulated network are lost.
func (p *Process) End() {
	if !p.Alive() {
		return
	}
	p.node.Kill()
	p.Disconnect()
	p.release()
}

// EndProcesses ends the processes of all clients but the tester.
func (c *Cluster) EndProcesses() {
	for _, p := range c.processes {
		p.End()
	}
}

func (p *Process) release() {
	p.cluster.Store(nil)
	p.node = nil
}

// Pause stops the traffic of the process until resume is called. Pauses nest.
func (p *Process) Pause() (resume func()) {
	p.pauses++
	return func() { p.pauses-- }
}

// Paused reports whether a pause is in effect.
func (p *Process) Paused() bool { return p.pauses > 0 }

// Annotate takes the lock, and adds text to the lane of a live process.
func (p *Process) Annotate(text string) {
	p.do(func(c *Cluster) { c.Emit(Event{Kind: Annotation, Who: p.Name, Text: text}) })
}

// do takes the lock, and calls fn if the process and the cluster are running.
func (p *Process) do(fn func(*Cluster)) {
	c := p.cluster.Load()
	if c == nil {
		return
	}
	c.Do(func() {
		if p.Alive() && c.Err() == nil {
			fn(c)
		}
	})
}

func (p *Process) uses(l *link) bool { return l.process == p && l.open() }

// Disconnect closes the connections of a live process.
func (p *Process) Disconnect() {
	p.cluster.Load().disconnect(func(l *link) bool { return l.process == p })
}

// Disconnect closes the clients' connections to a broker.
func (c *Cluster) Disconnect(n *server.Node) {
	c.disconnect(func(l *link) bool { return l.broker == n })
}

func (c *Cluster) disconnect(selected func(*link) bool) {
	for _, l := range slices.Concat(c.dials, c.links) {
		if selected(l) {
			l.abort()
		}
	}
}
