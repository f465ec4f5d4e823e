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
	"odradek/core/protocol/walltime"
	"odradek/sim/cluster"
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
	c.OnBoot(func(_ *server.Node, w *env.World) {
		w.Clock = clientClock{w.Clock, w.Clock.(walltime.Simulated)}
	})
	c.OnEvent(c.noteEvent)
	c.OnHalt(c.noteHalt)
	// Any client may send UnregisterBroker.
	c.AddHaltCause(func(_ *server.Node, reason error) bool { return broker.IsUnregistered(reason) })
	for i := range cfg.Nodes {
		_, err := c.Add(server.Config{
			ID: kafka.BrokerID(i + 1), Cluster: cluster.Voters(cfg.Nodes), Shards: 1,
			Settings: config.Sources{Flags: slices.Concat(given, listenerSettings(cfg, i))},
			Journal:  journal.Options{FileBytes: 8 << 20, FilesMax: 4},
		})
		if err != nil {
			return err
		}
	}
	for !c.Ready() {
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

// noteHalt reports a broker's exit, which a client has caused, unless it is a clean shutdown.
func (c *Cluster) noteHalt(n *server.Node, reason error) {
	if reason != nil {
		c.Emit(Event{Kind: Notice, Who: n.Name(), Text: "exits: " + reason.Error()})
	}
}

// clientClock gives a broker the wall clock of its clients, which set the timestamps of records.
type clientClock struct {
	env.Clock
	walltime.Simulated
}

// Wall implements env.Clock.
func (clientClock) Wall() kafka.Timestamp { return kafka.Timestamp(time.Now().UnixMilli()) }

// noteEvent passes a broker's truncations to the observers.
func (c *Cluster) noteEvent(n *server.Node, e cluster.Event) {
	if e.Kind != broker.TruncationEvent {
		return
	}
	for _, o := range c.observers {
		if o.Truncation != nil {
			o.Truncation(n, e.Subject, int32(e.A), e.B)
		}
	}
}
