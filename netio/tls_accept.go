package netio

import (
	"container/list"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/task"
)

// Limits of the handshakes of accepted connections.
const (
	// handshakeSpan is how long a client has from connecting to the end of its handshake.
	handshakeSpan = 10 * time.Second
	// handshakesMax is how many handshakes of a listener have a goroutine, on all shards together;
	// but each shard may have shardHandshakesMin.
	handshakesMax      = 512
	shardHandshakesMin = 64
	// stalledSpan is how long a handshake may wait for its client while others wait for its place.
	// Such handshakes are looked for every stalledCheckSpan.
	stalledSpan      = time.Second
	stalledCheckSpan = 100 * time.Millisecond
	// helloBytesMin is how much of a long ClientHello must have come for a handshake to start. The
	// smallest socket buffer holds it.
	helloBytesMin = 512
)

// A TLS record begins with: type (1) | version (2) | length (2).
const (
	recordHeaderBytes = 5
	recordHandshake   = 22
	// alertNotTLS is the fatal alert protocol_version, by which clients notice a TLS listener.
	alertNotTLS = "\x15\x03\x03\x00\x02\x02\x46"
)

var (
	errNotTLS = errors.New("the client is not using TLS: set its security.protocol to SSL or " +
		"SASL_SSL")
	errHandshakeTimedOut  = fmt.Errorf("timed out after %v", handshakeSpan)
	errHandshakeStalled   = errors.New("the client stalled while other handshakes were waiting")
	errHandshakeDisplaced = errors.New("evicted because the connection limit is reached")
)

// handshakes are those of one listener on one shard. A connection is first
//
//	silent    until its ClientHello is in the socket, then
//	queued    until there is a place, then
//	running   with a goroutine and buffers.
//
// Only the last costs more than a struct. Hosts take turns, and a host's newest connection goes
// first: neither a flood from elsewhere nor a backlog of abandoned connections delays a new client.
type handshakes struct {
	listener   *listener
	running    []*handshake
	runningMax int
	// hosts has a *hostQueue for each host with queued handshakes, the next to be served first.
	hosts  list.List
	byHost map[netip.Addr]*list.Element
	// processor keeps handshakes from using more processors than there are shards.
	processor chan struct{}
	// check is set while checking.
	check    *task.Timer
	checking bool
}

// hostQueue has the *accepted of a host that are queued, oldest first.
type hostQueue = list.List

// accepted is the handshake of a connection that came in.
type accepted struct {
	handshake
	// queued and displaceable are its entries in its host's queue and in Shard.displaceable.
	queued, displaceable *list.Element
}

func newHandshakes(l *listener) *handshakes {
	all := &handshakes{listener: l, byHost: map[netip.Addr]*list.Element{},
		runningMax: max(handshakesMax/l.shard.node.count, shardHandshakesMin),
		processor:  make(chan struct{}, 1)}
	all.check = l.shard.loop.NewTimer(all.abortStalled)
	return all
}

// accept takes a new connection, which the listener's door hears of if its handshake succeeds.
func (all *handshakes) accept(c *conn) {
	l, loop := all.listener, c.shard.loop
	a := &accepted{handshake: handshake{conn: c}}
	if a.watch() != nil {
		l.refuse(c.fd, c.remote)
		return
	}
	timeout := loop.NewTimer(func() { a.abort(errHandshakeTimedOut) })
	timeout.Set(loop.Now().Plus(handshakeSpan))
	a.displaceable = c.shard.addDisplaceable(func() { a.abort(errHandshakeDisplaced) })
	a.early = func(events uint32) { all.peek(a, events) }
	a.done = func(err error) {
		timeout.Stop()
		all.dequeue(a)
		if i := slices.Index(all.running, &a.handshake); i >= 0 {
			all.running = slices.Delete(all.running, i, i+1)
			all.startQueued()
		}
		if err != nil {
			l.uncount(c.remote)
		} else {
			l.open(c)
		}
	}
}

// peek looks at what a client has sent before its handshake runs, and leaves it in the socket.
func (all *handshakes) peek(a *accepted, events uint32) {
	head := a.conn.shard.scratch[:helloBytesMin]
	n := peekSocket(a.conn.fd, head)
	some := n > 0
	closed := events&(eventPeerClosed|eventFailed) != 0
	switch {
	case some && head[0] != recordHandshake:
		_, _ = rawWrite(a.conn.fd, []byte(alertNotTLS)) // it is closed anyway
		a.abort(errNotTLS)
	case closed && some:
		a.abort(io.EOF)
	case closed:
		a.abort(env.ErrClosed) // a health check, which is not logged
	case !some || a.queued != nil || n < recordHeaderBytes:
	case n >= min(recordHeaderBytes+int(binary.BigEndian.Uint16(head[3:])), helloBytesMin):
		all.enqueue(a)
		all.startQueued()
	}
}

func (all *handshakes) enqueue(a *accepted) {
	host := a.conn.remote.Addr()
	if all.byHost[host] == nil {
		all.byHost[host] = all.hosts.PushBack(new(hostQueue))
	}
	a.queued = all.byHost[host].Value.(*hostQueue).PushBack(a)
}

func (all *handshakes) dequeue(a *accepted) {
	a.conn.shard.displaceable.Remove(a.displaceable)
	if a.queued == nil {
		return
	}
	host := a.conn.remote.Addr()
	queue := all.byHost[host].Value.(*hostQueue)
	queue.Remove(a.queued)
	a.queued = nil
	if queue.Len() == 0 {
		all.hosts.Remove(all.byHost[host])
		delete(all.byHost, host)
	}
}

// startQueued fills the free places.
func (all *handshakes) startQueued() {
	s := all.listener.shard
	for all.hosts.Len() > 0 && len(all.running) < all.runningMax && !s.closing {
		config, err := s.node.tls.Server(all.listener.options.TLS)
		if config == nil && err == nil {
			break
		}
		next := all.hosts.Front()
		all.hosts.MoveToBack(next)
		a := next.Value.(*hostQueue).Back().Value.(*accepted)
		all.dequeue(a)
		if err != nil {
			a.abort(err)
			continue
		}
		all.running = append(all.running, &a.handshake)
		a.start(config, all.processor)
	}
	if all.hosts.Len() > 0 && !all.checking && !s.closing {
		all.checking = true
		all.check.Set(s.loop.Now().Plus(stalledCheckSpan))
	}
}

// abortStalled frees a place for each queued handshake, as far as running ones have stalled.
func (all *handshakes) abortStalled() {
	all.checking = false
	wanted := 0
	for host := all.hosts.Front(); host != nil && wanted < all.runningMax; host = host.Next() {
		wanted += host.Value.(*hostQueue).Len()
	}
	now := time.Since(all.listener.shard.node.start)
	for _, h := range all.running {
		since := time.Duration(h.waitsSince.Load())
		if wanted > 0 && (h.aborted != nil || since > 0 && now-since >= stalledSpan) {
			h.abort(errHandshakeStalled)
			wanted--
		}
	}
	all.startQueued()
}
