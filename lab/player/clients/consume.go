package clients

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/history"
	"odradek/lab/player/clients/ledger"
	"odradek/lab/scenario"
)

// pollTimeout is the default timeout of a poll. It also bounds the wait for first positions.
const pollTimeout = 5 * time.Second

func (c *Clients) addConsumer(s *scenario.Statement) error {
	config := c.consumerConfig(s)
	cl := &namedClient{declaration: s, requestTimeout: config.SessionTimeout}
	cl.application.Reader = c.ledger.AddConsumer(s.Get("name"), config.Group)
	for _, name := range s.List("topics") {
		cl.application.Reader.Subscribe(c.partitionsOf(name)...)
	}
	cl.application.Report = cl.report
	c.all = append(c.all, cl)
	boot := func() { cl.consumer = newConsumer(cl.process, config, &cl.application) }
	c.launch(cl, config.Rack, boot, connectionOptions(s))
	if err := c.awaitGroup(cl); err != nil {
		return err
	}
	switch err := cl.consumer.Fatal(); {
	case errors.Is(err, kafka.ErrInvalidSessionTimeout):
		return fmt.Errorf("%w: session-timeout must be between the broker settings "+
			"group.min.session.timeout.ms (by default 6s) and group.max.session.timeout.ms", err)
	case errors.Is(err, kafka.ErrInconsistentGroupProtocol):
		return fmt.Errorf("%w: the members of group %s need the same assignor", err, config.Group)
	case err != nil:
		return fmt.Errorf("%s cannot join group %s: %w", cl.name, config.Group, err)
	}
	return c.settle(pollTimeout, cl.consumer.Located)
}

func (c *Clients) consumerConfig(s *scenario.Statement) consumerConfig {
	config := consumerConfig{
		Isolation:          history.Isolation(s.Get("isolation")),
		Reset:              s.Get("reset"),
		Rack:               s.Get("rack"),
		Group:              s.Get("group"),
		InstanceID:         s.Get("instance-id"),
		Assignor:           s.Get("assignor"),
		Classic:            s.Get("protocol") == "classic",
		SessionTimeout:     s.Duration("session-timeout"),
		Heartbeat:          s.Duration("heartbeat"),
		PollIntervalMax:    s.Duration("max-poll-interval"),
		AutoCommit:         s.Bool("auto-commit"),
		AutoCommitInterval: s.Duration("auto-commit-interval"),
	}
	if config.Classic {
		config.Assignor = cmp.Or(config.Assignor, "range")
	}
	names := slices.Compact(slices.Sorted(slices.Values(s.List("topics"))))
	isPartition := func(name string) bool { return c.shared.Topics[name] == 0 }
	if config.Group != "" && !slices.ContainsFunc(names, isPartition) {
		config.Topics = names
		return config
	}
	for _, name := range names {
		config.Partitions = append(config.Partitions, c.partitionsOf(name)...)
	}
	slices.SortFunc(config.Partitions, ledger.Partition.Compare)
	config.Partitions = slices.Compact(config.Partitions)
	return config
}

// awaitGroup waits until a member that is joining has its share of the partitions.
func (c *Clients) awaitGroup(cl *namedClient) error {
	if !cl.consumer.IsMember() || (cl.joined && cl.consumer.Joined()) {
		return nil
	}
	cl.node.Spawn(0, "resume", func(*task.Task, *env.World) { cl.consumer.Resume() })
	joined, err := c.stage.Await(blockMax, func() bool {
		return !cl.node.Up() || cl.consumer.Fatal() != nil || c.groupIsStable(cl)
	})
	cl.joined = joined && cl.node.Up()
	if err == nil && !joined {
		cl.process.Narrate("is still waiting for group %s to rebalance", cl.declaration.Get("group"))
	}
	return err
}

// groupIsStable reports whether the coordinator has assigned all partitions of a member's topics,
// and the running members know their shares.
func (c *Clients) groupIsStable(cl *namedClient) bool {
	group, _ := c.stage.Observer.Group(cl.declaration.Get("group"))
	if !cl.consumer.Joined() || group.State != "Stable" {
		return false
	}
	var assigned []string
	listed := false
	for _, member := range group.Members {
		peer := c.find(member.Client)
		if peer.node.Up() && (peer.consumer.MemberID() != member.ID ||
			len(peer.consumer.Assignment()) != len(member.Partitions)) {
			return false
		}
		listed = listed || peer == cl
		assigned = append(assigned, member.Partitions...)
	}
	isUnassigned := func(p ledger.Partition) bool { return !slices.Contains(assigned, p.String()) }
	return listed && !slices.ContainsFunc(cl.declaration.List("topics"), func(topic string) bool {
		return slices.ContainsFunc(c.partitionsOf(topic), isUnassigned)
	})
}

func (c *Clients) poll(cl *namedClient, s *scenario.Statement) error {
	if cl.application.Continuous {
		return fmt.Errorf("%s is polling continuously since line %d", cl.name, cl.consumeLine)
	}
	if !s.Has("timeout") {
		if err := c.awaitGroup(cl); err != nil {
			return err
		}
	}
	cl.application.Polled = nil
	if !cl.node.Up() { // a fault has ended the process during the rebalance
		return nil
	}
	timeout := cmp.Or(s.Duration("timeout"), pollTimeout)
	cl.requestTimeout = max(cl.requestTimeout, timeout)
	return c.call(cl, "poll", func(t *task.Task) error {
		return cl.consumer.Poll(t, cmp.Or(s.Int("max"), math.MaxInt), timeout, !s.Bool("process"))
	})
}

func (c *Clients) processHeld(cl *namedClient, _ *scenario.Statement) error {
	return c.call(cl, "process", func(*task.Task) error {
		if !cl.consumer.ProcessHeld() {
			cl.process.Narrate("has nothing to process")
		}
		return nil
	})
}

func (c *Clients) consume(cl *namedClient, s *scenario.Statement) error {
	cl.lastError = nil
	cl.consumeLine = s.Line
	cl.consumer.ProcessHeld()
	cl.application.Continuous = true
	cl.process.Narrate("starts to poll continuously")
	cl.wake()
	if !s.Has("for") {
		return nil
	}
	c.stage.After(s.Duration("for"), func() {
		if cl.consumeLine == s.Line {
			cl.application.Continuous = false
			cl.process.Narrate("stops polling")
		}
	})
	return nil
}

func (c *Clients) seek(cl *namedClient, s *scenario.Statement) error {
	if err := c.awaitGroup(cl); err != nil {
		return err
	}
	partition := partitionNamed(s.Get("partition"))
	if !cl.node.Up() || !slices.Contains(cl.consumer.Assignment(), partition) {
		return fmt.Errorf("%s is not assigned to %s", partition, cl.name)
	}
	return c.call(cl, "seek", func(t *task.Task) error {
		return cl.consumer.Seek(t, partition, int64(s.Int("offset")))
	})
}
