package instance

import (
	"cmp"
	"log/slog"
	"time"

	"odradek/client/gateway"
	"odradek/core/protocol/statetopic"
	"odradek/schema/registry/state"
)

// The defaults of Config, and the suffix of the topic with the highest IDs.
const (
	DefaultTopic   = statetopic.SchemasTopic
	DefaultGroup   = "schema-registry"
	DefaultTimeout = 10 * time.Second
	IDsSuffix      = statetopic.SchemaIDsSuffix
)

// Config is what a Follower and a Writer share. Zero values select the defaults.
type Config struct {
	Topic string
	// ReplicationFactor applies to the topics that the instance creates. The default is 3, or 2 with
	// two brokers. With one broker it is the broker's default, because others may be starting.
	ReplicationFactor int16
	// Group is the group of another registry that uses the topic. Writes fail while it has members.
	Group string
	// Origin, if set, is called only after the brokers have responded.
	Origin func() state.Origin
	// IDMin is the lowest ID that the registry may assign from now on.
	IDMin int32
	// IDTick is the time for which state.State.SkipElapsed skips one ID. The default is a second.
	IDTick time.Duration
	// Timeout is the transaction timeout. All other intervals are derived from it.
	Timeout time.Duration
	State   state.Options
	Logger  *slog.Logger
}

func (c Config) withDefaults() Config {
	c.Topic, c.Group = cmp.Or(c.Topic, DefaultTopic), cmp.Or(c.Group, DefaultGroup)
	c.Timeout = cmp.Or(c.Timeout, DefaultTimeout)
	c.IDTick = cmp.Or(c.IDTick, time.Second)
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler)).With("topic", c.Topic)
	if c.Origin == nil {
		c.Origin = func() state.Origin { return state.Origin{} }
	}
	return c
}

// The indexes of the two topics.
const (
	schemasTopic = iota
	idsTopic
	topicCount
)

// Offsets has an offset for each of the two topics.
type Offsets [topicCount]int64

// Max returns the higher offset for each topic.
func (o Offsets) Max(other Offsets) Offsets {
	return Offsets{max(o[0], other[0]), max(o[1], other[1])}
}

func (o Offsets) min(other Offsets) Offsets {
	return Offsets{min(o[0], other[0]), min(o[1], other[1])}
}

func (o Offsets) covers(other Offsets) bool { return o.Max(other) == o }

func (c Config) topics() []string { return []string{c.Topic, c.Topic + IDsSuffix} }

func (c Config) partitions() []gateway.TopicPartition {
	return []gateway.TopicPartition{{Topic: c.Topic}, {Topic: c.Topic + IDsSuffix}}
}

// probeInterval is how often a follower checks that the topics are still the same.
func (c Config) probeInterval() time.Duration { return c.Timeout / 10 }

// outageMin is how long a follower must have had no contact before it suspects a restore.
func (c Config) outageMin() time.Duration { return 3 * c.probeInterval() }

// pollWait bounds one wait for records.
func (c Config) pollWait() time.Duration { return c.Timeout / 100 }
