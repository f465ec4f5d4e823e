package cluster

import (
	"odradek/broker/internal/snapshot"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// activateController makes this node the active controller once it has loaded the log through the
// first record of its epoch (KAFKA-15345). It aborts any metadata transaction that the previous
// leader left open, and writes the bootstrap records of a new cluster.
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
	var err error
	if s.metadataLoader.delta.InTransaction() {
		abort := []record.Record{&record.AbortTransactionRecord{}}
		if err = s.metadataLog.propose(t, snapshot.MetadataLevel(c.image), abort); err == nil {
			for s.metadataLoader.next < s.metadataLog.end() && leads() {
				_ = s.metadataLog.advanced.Wait(t, t.Now().Plus(retryBackoff), "an open transaction")
			}
			c.image = s.metadataLoader.image
		}
	}
	if err == nil {
		err = c.initializeVoters(t)
	}
	if err == nil {
		err = c.propose(t, controller.Bootstrap(c.image, s.Node.NodeID, s.firstUsers...))
	}
	if err == nil {
		err = c.propose(t, controller.BootstrapCluster(c.image))
	}
	c.unlock()
	if err == nil {
		s.World.Trace.Event("active controller", "", int64(epoch), 0)
		s.World.Loop.SpawnUrgent("watch over brokers", c.watchBrokers)
		for b := range c.image.Brokers() {
			if b.ID != s.Node.NodeID {
				c.probeBroker(b.ID) // it may have exited with the previous controller
			}
		}
	}
}
