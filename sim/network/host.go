package network

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
	"odradek/sim/trace"
)

// Host is the network state of a node's kernel.
type Host struct {
	network   *Network
	node      int
	name      string
	up        bool
	ephemeral int
	stacks    []*Stack
	groups    []*group
	endpoints []*endpoint
	// key selects the noise of the host's links.
	key uint32
	// links holds the outgoing links, indexed by node and created on first use.
	links []*link
	// limits bounds incoming connections. It is nil until the program calls LimitConnections.
	limits    *env.ConnectionLimits
	overrides env.ConnectionOverrides
}

// firstEphemeral is the start of the ephemeral port range.
const firstEphemeral = 32768

// AddHost adds the host of the next node.
func (n *Network) AddHost(name string) *Host {
	h := &Host{network: n, node: len(n.hosts), name: name, up: true, ephemeral: firstEphemeral}
	h.key = uint32(h.node)
	n.hosts = append(n.hosts, h)
	return h
}

// SetKey makes the latencies of the host's links depend on key instead of the host's index.
func (h *Host) SetKey(key uint64) { h.key = uint32(key) }

// group holds the listeners on one port, at most one per shard.
type group struct {
	port      int
	loopback  bool
	listeners []*listener
}

type listener struct {
	stack   *Stack
	group   *group
	address env.Address
	options env.Options
	handler env.ConnHandler
}

// Stack is one shard's env.Network; it lives as long as its process.
type Stack struct {
	// Tap, if set, sees the frames that the shard receives and sends.
	Tap Tap

	host    *Host
	lane    *schedule.Lane
	pending []*endpoint
	// buffered is the size of the frames received and not yet released.
	buffered int64
	waiting  []*endpoint
	frames   framePool
}

var _ env.Network = (*Stack)(nil)

// Stack returns a shard's view of the network.
func (h *Host) Stack(lane *schedule.Lane) *Stack {
	s := &Stack{host: h, lane: lane}
	h.stacks = append(h.stacks, s)
	lane.AfterTurn = append(lane.AfterTurn, s.flush)
	return s
}

// Buffered returns the size of the frames received and not yet released. A nonzero result for an
// idle shard indicates a leak.
func (s *Stack) Buffered() int64 { return s.buffered }

// split splits an address into host and port.
func split(at env.Address) (host string, port int, err error) {
	i := strings.LastIndexByte(string(at), ':')
	if i < 0 {
		return "", 0, fmt.Errorf("address %q: want host:port", at)
	}
	port, err = strconv.Atoi(string(at[i+1:]))
	if err != nil || port < 0 || port > 65535 {
		return "", 0, fmt.Errorf("address %q: want a port from 0 to 65535", at)
	}
	return string(at[:i]), port, nil
}

func join(host string, port int) env.Address {
	return env.Address(host + ":" + strconv.Itoa(port))
}

func isLoopback(host string) bool {
	return host == "127.0.0.1" || host == "localhost" || host == "[::1]"
}

func isAny(host string) bool { return host == "" || host == "0.0.0.0" || host == "[::]" }

// Listen accepts connections at a port of this host.
func (s *Stack) Listen(
	at env.Address, o env.Options, handler env.ConnHandler,
) (env.Listener, error) {
	name, port, err := split(at)
	if err != nil {
		return nil, err
	}
	if !isLoopback(name) && !isAny(name) && name != s.host.name {
		return nil, fmt.Errorf("listen on %s: not an address of %s", at, s.host.name)
	}
	if port == 0 {
		port = s.host.freePort()
	}
	g := s.host.group(port)
	for _, l := range g.listeners {
		if l.stack == s {
			return nil, env.ErrAddressInUse
		}
	}
	g.loopback = isLoopback(name)
	l := &listener{stack: s, group: g, address: join(name, port), options: o, handler: handler}
	if !s.lane.Gone() {
		g.listeners = append(g.listeners, l)
	}
	return l, nil
}

func (h *Host) group(port int) *group {
	for _, g := range h.groups {
		if g.port == port {
			return g
		}
	}
	g := &group{port: port}
	h.groups = append(h.groups, g)
	return g
}

func (h *Host) freePort() int {
	for {
		h.ephemeral++
		if h.ephemeral > 65535 {
			h.ephemeral = firstEphemeral
		}
		listens := func(g *group) bool { return g.port == h.ephemeral && len(g.listeners) > 0 }
		if !slices.ContainsFunc(h.groups, listens) {
			return h.ephemeral
		}
	}
}

// Address returns the listening address.
func (l *listener) Address() env.Address { return l.address }

// Close stops accepting.
func (l *listener) Close() {
	g := l.group
	g.listeners = slices.DeleteFunc(g.listeners, func(o *listener) bool { return o == l })
}

// hostNamed resolves a host name as seen from a given host.
func (n *Network) hostNamed(name string, from *Host) *Host {
	if isLoopback(name) || isAny(name) {
		return from
	}
	for _, h := range n.hosts {
		if h.name == name {
			return cmp.Or(n.link(from, h).resolvesTo, h)
		}
	}
	return nil
}

// Kill simulates the death of the host's process. The kernel closes every connection.
func (h *Host) Kill() {
	linger := h.linger()
	for _, e := range slices.Clone(h.endpoints) {
		e.die(true, linger)
	}
	h.clearProcessState()
}

// PowerLoss simulates a power loss. Peers are not notified.
func (h *Host) PowerLoss() {
	linger := h.linger()
	for _, e := range slices.Clone(h.endpoints) {
		e.die(false, linger)
	}
	h.clearProcessState()
	h.up = false
}

// Boot starts the host's kernel, and releases the traffic that was held for it.
func (h *Host) Boot() {
	if h.up {
		return
	}
	h.up = true
	for _, from := range h.network.hosts {
		if from != h {
			h.network.release(from, h)
		}
	}
}

func (h *Host) clearProcessState() {
	h.stacks, h.groups, h.limits, h.overrides = nil, nil, nil, env.ConnectionOverrides{}
}

// LimitConnections implements env.Network.
func (s *Stack) LimitConnections(limits env.ConnectionLimits) {
	if !s.lane.Gone() {
		s.host.limits = &limits
	}
}

// OverrideConnectionLimits implements env.Network.
func (s *Stack) OverrideConnectionLimits(overrides env.ConnectionOverrides) {
	if !s.lane.Gone() {
		s.host.overrides = overrides
	}
}

// isFull reports whether a new connection exceeds a limit.
func (h *Host) isFull(server *endpoint) bool {
	if h.limits == nil {
		return false
	}
	from, name, remote := server.peer.host, server.listener.options.Listener, string(server.remote)
	all, same, here := 0, 0, 0
	for _, e := range h.endpoints {
		if e.listener == nil || e == server {
			continue // a dialled connection, or one that was rejected for exceeding a limit
		}
		all++
		if e.listener.options.Listener == name {
			here++
		}
		if e.peer.host == from {
			same++
		}
	}
	limits, hereMax := h.overrides.Apply(*h.limits, name, remote[:strings.LastIndexByte(remote, ':')])
	return all >= limits.Max || same >= limits.PerHostMax || here >= hereMax
}

// linger draws the NetworkLinger fault. If the fault is drawn, it returns an extra delay for the
// dead process's in-flight data, and otherwise 0.
func (h *Host) linger() time.Duration {
	v, lingers := h.network.plan.Draw(fault.NetworkLinger, h.node)
	if !lingers {
		return 0
	}
	onTheWay := slices.ContainsFunc(h.endpoints, func(e *endpoint) bool {
		return e.out.flight() > 0 && e.peer.host != h
	})
	h.network.settle(fault.NetworkLinger, onTheWay, h)
	return 100*time.Millisecond + time.Duration(v%uint64(10*time.Second))
}

// Connections returns the number of open connections.
func (h *Host) Connections() int { return len(h.endpoints) }

// ConnectionsWith returns the number of connections that the host has open with another host.
func (h *Host) ConnectionsWith(other *Host) (count int) {
	for _, e := range h.endpoints {
		if e.peer != nil && e.peer.host == other {
			count++
		}
	}
	return count
}

// settle records whether a planned fault took effect. If it did, settle adds it to the event log.
func (n *Network) settle(kind fault.Kind, fired bool, h *Host) {
	n.plan.Settle(kind, fired)
	if fired {
		n.scheduler.Trace.Alarm(trace.Note{
			At: n.scheduler.Now(), Who: h.name, Kind: kind.String(),
		})
	}
}
