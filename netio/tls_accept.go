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

// Limits on the handshakes of accepted connections.
const (
	// handshakeTimeout bounds the time from accepting a connection to the end of its handshake.
	handshakeTimeout = 10 * time.Second
	// handshakesMax bounds a listener's running handshakes across all shards. Each shard may run at
	// least shardHandshakesMin.
	handshakesMax      = 512
	shardHandshakesMin = 64
	// stallTimeout is how long a running handshake may wait for its client while other handshakes are
	// queued. After that, it is aborted to free its slot. The check runs every stallCheckInterval.
	stallTimeout       = time.Second
	stallCheckInterval = 100 * time.Millisecond
	// helloBytesMin is how much of a long ClientHello must have arrived before its handshake starts.
	// It fits in the smallest socket buffer.
	helloBytesMin = 512
)

// A TLS record begins with: type (1) | version (2) | length (2).
const (
	recordHeaderBytes = 5
	recordHandshake   = 22
	// alertNotTLS is a fatal protocol_version alert. It lets clients detect a TLS listener.
	alertNotTLS = "\x15\x03\x03\x00\x02\x02\x46"
)

var (
	errNotTLS = errors.New("the client is not using TLS: set its security.protocol to SSL or " +
		"SASL_SSL")
	errHandshakeTimedOut = fmt.Errorf("timed out after %v", handshakeTimeout)
	errHandshakeStalled  = errors.New("the client stalled while other handshakes were waiting")
	errHandshakeEvicted  = errors.New("evicted because the connection limit is reached")
)

// handshakes manages the TLS handshakes of one listener on one shard. A connection passes through
// three states:
//
//	silent    until its ClientHello has arrived
//	queued    until a slot is free
//	running   with a goroutine and buffers
//
// A silent or queued connection costs only a struct. Free slots go to the hosts round-robin, and
// each host's newest connection goes first. Thus neither a flood from another host nor a backlog of
// abandoned connections delays a new client.
type handshakes struct {
	listener   *listener
	running    []*handshake
	runningMax int
	// hosts holds a *hostQueue for each host with queued handshakes, in round-robin order.
	hosts  list.List
	byHost map[netip.Addr]*list.Element
	// cpu is a semaphore that limits the handshakes to one CPU per shard.
	cpu chan struct{}
	// check is the timer that runs abortStalled. checking is set while the timer is pending.
	check    *task.Timer
	checking bool
}

// hostQueue holds a host's queued handshakes as *accepted, oldest first.
type hostQueue = list.List

// accepted is the handshake of an inbound connection.
type accepted struct {
	handshake
	// queued and evictable are its entries in the host's queue and in Shard.evictable.
	queued, evictable *list.Element
}

func newHandshakes(l *listener) *handshakes {
	all := &handshakes{listener: l, byHost: map[netip.Addr]*list.Element{},
		runningMax: max(handshakesMax/l.shard.node.count, shardHandshakesMin),
		cpu:        make(chan struct{}, 1)}
	all.check = l.shard.loop.NewTimer(all.abortStalled)
	return all
}

// accept registers a new connection. ConnHandler.Opened is called only if its handshake succeeds.
func (all *handshakes) accept(c *conn) {
	l, loop := all.listener, c.shard.loop
	a := &accepted{handshake: handshake{conn: c}}
	if a.watch() != nil {
		l.closeUnopened(c.fd, c.remote)
		return
	}
	timeout := loop.NewTimer(func() { a.abort(errHandshakeTimedOut) })
	timeout.Set(loop.Now().Plus(handshakeTimeout))
	a.evictable = c.shard.addEvictable(func() { a.abort(errHandshakeEvicted) })
	a.beforeStart = func(events uint32) { all.peek(a, events) }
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

// peek inspects a client's first bytes without consuming them. It queues the handshake once the
// ClientHello has arrived, and aborts it if the client has disconnected or is not using TLS.
func (all *handshakes) peek(a *accepted, events uint32) {
	head := a.conn.shard.scratch[:helloBytesMin]
	n := peekSocket(a.conn.fd, head)
	hasData := n > 0
	closed := events&(eventPeerClosed|eventFailed) != 0
	switch {
	case hasData && head[0] != recordHandshake:
		_, _ = rawWrite(a.conn.fd, []byte(alertNotTLS)) // best effort: the connection is closed next
		a.abort(errNotTLS)
	case closed && hasData:
		a.abort(io.EOF)
	case closed:
		a.abort(env.ErrClosed) // no data: probably a health check, and ErrClosed is not logged
	case !hasData || a.queued != nil || n < recordHeaderBytes:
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
	a.conn.shard.evictable.Remove(a.evictable)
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

// startQueued starts queued handshakes while slots are free.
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
		a.start(config, all.cpu)
	}
	if all.hosts.Len() > 0 && !all.checking && !s.closing {
		all.checking = true
		all.check.Set(s.loop.Now().Plus(stallCheckInterval))
	}
}

// abortStalled aborts stalled handshakes to free their slots, at most one per queued handshake.
func (all *handshakes) abortStalled() {
	all.checking = false
	wanted := 0
	for host := all.hosts.Front(); host != nil && wanted < all.runningMax; host = host.Next() {
		wanted += host.Value.(*hostQueue).Len()
	}
	now := time.Since(all.listener.shard.node.start)
	for _, h := range all.running {
		since := time.Duration(h.waitingSince.Load())
		if wanted > 0 && (h.aborted != nil || since > 0 && now-since >= stallTimeout) {
			h.abort(errHandshakeStalled)
			wanted--
		}
	}
	all.startQueued()
}
