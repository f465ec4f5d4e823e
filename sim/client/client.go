package client

import (
	"net"
	"strconv"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// DialTimeout is the connection timeout.
	DialTimeout = time.Second
	// RetryPause is the backoff after a failed connection or coordinator lookup.
	RetryPause = 20 * time.Millisecond
	// metadataAgeMin is the minimum interval between metadata refreshes, since a partition may stay
	// leaderless for long. Source: retry.backoff.ms of Kafka's clients.
	metadataAgeMin = 100 * time.Millisecond
	// metadataVersion is the Metadata version that the client sends. It has topic IDs and omits the
	// cluster's authorized operations.
	metadataVersion = 12
)

// Client routes requests to the brokers of a cluster and keeps one connection per broker. It
// refreshes its metadata after a connection closes, after NOT_LEADER_OR_FOLLOWER, and when a
// partition has no known leader.
//
// A Client belongs to one task. Methods that take a task may block to connect or fetch metadata,
// and return nil if either fails. The caller decides whether to retry.
type Client struct {
	options   Options
	bootstrap []env.Address
	// attempts counts the connection attempts to bootstrap addresses.
	attempts int
	brokers  []*broker
	leaders  map[kafka.TopicPartition]kafka.BrokerID
	// outdated is set if the metadata may be stale. refreshedAt is the time of the last refresh.
	outdated    bool
	refreshedAt kafka.Instant
}

// broker is a known broker. Its id is NoBroker while only its bootstrap address is known.
type broker struct {
	id      kafka.BrokerID
	address env.Address
	conn    *Conn
}

// New creates a client with the given bootstrap addresses.
func New(o Options, bootstrap ...env.Address) *Client {
	return &Client{options: o, bootstrap: bootstrap, outdated: true,
		leaders: map[kafka.TopicPartition]kafka.BrokerID{}}
}

// Close closes all connections. The client remains usable and reconnects on demand.
func (c *Client) Close() {
	for _, b := range c.brokers {
		if b.conn != nil {
			b.conn.Close()
		}
	}
}

// Any returns a connection to an arbitrary broker.
func (c *Client) Any(t *task.Task) *Conn {
	if !c.ensureMetadata(t) {
		return nil
	}
	return c.anyConn(t)
}

// Broker returns the connection to a broker. It also returns nil if the ID is unknown.
func (c *Client) Broker(t *task.Task, id kafka.BrokerID) *Conn {
	if !c.ensureMetadata(t) {
		return nil
	}
	for _, b := range c.brokers {
		if b.id == id {
			return c.connect(t, b)
		}
	}
	c.outdated = true
	t.Sleep(RetryPause)
	return nil
}

// Leader returns the connection to a partition's leader. If no leader is known, it returns a
// connection to an arbitrary broker, whose response then carries the partition's error.
func (c *Client) Leader(t *task.Task, p kafka.TopicPartition) *Conn {
	if _, known := c.leaders[p]; !known {
		c.outdated = true
	}
	if !c.ensureMetadata(t) {
		return nil
	}
	if id, known := c.leaders[p]; known {
		return c.Broker(t, id)
	}
	return c.anyConn(t)
}

// Leads reports whether conn goes to the partition's leader, or no leader is known.
func (c *Client) Leads(conn *Conn, p kafka.TopicPartition) bool {
	id, known := c.leaders[p]
	return !known || id == conn.broker
}

// anyConn returns an open connection, or else connects to the next bootstrap address.
func (c *Client) anyConn(t *task.Task) *Conn {
	for _, b := range c.brokers {
		if b.conn != nil && b.conn.Err() == nil {
			return b.conn
		}
	}
	address := c.bootstrap[c.attempts%len(c.bootstrap)]
	c.attempts++
	for _, b := range c.brokers {
		if b.address == address {
			return c.connect(t, b)
		}
	}
	b := &broker{id: kafka.NoBroker, address: address}
	c.brokers = append(c.brokers, b)
	return c.connect(t, b)
}

func (c *Client) connect(t *task.Task, b *broker) *Conn {
	if b.conn != nil && b.conn.Err() == nil {
		return b.conn
	}
	b.conn = c.dial(t, b.id, b.address)
	return b.conn
}

// dial opens a new connection without caching it.
func (c *Client) dial(t *task.Task, id kafka.BrokerID, address env.Address) *Conn {
	dial, request := DialTimeout, RequestTimeout
	if c.options.Timeouts != nil && !c.options.healed() {
		dial, request = c.options.Timeouts()
	}
	conn, err := Dial(t, c.options, address, t.Now().Plus(dial))
	if err != nil {
		c.outdated = true
		t.Sleep(RetryPause)
		return nil
	}
	conn.broker, conn.timeout = id, request
	return conn
}

// ensureMetadata refreshes the metadata if necessary. It returns false if the refresh fails.
func (c *Client) ensureMetadata(t *task.Task) bool {
	for _, b := range c.brokers {
		if b.conn != nil && (b.conn.Err() != nil || b.conn.sawNotLeader) {
			c.outdated = true
			b.conn.sawNotLeader = false
		}
	}
	if !c.outdated || c.refreshedAt > 0 && t.Now() < c.refreshedAt.Plus(metadataAgeMin) {
		return true
	}
	conn := c.anyConn(t)
	if conn == nil {
		return false
	}
	request := kmsg.NewPtrMetadataRequest()
	request.SetVersion(metadataVersion)
	request.AllowAutoTopicCreation = false
	_, response := conn.Call(t, request)
	metadata, ok := response.(*kmsg.MetadataResponse)
	if !ok {
		return false
	}
	c.update(metadata)
	c.outdated, c.refreshedAt = false, t.Now()
	return true
}

// update applies a Metadata response. It keeps the connections to addresses that are still listed.
func (c *Client) update(metadata *kmsg.MetadataResponse) {
	before := c.brokers
	c.brokers = nil
	for i := range metadata.Brokers {
		one := &metadata.Brokers[i]
		b := &broker{id: kafka.BrokerID(one.NodeID), address: addressOf(one.Host, one.Port)}
		for _, old := range before {
			if old.address == b.address && old.conn != nil {
				b.conn, old.conn = old.conn, nil
				b.conn.broker = b.id
			}
		}
		c.brokers = append(c.brokers, b)
	}
	for _, old := range before {
		if old.conn != nil {
			old.conn.Close()
		}
	}
	clear(c.leaders)
	for i := range metadata.Topics {
		topic := &metadata.Topics[i]
		for j := range topic.Partitions {
			if p := &topic.Partitions[j]; p.Leader >= 0 {
				c.leaders[kafka.TopicPartition{Topic: topic.TopicID,
					Partition: kafka.Partition(p.Partition)}] = kafka.BrokerID(p.Leader)
			}
		}
	}
}

func addressOf(host string, port int32) env.Address {
	return env.Address(net.JoinHostPort(host, strconv.Itoa(int(port))))
}
