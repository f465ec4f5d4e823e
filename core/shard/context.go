package shard

import (
	"odradek/core/base/budget"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/protocol/walltime"
)

// Context is the state that all components of a shard read. It changes only during startup,
// shutdown, metadata updates and disk failures, apart from the counters.
type Context struct {
	World *env.World
	// Clock is World.Clock. Whatever deletes by time must ask it whether the time is trusted.
	Clock *walltime.Clock
	// Static is the configuration that the node started with; Node adds the dynamic settings.
	Static *config.Static
	Node   *config.Node
	// MemoryBytes is the memory available to the node, or 0 without a limit; see MemoryShare.
	MemoryBytes int64
	// Budget counts the state that clients accumulate on this shard.
	Budget budget.Budget
	// Image is the metadata that this shard has applied. The shard has already opened those of the
	// image's partitions that it hosts.
	Image *image.Image
	// ClusterID and DirectoryID come from meta.properties, and are unset early in startup.
	ClusterID   string
	DirectoryID kafka.TopicID
	// Serving is set once the node is ready, and Stopping once it has stopped accepting connections.
	Serving, Stopping bool
	// MetadataStalled is set while the node cannot apply metadata. Withdrawn is set once the node has
	// been fenced because of such a stall, and stays set until its own image shows the fencing. A
	// withdrawn node serves no clients.
	MetadataStalled, Withdrawn bool
	// DiskError is the first disk failure, after which nothing is acknowledged; see DiskFailed.
	DiskError error
	// Abort halts the node like World.Halt, and is called on shard 0. During startup it first closes
	// the log directories so that Apache Kafka can open them. The caller must therefore stop its work
	// after the call, while the directories are being closed.
	Abort func(reason error)
	// Counters is nil without metrics.listener.
	Counters *Counters
	// Observer is nil in production.
	Observer Observer

	notify func(error)
	// components are the targets of calls from other shards.
	components []any
}

// NewContext returns the context of a shard that has no metadata yet. notify receives the notices
// for the operator, and may be nil.
func NewContext(w *env.World, static *config.Static, notify func(error)) (*Context, error) {
	if w.Objects == nil {
		static = static.WithoutRemoteStorage()
	}
	node, err := config.StaticLayers(static).Node()
	if err != nil {
		return nil, err
	}
	c := &Context{World: w, Static: static, Node: &node, Image: image.Empty(), notify: notify,
		Abort: w.Halt, Clock: walltime.Guard(w.Clock)}
	w.Clock = c.Clock
	c.Observer, _ = w.Trace.(Observer)
	if node.MetricsListener != "" {
		c.Counters = &Counters{Opened: map[string]int64{}}
	}
	return c, nil
}

// Index returns the number of this shard, starting at 0.
func (c *Context) Index() int { return c.World.Shards.Self() }

// TLSOf returns env.Options.TLS for a listener's inbound and outbound connections.
func (c *Context) TLSOf(listener string) string {
	if c.Node.Listener(listener).Protocol.TLS() {
		return listener
	}
	return ""
}

// Notify reports a non-fatal problem to the operator.
func (c *Context) Notify(notice error) {
	if c.notify != nil {
		c.notify(notice)
	}
}

// BrokerEpoch returns this broker's epoch in the shard's image, or -1.
func (c *Context) BrokerEpoch() kafka.BrokerEpoch {
	if b := c.Image.Broker(c.Node.NodeID); b != nil {
		return b.Epoch
	}
	return -1
}

// IsBroker reports whether the node has the broker role.
func (c *Context) IsBroker() bool { return c.Node.Cluster == nil || c.Node.Cluster.Roles.Broker }

// BrokerAddress returns a broker's inter-broker address. ok is false if the metadata has none.
func (c *Context) BrokerAddress(id kafka.BrokerID) (address env.Address, ok bool) {
	b := c.Image.Broker(id)
	if b == nil || c.Node.Cluster == nil {
		return "", false
	}
	at, ok := b.Endpoint(c.Node.Cluster.Brokers)
	return env.Address(config.JoinHostPort(at.Host, at.Port)), ok
}
