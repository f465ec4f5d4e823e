package kraft

import (
	"odradek/controller"
	"odradek/controller/healer"
	"odradek/controller/snapshot"
	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// activateController makes this node the active controller once it has loaded the log through the
// first record of its epoch (KAFKA-15345).
func (m *Manager) activateController(t *task.Task, epoch kafka.LeaderEpoch,
	epochStartEnd kafka.Offset) {
	leads := func() bool { return m.metadataLog.leads(epoch) && !m.Stopping }
	for m.metadataLoader.next < epochStartEnd && leads() {
		_ = m.metadataLog.advanced.Wait(t, t.Now().Plus(retryBackoff), "the beginning of the epoch")
	}
	if !leads() {
		return
	}
	c := newActiveController(m)
	cluster := m.Node.Cluster
	c.sessions = controller.NewSessions(t.Now(), kafka.Milliseconds(cluster.SessionMs), c.image)
	c.sessions.SetSlowTimeout(m.slowSessionTimeout())
	for _, decision := range c.sessions.Decisions(m.World.Loop.Now) {
		c.decisions[decision.Key] = decision
	}
	assert.That(m.controller == nil, "the controller of an earlier epoch has resigned")
	m.controller = c
	if !c.lock(t) {
		return
	}
	written := c.writeFirstRecords(t)
	c.unlock()
	if written {
		m.World.Trace.Event("active controller", "", int64(epoch), 0)
		m.World.Loop.SpawnUrgent("watch over brokers", c.watchBrokers)
		c.healer = healer.New(c.healerView(), m.World.Log, m.World.Trace)
		m.World.Loop.Spawn("heal the cluster", c.heal)
		for b := range c.image.Brokers() {
			if b.ID != m.Node.NodeID {
				c.probeBroker(b.ID) // the broker may have exited during the failover
			}
		}
	}
}

// writeFirstRecords appends the records that must precede any decision, retrying while the disk is
// full or hung. It returns false if leadership is lost first.
func (c *activeController) writeFirstRecords(t *task.Task) bool {
	for _, step := range []func() error{
		func() error { return c.abortOpenTransaction(t) },
		func() error { return c.propose(t, c.beginFork()) },
		func() error { return c.initializeVoters(t) },
		func() error { return c.bootstrap(t) },
		func() error { return c.propose(t, controller.BootstrapCluster(c.image)) },
		func() error {
			return c.propose(t, controller.ViewOf(c.manager.Context).At(c.image).AdoptFactors())
		},
		func() error { return c.propose(t, c.beginGeneration(nil)) },
	} {
		for step() != nil {
			if c.runs() {
				t.Sleep(retryBackoff)
			}
			if !c.runs() {
				return false
			}
		}
	}
	return true
}

// abortOpenTransaction aborts any metadata transaction that the previous leader left open.
func (c *activeController) abortOpenTransaction(t *task.Task) error {
	if !c.loader.delta.InTransaction() {
		return nil
	}
	abort := []record.Record{&record.AbortTransactionRecord{}}
	if err := c.log.propose(t, c.epoch, snapshot.MetadataLevel(c.image), abort); err != nil {
		return err
	}
	for c.loader.next < c.log.end() && c.runs() {
		_ = c.log.advanced.Wait(t, t.Now().Plus(retryBackoff), "an open transaction")
	}
	if !c.runs() {
		return errNotLeader
	}
	c.image = c.loader.image
	return nil
}
