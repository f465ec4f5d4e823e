package cluster

import (
	"odradek/broker/internal/snapshot"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// activateController makes this node the active controller once it has loaded the log through the
// first record of its epoch (KAFKA-15345).
func (s *Manager) activateController(t *task.Task, epoch kafka.LeaderEpoch, begun kafka.Offset) {
	leads := func() bool { return s.quorum.Leads() && s.quorum.Epoch() == epoch && !s.Stopping }
	for s.metadataLoader.next < begun && leads() {
		_ = s.metadataLog.advanced.Wait(t, t.Now().Plus(retryBackoff), "the beginning of the epoch")
	}
	if !leads() {
		return
	}
	c := newActiveController(s)
	cluster := s.Node.Cluster
	c.sessions = controller.NewSessions(t.Now(), kafka.Milliseconds(cluster.SessionMs), c.image)
	c.sessions.SetSlowTimeout(s.slowSessionTimeout())
	for _, decision := range c.sessions.Decisions(s.World.Loop.Now) {
		c.decisions[decision.Key] = decision
	}
	s.controller = c
	if !c.lock(t) {
		return
	}
	written := c.writeFirstRecords(t, leads)
	if c.unlock(); written {
		s.World.Trace.Event("active controller", "", int64(epoch), 0)
		s.World.Loop.SpawnUrgent("watch over brokers", c.watchBrokers)
		for b := range c.image.Brokers() {
			if b.ID != s.Node.NodeID {
				c.probeBroker(b.ID) // it may have exited with the previous controller
			}
		}
	}
}

// writeFirstRecords writes what must precede any decision, and waits if the disk is full or hung.
// It returns false if leadership ends first.
func (c *activeController) writeFirstRecords(t *task.Task, leads func() bool) bool {
	s := c.manager
	for _, step := range []func() error{
		func() error { return c.abortOpenTransaction(t, leads) },
		func() error { return c.initializeVoters(t) },
		func() error {
			return c.propose(t, controller.Bootstrap(c.image, s.Node.NodeID, s.firstUsers...))
		},
		func() error { return c.propose(t, controller.BootstrapCluster(c.image)) },
		func() error { return c.propose(t, beginGeneration(c.image, c.log.epoch())) },
	} {
		for step() != nil {
			if leads() {
				t.Sleep(retryBackoff)
			}
			if !leads() {
				return false
			}
		}
	}
	return true
}

// abortOpenTransaction aborts any metadata transaction that the previous leader left open.
func (c *activeController) abortOpenTransaction(t *task.Task, leads func() bool) error {
	if !c.loader.delta.InTransaction() {
		return nil
	}
	abort := []record.Record{&record.AbortTransactionRecord{}}
	if err := c.log.propose(t, snapshot.MetadataLevel(c.image), abort); err != nil {
		return err
	}
	for c.loader.next < c.log.end() && leads() {
		_ = c.log.advanced.Wait(t, t.Now().Plus(retryBackoff), "an open transaction")
	}
	c.image = c.loader.image
	return nil
}
