package dial

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/peer"
	"odradek/core/shard"
	"odradek/core/task"
)

// Brokers is the part of Dialer that a Channel uses.
type Brokers interface {
	NewBrokerPeer(address env.Address, clientID string) *peer.Peer
}

// Protocol describes how a Channel combines items of type Q into requests, and finds their results
// of type A by keys of type K.
type Protocol[Q any, K comparable, A any] struct {
	// Name is part of the client ID.
	Name string
	// Timeout limits a request that makes no progress.
	Timeout time.Duration
	// ConnectionsMax limits the requests in flight to a broker. With 1, items are sent in order.
	ConnectionsMax int
	// Key identifies an item. Items with equal keys go in separate requests.
	Key func(*Q) K
	// Compatible, if set, reports whether item may join a request that starts with first.
	Compatible func(first, item *Q) bool
	// Size, if set, measures an item. A request of several items does not exceed SizeMax.
	Size    func(*Q) int
	SizeMax int
	// Request combines items, and Results splits the response.
	Request func([]Q) kmsg.Request
	Results func(kmsg.Response) map[K]*A
	// Local handles a request addressed to this broker. It may be nil if that never happens.
	Local func(*task.Task, kmsg.Request) kmsg.Response
}

// Channel batches requests to other brokers. A broker handles a connection's requests one at a
// time, and each request waits for the disk. Items that arrive while all connections are busy are
// therefore combined into the next request. A Channel queues at most one item per calling task.
//
// It is an interface so that importers do not compile its methods again; see core/base/opaque.
type Channel[Q, A any] interface {
	// Call sends an item and waits for its result. Nil means that the outcome is unknown. An item
	// that is still queued at the deadline is not sent. If it was sent, Call waits for the response.
	Call(t *task.Task, to kafka.BrokerID, item Q, deadline kafka.Instant) *A
}

type channel[Q any, K comparable, A any] struct {
	ctx          *shard.Context
	dialer       Brokers
	protocol     Protocol[Q, K, A]
	destinations map[kafka.BrokerID]*destination[Q, A]
}

type destination[Q, A any] struct {
	id      kafka.BrokerID
	waiting []*queuedItem[Q, A]
	// senders counts the running tasks, and idle holds the connections that none of them uses.
	senders int
	idle    []*peer.Peer
}

type queuedItem[Q, A any] struct {
	item Q
	done task.Future[*A]
}

// NewChannel returns a channel that connects on demand.
func NewChannel[Q any, K comparable, A any](ctx *shard.Context, dialer Brokers,
	p Protocol[Q, K, A]) Channel[Q, A] {
	return &channel[Q, K, A]{ctx, dialer, p, map[kafka.BrokerID]*destination[Q, A]{}}
}

// Call implements Channel.
func (c *channel[Q, K, A]) Call(t *task.Task, to kafka.BrokerID, item Q,
	deadline kafka.Instant) *A {
	d := c.destinations[to]
	if d == nil {
		d = &destination[Q, A]{id: to}
		c.destinations[to] = d
	}
	queued := &queuedItem[Q, A]{item: item}
	d.waiting = append(d.waiting, queued)
	if d.senders < c.protocol.ConnectionsMax {
		d.senders++
		c.ctx.World.Loop.Spawn("requests to a broker", func(t *task.Task) { c.run(t, d) })
	}
	const reason = "another broker's response"
	result, err := queued.done.Await(t, deadline, reason)
	if err == nil {
		return result
	}
	if i := slices.Index(d.waiting, queued); i >= 0 {
		d.waiting = slices.Delete(d.waiting, i, i+1)
		return nil
	}
	result, _ = queued.done.Await(t, kafka.Never, reason) // cannot fail without a deadline
	return result
}

func (c *channel[Q, K, A]) run(t *task.Task, d *destination[Q, A]) {
	for len(d.waiting) > 0 {
		batch := c.nextBatch(d)
		items := make([]Q, len(batch))
		for i, queued := range batch {
			items[i] = queued.item
		}
		var results map[K]*A
		if response := c.send(t, d, c.protocol.Request(items)); response != nil {
			results = c.protocol.Results(response)
		}
		for _, queued := range batch {
			queued.done.Resolve(results[c.protocol.Key(&queued.item)], nil)
		}
	}
	d.senders--
}

// nextBatch dequeues the oldest item and those that can share its request.
func (c *channel[Q, K, A]) nextBatch(d *destination[Q, A]) (batch []*queuedItem[Q, A]) {
	p, taken, total := &c.protocol, map[K]bool{}, 0
	var later []*queuedItem[Q, A]
	for _, queued := range d.waiting {
		key, size := p.Key(&queued.item), 0
		if p.Size != nil {
			size = p.Size(&queued.item)
		}
		if len(batch) > 0 && (taken[key] || total+size > p.SizeMax ||
			p.Compatible != nil && !p.Compatible(&batch[0].item, &queued.item)) {
			later = append(later, queued)
			continue
		}
		taken[key], total, batch = true, total+size, append(batch, queued)
	}
	d.waiting = later
	return batch
}

func (c *channel[Q, K, A]) send(t *task.Task, d *destination[Q, A], q kmsg.Request) kmsg.Response {
	if d.id == c.ctx.Node.NodeID {
		return c.protocol.Local(t, q)
	}
	address, ok := c.ctx.BrokerAddress(d.id)
	if !ok {
		return nil
	}
	p := c.connection(d, address)
	response, err := p.Request(t, q, t.Now().Plus(c.protocol.Timeout))
	d.idle = append(d.idle, p)
	if err != nil {
		return nil // Request has logged the error
	}
	return response
}

// connection takes the most recently used idle connection to an address, or creates one.
func (c *channel[Q, K, A]) connection(d *destination[Q, A], address env.Address) *peer.Peer {
	for len(d.idle) > 0 {
		p := d.idle[len(d.idle)-1]
		d.idle = d.idle[:len(d.idle)-1]
		if p.Address() == address {
			return p
		}
		p.Close()
	}
	clientID := fmt.Sprintf("broker-%d-%s", c.ctx.Node.NodeID, c.protocol.Name)
	p := c.dialer.NewBrokerPeer(address, clientID)
	p.Expect(c.ctx.ClusterID, d.id)
	return p
}
