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
	// DialPatience is how long a client tries to connect before it tries anew.
	DialPatience = time.Second
	// RetryPause is how long it waits after that, or after a broker that finds no coordinator.
	RetryPause = 20 * time.Millisecond
	// metadataAgeMin is how long a client goes on with the metadata it has, unless they name no
	// broker that it can reach: a partition may be without a leader for long. Source:
	// retry.backoff.ms of Kafka's clients.
	metadataAgeMin = 100 * time.Millisecond
	// metadataVersion is the first with topic ids in questions about all topics, and no
	// authorized operations of the cluster.
	metadataVersion = 12
)

// Client is a client of a cluster: it finds the broker that a request is for, and keeps one
// connection to each broker that it has asked something. Who leads a partition it learns by
// Metadata; it asks again after a connection has ended, an answer has said that another broker
// leads, or a partition was not named.
//
// It belongs to one task. A method that takes a task may wait, for a connection and an answer to
// Metadata, and returns nil if one of them did not come: whoever asked tries again, or not.
type Client struct {
	options   Options
	bootstrap []env.Address
	// attempts counts the connections that were tried by a bootstrap address.
	attempts int
	brokers  []*broker
	leaders  map[kafka.TopicPartition]kafka.BrokerID
	// outdated: what was learnt at learnt need not be true any more.
	outdated bool
	learnt   kafka.Instant
}

// broker is a broker as the client knows it. Its id is NoBroker as long as it is known by a
// bootstrap address alone.
type broker struct {
	id      kafka.BrokerID
	address env.Address
	conn    *Conn
}

// New makes a client that knows some addresses of the cluster, and nothing else.
func New(o Options, bootstrap ...env.Address) *Client {
	return &Client{options: o, bootstrap: bootstrap, outdated: true,
		leaders: map[kafka.TopicPartition]kafka.BrokerID{}}
}

// Close ends all connections. The client may go on: it makes new ones.
func (c *Client) Close() {
	for _, b := range c.brokers {
		if b.conn != nil {
			b.conn.Close()
		}
	}
}

// Any returns a connection to some broker, for what each of them can answer.
func (c *Client) Any(t *task.Task) *Conn {
	if !c.learn(t) {
		return nil
	}
	return c.some(t)
}

// Broker returns the connection to a broker; nil also if there is none with that id.
func (c *Client) Broker(t *task.Task, id kafka.BrokerID) *Conn {
	if !c.learn(t) {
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

// Leader returns the connection to the leader of a partition. If the metadata name none it is
// one to some broker, which has to say what is wrong with the partition.
func (c *Client) Leader(t *task.Task, p kafka.TopicPartition) *Conn {
	if _, known := c.leaders[p]; !known {
		c.outdated = true
	}
	if !c.learn(t) {
		return nil
	}
	if id, known := c.leaders[p]; known {
		return c.Broker(t, id)
	}
	return c.some(t)
}

// Leads reports whether a request about a partition may go over a connection: to its leader, or
// to anybody if there is none.
func (c *Client) Leads(conn *Conn, p kafka.TopicPartition) bool {
	id, known := c.leaders[p]
	return !known || id == conn.broker
}

// some returns a connection that there is, or else one to a bootstrap address: to another one
// each time.
func (c *Client) some(t *task.Task) *Conn {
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

// dial opens a connection that the client does not keep.
func (c *Client) dial(t *task.Task, id kafka.BrokerID, address env.Address) *Conn {
	dial, request := DialPatience, Patience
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

// learn sees to it that the client knows the brokers and the leaders; it reports whether it does.
func (c *Client) learn(t *task.Task) bool {
	for _, b := range c.brokers {
		if b.conn != nil && (b.conn.Err() != nil || b.conn.moved) {
			c.outdated = true
			b.conn.moved = false
		}
	}
	if !c.outdated || c.learnt > 0 && t.Now() < c.learnt.Plus(metadataAgeMin) {
		return true
	}
	conn := c.some(t)
	if conn == nil {
		return false
	}
	request := kmsg.NewPtrMetadataRequest()
	request.SetVersion(metadataVersion)
	request.AllowAutoTopicCreation = false
	_, response := conn.Call(t, request)
	answer, ok := response.(*kmsg.MetadataResponse)
	if !ok {
		return false
	}
	c.update(answer)
	c.outdated, c.learnt = false, t.Now()
	return true
}

// update takes in who is there, and who leads what. Connections go with their addresses.
func (c *Client) update(answer *kmsg.MetadataResponse) {
	before := c.brokers
	c.brokers = nil
	for i := range answer.Brokers {
		one := &answer.Brokers[i]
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
	for i := range answer.Topics {
		topic := &answer.Topics[i]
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
