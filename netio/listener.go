package netio

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/task"
)

const (
	// acceptsPerTurnMax bounds the connections accepted in one turn, so that a connection storm does
	// not starve requests.
	acceptsPerTurnMax = 64
	// acceptPause is the backoff after accept runs out of memory or descriptors.
	acceptPause = 100 * time.Millisecond
)

// listeners are the listening sockets of a node, shared by its shards.
type listeners struct {
	mutex  sync.Mutex
	groups []*group
	// limits apply to all listeners together. They are nil until LimitConnections is called.
	limits    *env.ConnectionLimits
	overrides env.ConnectionOverrides
	// nodeMax is Config.ConnectionsMax, and spare is Config.SpareDescriptors.
	nodeMax int
	spare   func() int
	// shared is the capacity at the last ConnectionShare. A lower capacity rejects no connection until
	// the next call, after which the shards close others.
	shared int
	// count is the number of connections, and fromHost the number per host.
	count    int
	fromHost map[netip.Addr]int
	// atListener is the number of connections per env.Options.Listener.
	atListener map[string]int
	// reportedAt is the time of the last Config.Rejected call for each reason.
	reportedAt map[error]time.Time
}

// LimitConnections implements env.Network.
func (s *Shard) LimitConnections(limits env.ConnectionLimits) {
	all := &s.node.listeners
	all.mutex.Lock()
	defer all.mutex.Unlock()
	all.limits = &limits
}

// uncount removes a connection from the counts.
func (all *listeners) uncount(listener string, host netip.Addr) {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	assert.That(all.count > 0 && all.fromHost[host] > 0, "a closed connection was counted")
	all.count--
	all.atListener[listener]--
	if all.fromHost[host]--; all.fromHost[host] == 0 {
		delete(all.fromHost, host)
	}
}

// group is a listening socket and the shards that share it. Only one member, the acceptor, polls
// the socket and accepts connections.
type group struct {
	// pendingEvictions counts the new connections that wait for an eviction on another shard.
	pendingEvictions atomic.Int32
	owner            *listeners
	requested        env.Address
	address          env.Address
	listenSocket
	// wildcard is set if the socket is bound to all local addresses.
	wildcard bool
	// The rest is guarded by owner.mutex.
	members  []*listener
	acceptor *listener
	// turn is the round-robin position that breaks ties between members.
	turn int
}

// listener is a shard's part of a group.
type listener struct {
	shard   *Shard
	group   *group
	options *env.Options
	handler env.ConnHandler
	// count is the number of connections assigned to this shard, for load balancing.
	count atomic.Int32
	// token is the poller registration. It is valid while this shard is the acceptor and watches the
	// socket.
	token    token
	watching bool
	closed   bool
	retry    *task.Timer
	// handshakes is nil without TLS.
	handshakes *handshakes
}

// Listen opens a listening socket. If another shard has already called Listen with the same
// address, even one with port 0, the two share that shard's socket. Listen may block to resolve a
// host name, so call it during startup.
func (s *Shard) Listen(
	at env.Address, options env.Options, handler env.ConnHandler,
) (env.Listener, error) {
	host, port, err := splitAddress(at)
	if err != nil {
		return nil, err
	}
	l := &listener{shard: s, options: &options, handler: handler}
	if options.TLS != "" {
		if s.node.tls == nil {
			return nil, fmt.Errorf("listen on %s: %w", at, errNoTLS)
		}
		l.handshakes = newHandshakes(l)
	}
	l.retry = s.loop.NewTimer(l.watch)
	all := &s.node.listeners
	all.mutex.Lock()
	defer all.mutex.Unlock()
	for _, g := range all.groups {
		if g.requested == at || g.address == at {
			if !g.has(s) {
				g.join(l)
				return l, nil
			}
			if port != 0 {
				return nil, fmt.Errorf("listen on %s: %w", at, env.ErrAddressInUse)
			}
		}
	}
	g := &group{owner: all, requested: at}
	if err := g.open(&s.node.resolver, host, port, &options); err != nil {
		return nil, fmt.Errorf("listen on %s: %w", at, err)
	}
	all.groups = append(all.groups, g)
	g.join(l)
	g.acceptor = l
	l.watch()
	return l, nil
}

// open creates the socket. An empty host means all IPv4 and IPv6 addresses. A host name means the
// first of its addresses that is local.
func (g *group) open(names *resolver, host string, port uint16, options *env.Options) (err error) {
	candidates := []netip.Addr{netip.IPv6Unspecified(), netip.IPv4Unspecified()}
	if host != "" {
		if candidates, err = names.resolve(host); err != nil {
			return err
		}
	}
	var bound netip.AddrPort
	for _, ip := range candidates {
		bound, err = g.listen(netip.AddrPortFrom(ip, port), options)
		if err == nil || errors.Is(err, env.ErrAddressInUse) {
			break
		}
	}
	if err != nil {
		return err
	}
	g.wildcard, g.address = bound.Addr().IsUnspecified(), env.Address(bound.String())
	return nil
}

func (g *group) has(s *Shard) bool {
	for _, l := range g.members {
		if l.shard == s {
			return true
		}
	}
	return false
}

func (g *group) join(l *listener) {
	l.group = g
	g.members = append(g.members, l)
	l.shard.listening = append(l.shard.listening, l)
}

// choose assigns a connection to the member with the fewest connections, breaking ties round-robin.
// It returns nil if all members have left.
func (g *group) choose() *listener {
	g.owner.mutex.Lock()
	defer g.owner.mutex.Unlock()
	var best *listener
	for i := range g.members {
		l := g.members[(g.turn+i)%len(g.members)]
		if best == nil || l.count.Load() < best.count.Load() {
			best = l
		}
	}
	if best != nil {
		g.turn++
		best.count.Add(1)
	}
	return best
}

// leave removes a member. It closes the socket if no member remains. If the acceptor leaves,
// another member takes over.
func (g *group) leave(l *listener) {
	all := g.owner
	all.mutex.Lock()
	defer all.mutex.Unlock()
	g.members = slices.DeleteFunc(g.members, func(other *listener) bool { return other == l })
	if len(g.members) == 0 {
		all.groups = slices.DeleteFunc(all.groups, func(other *group) bool { return other == g })
		g.close()
		return
	}
	if g.acceptor == l {
		next := g.members[0]
		g.acceptor = next
		next.shard.Post(next.watch)
	}
}

// Address returns the bound address, with the actual port.
func (l *listener) Address() env.Address { return l.group.address }

// Close stops accepting. Established connections stay open.
func (l *listener) Close() {
	if l.closed {
		return
	}
	l.closed = true
	s := l.shard
	s.listening = slices.DeleteFunc(s.listening, func(other *listener) bool { return other == l })
	l.retry.Stop()
	l.unwatch()
	l.group.leave(l)
}

// watch starts accepting unless the listener is closed.
func (l *listener) watch() {
	if l.closed || l.watching {
		return
	}
	t, err := l.group.addTo(l.shard.poller, l)
	if err != nil {
		l.retry.Set(l.shard.loop.Now().Plus(acceptPause))
		return
	}
	l.token, l.watching = t, true
}

func (l *listener) unwatch() {
	if l.watching {
		l.watching = false
		l.group.removeFrom(l.shard.poller, l.token)
	}
}

// assign passes an admitted connection to the shard that will serve it.
func (l *listener) assign(fd socket, peer netip.AddrPort) {
	to := l.group.choose()
	if to == nil {
		l.group.owner.uncount(l.options.Listener, peer.Addr())
		closeSocket(fd)
		return
	}
	if to.shard == l.shard {
		to.serve(fd, peer)
		return
	}
	if !to.shard.Post(func() { to.serve(fd, peer) }) {
		to.uncount(peer)
		closeSocket(fd)
	}
}

// serve sets up a connection on this listener's shard.
func (l *listener) serve(fd socket, peer netip.AddrPort) {
	c := &conn{
		shard: l.shard, handler: l.handler, options: l.options, listener: l,
		local: l.group.address, remote: peer, fd: fd,
	}
	if l.group.wildcard {
		c.local = localAddress(fd)
	}
	l.group.tune(fd, peer)
	if l.handshakes != nil {
		l.handshakes.accept(c)
	} else {
		l.open(c)
	}
}

// open registers a connection and calls ConnHandler.Opened.
func (l *listener) open(c *conn) {
	if l.closed || l.shard.closing || l.shard.open(c) != nil {
		l.closeUnopened(c.fd, c.remote)
		return
	}
	c.limitFrames()
	l.handler.Opened(c)
}

// closeUnopened closes a connection before ConnHandler.Opened has been called.
func (l *listener) closeUnopened(fd socket, peer netip.AddrPort) {
	l.uncount(peer)
	closeSocket(fd)
}

// uncount removes a connection from the shard's and the node's counts.
func (l *listener) uncount(peer netip.AddrPort) {
	l.count.Add(-1)
	l.group.owner.uncount(l.options.Listener, peer.Addr())
}
