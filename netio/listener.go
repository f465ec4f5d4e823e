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
	// acceptsPerTurnMax bounds how many connections one turn accepts, so that a
	// storm of them does not keep the shard from its requests.
	acceptsPerTurnMax = 64
	// acceptPause is how long a listener rests when the kernel is out of
	// memory for sockets.
	acceptPause = 100 * time.Millisecond
)

// listeners are the listening sockets of a node, shared by its shards.
type listeners struct {
	mutex  sync.Mutex
	groups []*group
	// limits bound what came in at all of them; nil before anybody said so.
	limits    *env.ConnectionLimits
	overrides env.ConnectionOverrides
	// most is Config.ConnectionsMax.
	most int
	// count is how many connections there are, and fromHost how many from each host.
	count    int
	fromHost map[netip.Addr]int
	// atListener counts them by env.Options.Listener.
	atListener map[string]int
	// told is when Config.Refused was last called for each reason.
	told map[error]time.Time
}

// LimitConnections implements env.Network.
func (s *Shard) LimitConnections(limits env.ConnectionLimits) {
	all := &s.node.listeners
	all.mutex.Lock()
	defer all.mutex.Unlock()
	all.limits = &limits
}

// dismiss uncounts a connection from a host.
func (all *listeners) dismiss(listener string, host netip.Addr) {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	assert.That(all.count > 0 && all.fromHost[host] > 0, "what ends was counted")
	all.count--
	all.atListener[listener]--
	if all.fromHost[host]--; all.fromHost[host] == 0 {
		delete(all.fromHost, host)
	}
}

// group is one listening socket and the shards that listen at it. One of them,
// the acceptor, watches the socket.
type group struct {
	// seeking counts the connections for which other shards look for room: see seekRoom.
	seeking   atomic.Int32
	owner     *listeners
	requested env.Address
	address   env.Address
	listenSocket
	// wildcard is set if it listens at every address of the machine.
	wildcard bool
	// The rest is guarded by owner.mutex.
	members  []*listener
	acceptor *listener
	// turn is the member that gets the next connection among equals.
	turn int
}

// listener is a shard's part of a group.
type listener struct {
	shard   *Shard
	group   *group
	options *env.Options
	door    env.Door
	// count is how many connections it has or was handed; the spreading goes by it.
	count atomic.Int32
	// token is set while this is the acceptor and watches the socket.
	token    token
	watching bool
	closed   bool
	rest     *task.Timer
	// handshakes is nil without TLS.
	handshakes *handshakes
}

// Listen opens a listening socket, or joins the one that another shard of the
// node opened for the same address. Port 0 joins what another shard got for the
// same request. A name is looked up, which may wait; it is meant for boot.
func (s *Shard) Listen(at env.Address, options env.Options, door env.Door) (env.Listener, error) {
	host, port, err := splitAddress(at)
	if err != nil {
		return nil, err
	}
	l := &listener{shard: s, options: &options, door: door}
	if options.TLS != "" {
		if s.node.tls == nil {
			return nil, fmt.Errorf("listen at %s: %w", at, errNoTLS)
		}
		l.handshakes = newHandshakes(l)
	}
	l.rest = s.loop.NewTimer(l.watch)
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
				return nil, fmt.Errorf("listen at %s: %w", at, env.ErrAddressInUse)
			}
		}
	}
	g := &group{owner: all, requested: at}
	if err := g.open(&s.node.resolver, host, port, &options); err != nil {
		return nil, fmt.Errorf("listen at %s: %w", at, err)
	}
	all.groups = append(all.groups, g)
	g.join(l)
	g.acceptor = l
	l.watch()
	return l, nil
}

// open makes the socket. An empty host is every address of both families. Of a name's addresses it
// takes the first that this machine has.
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

// choose picks the member with the fewest connections, in turn among equals,
// and counts the new one. It returns nil when nobody listens any more.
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

// leave removes a member; the last one closes the socket, and an acceptor
// passes its office on.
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

// Address is where it listens, with the real port.
func (l *listener) Address() env.Address { return l.group.address }

// Close stops accepting; open connections stay.
func (l *listener) Close() {
	if l.closed {
		return
	}
	l.closed = true
	s := l.shard
	s.listening = slices.DeleteFunc(s.listening, func(other *listener) bool { return other == l })
	l.rest.Stop()
	l.unwatch()
	l.group.leave(l)
}

// watch begins to accept, if this is still the acceptor.
func (l *listener) watch() {
	if l.closed || l.watching {
		return
	}
	t, err := l.group.addTo(l.shard.poller, l)
	if err != nil {
		l.rest.Set(l.shard.loop.Now().Plus(acceptPause))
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

// hand gives a connection that is admitted to the shard that shall serve it.
func (l *listener) hand(fd socket, peer netip.AddrPort) {
	to := l.group.choose()
	if to == nil {
		l.group.owner.dismiss(l.options.Listener, peer.Addr())
		closeSocket(fd)
		return
	}
	if to.shard == l.shard {
		to.serve(fd, peer)
		return
	}
	if !to.shard.Post(func() { to.serve(fd, peer) }) {
		to.left(peer)
		closeSocket(fd)
	}
}

// serve begins a connection on this listener's shard.
func (l *listener) serve(fd socket, peer netip.AddrPort) {
	c := &conn{
		shard: l.shard, door: l.door, options: l.options, home: l,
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

// open hands a connection to the door.
func (l *listener) open(c *conn) {
	if l.closed || l.shard.closing || l.shard.open(c) != nil {
		l.refuse(c.fd, c.remote)
		return
	}
	c.limitFrames()
	l.door.Opened(c)
}

// refuse closes a connection that the door has not heard of.
func (l *listener) refuse(fd socket, peer netip.AddrPort) {
	l.left(peer)
	closeSocket(fd)
}

// left uncounts a connection.
func (l *listener) left(peer netip.AddrPort) {
	l.count.Add(-1)
	l.group.owner.dismiss(l.options.Listener, peer.Addr())
}
