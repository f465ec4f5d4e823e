package clients

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/history"
	"odradek/lab/player/clients/ledger"
)

// consumerConfig has a consumer's settings.
type consumerConfig struct {
	// Topics is the subscription of a group member. Any other consumer reads Partitions.
	Topics     []string
	Partitions []ledger.Partition
	Isolation  history.Isolation
	// Reset is earliest, latest or none.
	Reset, Rack string

	Group, InstanceID, Assignor string
	// Classic selects the classic group protocol.
	Classic                                    bool
	SessionTimeout, Heartbeat, PollIntervalMax time.Duration
	AutoCommit                                 bool
	AutoCommitInterval                         time.Duration
}

// application is the state that outlives a consumer's processes.
type application struct {
	Reader *ledger.Reader
	// Continuous is set while the application polls in a loop. Broadcast Changed after changing it.
	Continuous bool
	// Polled are the records of the last Poll.
	Polled []*ledger.Record
	// Truncations counts the truncations that the consumer has detected.
	Truncations int
	// Report receives the errors of background work.
	Report func(error)
}

// consumer is one process of a consumer. It follows the Java client's rules for positions, offset
// resets, truncation detection (KIP-320), commits, and membership in a group of the classic or the
// consumer protocol (KIP-848).
//
// Unlike sim/internal/member, which varies its requests and misbehaves on purpose to test the
// coordinator, it does only what its settings and its caller say.
type consumer struct {
	*process
	config consumerConfig
	app    *application
	// claims is sorted by partition.
	claims []*claim
	// held has the records that a poll has returned and that the application has yet to process.
	held []chunk
	// polling is set during Poll. polledAt is when the application last polled.
	polling      bool
	polledAt     kafka.Instant
	autoCommitAt kafka.Instant
	membership
}

// claim is a partition that the consumer believes it owns.
type claim struct {
	partition ledger.Partition
	// position is valid if located is set.
	position ledger.Position
	located  bool
	// version changes with the position and on revocation, which invalidates requests in flight.
	version int
	revoked bool
	// validatedIn is the leader epoch in which the position was last checked for truncation.
	validatedIn int32
	// replica is the follower to read from, if it is positive.
	replica int32
	// stuck is the error that stops background reads until the position changes.
	stuck error
}

// newConsumer starts a consumer in a process.
func newConsumer(p *process, config consumerConfig, app *application) *consumer {
	c := &consumer{
		process:      p,
		config:       config,
		app:          app,
		polledAt:     p.Now(),
		autoCommitAt: p.Now().Plus(config.AutoCommitInterval),
	}
	c.generation = -1
	p.Refresh()
	if c.IsMember() {
		c.joining = true
		p.Spawn("membership", c.runMembership)
	} else {
		c.assign(config.Partitions)
	}
	if config.AutoCommit {
		p.Spawn("auto-commit", c.runAutoCommit)
	}
	return c
}

// IsMember reports whether a group assigns the consumer's partitions.
func (c *consumer) IsMember() bool { return len(c.config.Topics) > 0 }

// Located reports whether the consumer has looked up the positions of its partitions.
func (c *consumer) Located() bool {
	locating := func(cl *claim) bool { return !cl.located && cl.stuck == nil }
	return !slices.ContainsFunc(c.claims, locating)
}

// Assignment returns the partitions that the consumer believes it owns.
func (c *consumer) Assignment() (partitions []ledger.Partition) {
	for _, cl := range c.claims {
		partitions = append(partitions, cl.partition)
	}
	return partitions
}

// Position returns the next offset that the consumer reads from a partition.
func (c *consumer) Position(of ledger.Partition) (offset int64, ok bool) {
	cl := c.claimOf(of)
	if cl == nil {
		return 0, false
	}
	return cl.position.Offset, cl.located
}

// Close commits if auto-commit is on, and leaves the group. The caller then ends the process.
func (c *consumer) Close(t *task.Task) error {
	c.closing = true
	var err error
	if c.config.AutoCommit {
		err = c.Commit(t)
	}
	c.assign(nil)
	return cmp.Or(err, c.leave(t))
}

// assign replaces the assignment. Partitions that stay keep their positions.
func (c *consumer) assign(partitions []ledger.Partition) {
	var claims []*claim
	for _, partition := range slices.SortedFunc(slices.Values(partitions), ledger.Partition.Compare) {
		cl := c.claimOf(partition)
		if cl == nil {
			cl = &claim{partition: partition, validatedIn: -1}
			c.Spawn("read", func(t *task.Task) { c.runClaim(t, cl) })
		}
		claims = append(claims, cl)
	}
	for _, cl := range c.claims {
		if !slices.Contains(claims, cl) {
			cl.revoked = true
			cl.version++
		}
	}
	c.claims = claims
	c.Changed.Broadcast()
}

func (c *consumer) claimOf(partition ledger.Partition) *claim {
	for _, cl := range c.claims {
		if cl.partition == partition {
			return cl
		}
	}
	return nil
}

func describePartitions(partitions []ledger.Partition) string {
	var names []string
	for _, p := range partitions {
		names = append(names, p.String())
	}
	return cmp.Or(strings.Join(names, ", "), "no partitions")
}

// indexesOf returns the indexes of one topic's partitions.
func indexesOf(topic string, partitions []ledger.Partition) (indexes []int32) {
	for _, p := range partitions {
		if p.Topic == topic {
			indexes = append(indexes, p.Index)
		}
	}
	return indexes
}

func appendPartitions(to []ledger.Partition, topic string, indexes []int32) []ledger.Partition {
	for _, index := range indexes {
		to = append(to, ledger.Partition{Topic: topic, Index: index})
	}
	return to
}
