package bridge

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/internal/protocol/walltime"
	"odradek/internal/simkit/invariants"
	"odradek/sim"
	"odradek/sim/server"
)

// startupTimeout is in simulated time.
const startupTimeout = 2 * time.Minute

// startBrokers adds the brokers, and runs the world at full speed until they are ready.
func (c *Cluster) startBrokers(cfg Config) error {
	given, warnings, err := parseSettings(cfg)
	if err != nil {
		return err
	}
	c.Warnings = warnings
	var voters []kafka.BrokerID
	for id := 1; id <= cfg.Nodes && cfg.Nodes > 1; id++ {
		voters = append(voters, kafka.BrokerID(id))
	}
	for i := range cfg.Nodes {
		n, err := server.Add(c.World, server.Config{
			ID: kafka.BrokerID(i + 1), Cluster: voters, Shards: 1,
			Settings: config.Sources{Flags: slices.Concat(given, listenerSettings(cfg, i))},
			Journal:  journal.Options{FileBytes: 8 << 20, FilesMax: 4},
			Boots:    func(w *env.World) { c.boot(c.Brokers[i], w) },
		})
		if err != nil {
			return err
		}
		c.Brokers = append(c.Brokers, n)
	}
	c.checker = invariants.Start(invariants.Config{World: c.World, Nodes: c.Brokers, Unscripted: true})
	for !c.Healthy() {
		if !c.World.RunFor(10 * time.Millisecond) {
			return fmt.Errorf("start the simulated brokers: %w", c.World.Failure())
		}
		if c.Now() > startupTimeout {
			return errors.New("the simulated brokers do not form a cluster; check their settings")
		}
	}
	return nil
}

// createOffsetsTopic runs the world at full speed until the group coordinators have loaded, as
// they have in any cluster that is in use. Some clients mishandle the errors before that.
func (c *Cluster) createOffsetsTopic() {
	c.Go("create the offsets topic", func(cl Client) {
		if conn := cl.Coordinator(cl.Task, Tester, 4); conn != nil {
			conn.Close()
		}
	})
	const interval = 100 * time.Millisecond
	for range 50 {
		ready := c.checkLeaders(kafka.ConsumerOffsetsTopic) == nil
		if !c.World.RunFor(interval) || ready {
			return
		}
	}
	c.Warnings = append(c.Warnings, "consumer groups will not work, because "+
		kafka.ConsumerOffsetsTopic+" cannot be created; check the offsets.topic settings")
}

// boot adapts the environment of a broker's new process.
func (c *Cluster) boot(n *server.Node, w *env.World) {
	w.Clock = clientClock{w.Clock, w.Clock.(walltime.Simulated)}
	w.Trace = brokerTrace{w.Trace, c, n}
	halt := w.Halt
	w.Halt = func(reason error) {
		switch {
		case reason == nil || !n.Up() || n.Doomed():
		case errors.Is(reason, env.ErrNoSpace), broker.IsUnregistered(reason): // caused by a client
			c.Emit(Event{Kind: Notice, Who: n.Name(), Text: "exits: " + reason.Error()})
		default:
			c.World.FailWith(&sim.Failure{Who: n.Name(), Rule: "halt-has-cause",
				Expected: "A broker halts only because of an injected fault.",
				Reason:   "the broker halts: " + reason.Error(), Came: reason.Error()})
		}
		halt(reason)
	}
}

// clientClock gives a broker the wall clock of its clients, which set the timestamps of records.
type clientClock struct {
	env.Clock
	walltime.Simulated
}

// Wall implements env.Clock.
func (clientClock) Wall() kafka.Timestamp { return kafka.Timestamp(time.Now().UnixMilli()) }

// brokerTrace passes a broker's events to the checker and the observers.
type brokerTrace struct {
	env.Trace
	cluster *Cluster
	node    *server.Node
}

// Event implements env.Trace.
func (t brokerTrace) Event(kind, subject string, a, b int64) {
	t.Trace.Event(kind, subject, a, b)
	if t.cluster.checker != nil {
		t.cluster.checker.HandleEvent(t.node, kind)
	}
	if kind != broker.LogIsCut {
		return
	}
	for _, o := range t.cluster.observers {
		if o.Truncation != nil {
			o.Truncation(t.node, subject, int32(a), b)
		}
	}
}

// Accepts reports whether a broker's process is listening.
func Accepts(n *server.Node) bool { return len(n.Shards()) > 0 }

// Metadata returns the newest metadata that a running broker has.
func (c *Cluster) Metadata() *image.Image {
	var newest *image.Image
	for _, n := range c.Brokers {
		if !Accepts(n) {
			continue
		}
		m := n.ShardMetadata(0)
		if newest == nil || m.Provenance().LastOffset > newest.Provenance().LastOffset {
			newest = m
		}
	}
	if newest == nil {
		return image.Empty()
	}
	return newest
}

// Leader returns a partition's leader, or nil.
func (c *Cluster) Leader(topic string, partition int32) *server.Node {
	t := c.Metadata().Topic(topic)
	if t == nil {
		return nil
	}
	p := t.Partition(kafka.Partition(partition))
	if p == nil || p.Leader < 1 || int(p.Leader) > len(c.Brokers) {
		return nil
	}
	return c.Brokers[p.Leader-1]
}

// Controller returns the active controller, or nil.
func (c *Cluster) Controller() (active *server.Node) {
	if len(c.Brokers) == 1 {
		return c.Brokers[0]
	}
	for _, n := range c.Brokers {
		q := n.Quorum()
		if q == nil || !q.Leads() {
			continue
		}
		if active == nil || q.Told().Epoch > active.Quorum().Told().Epoch {
			active = n
		}
	}
	return active
}

// Healthy reports whether every broker is running, and knows every other one to be unfenced.
func (c *Cluster) Healthy() bool {
	for _, n := range c.Brokers {
		if !Accepts(n) {
			return false
		}
		for _, other := range c.Brokers {
			b := n.ShardMetadata(0).Broker(other.ID)
			if other != n && (b == nil || b.Fenced || b.InControlledShutdown) {
				return false
			}
		}
	}
	return true
}
