package kraft

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/controller/healer"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
	"odradek/core/shard"
	"odradek/core/task"
)

// recordsPerPlanned weighs a partition of a plan for shard.Context.Compute.
const recordsPerPlanned = 20

// heal drives the healer until the controller resigns.
func (c *activeController) heal(t *task.Task) {
	m := c.manager
	for !m.Stopping && c.lock(t) {
		records := c.healer.Step(c.view(), m.otherVoters())
		err := c.propose(t, records)
		offset := c.image.Provenance().LastOffset
		c.unlock()
		if err == nil && len(records) > 0 {
			c.awaitCommitted(t, offset) // lock notices a loss of leadership
		}
		c.replan(t)
		t.Sleep(c.healer.Wait())
	}
}

// replan computes a new plan if one is due.
func (c *activeController) replan(t *task.Task) {
	m, img := c.manager, c.image
	job := c.healer.NextJob(img, func(id kafka.BrokerID) int {
		return shard.ReplicasWithin(img, m.memoryLimitOf(img, id))
	})
	if job != nil {
		m.Compute(t, recordsPerPlanned*img.PartitionCount(), job.Run)
		c.healer.Adopt(job, t.Now())
	}
}

func (m *Manager) otherVoters() (voters []healer.Voter) {
	for _, f := range m.quorum.Followers() {
		if !f.Observer {
			voters = append(voters, healer.Voter{ID: f.Voter.ID, Heard: f.Heard})
		}
	}
	return voters
}

// healerView is like view, but does not need the lock.
func (c *activeController) healerView() controller.View {
	view := controller.ViewOf(c.manager.Context).At(c.image)
	view.Sessions = c.sessions
	view.Now = c.manager.World.Loop.Now()
	return view
}

// withLedger makes a decision keep the healer's ledger up to date.
func withLedger(decision controller.Decision) controller.Decision {
	decide := decision.Decide
	decision.Decide = func(v controller.View, caller *kafka.Caller, q kmsg.Request) (
		[]record.Record, kmsg.Response) {
		records, response := decide(v, caller, q)
		if v.Sessions != nil { // a standalone node has no choice of brokers to record
			records = healer.Amend(v.Image, q, response, records)
		}
		return records, response
	}
	return decision
}

// decideReassignments is like decideAndAppend, and informs the healer of a client's change.
func (c *activeController) decideReassignments(t *task.Task, caller *kafka.Caller,
	q kmsg.Request) kmsg.Response {
	before := c.image.Provenance().LastOffset
	response := c.decideAndAppend(t, caller, q)
	if c.healer != nil && c.image.Provenance().LastOffset > before {
		c.healer.OperatorActed(t.Now())
	}
	return response
}

// ReportUsage sends this broker's report to the active controller, if that has a healer. It runs on
// shard 0. The next report replaces a lost one.
func (m *Manager) ReportUsage(t *task.Task, report *healer.UsageReport) {
	if healer.LacksFeature(m.metadataLoader.image, m.quorum.Leader()) {
		return
	}
	q := kmsg.NewPtrAssignReplicasToDirsRequest()
	q.BrokerID = int32(m.Node.NodeID)
	q.BrokerEpoch = int64(m.registered)
	m.Compute(t, len(report.Replicas), func() { report.Write(q) })
	m.callController(t, usageChannel, q, t.Now().Plus(assignmentTimeout))
}

// assignOrReportUsage handles AssignReplicasToDirs, which may carry a usage report instead of
// assignments. A report changes no metadata, so it bypasses the controller's queue.
func (c *activeController) assignOrReportUsage(t *task.Task, caller *kafka.Caller,
	q *kmsg.AssignReplicasToDirsRequest) kmsg.Response {
	entries, isReport := healer.UsageEntries(q)
	if !isReport || c.healer == nil || len(q.Directories) > 0 {
		return c.serve(t, caller, q, c.decideAndAppend, c.awaitApplied)
	}
	var report *healer.UsageReport
	c.manager.Compute(t, entries, func() { report = healer.ReadUsage(q) })
	b := c.image.Broker(kafka.BrokerID(q.BrokerID))
	switch {
	case b == nil || b.Epoch != kafka.BrokerEpoch(q.BrokerEpoch):
		return controller.Reject(q, kafka.ErrStaleBrokerEpoch)
	case report == nil:
		return controller.Reject(q, kafka.ErrInvalidRequest)
	}
	c.healer.Receive(t.Now(), b, report)
	return q.ResponseKind()
}

// describeHealing adds the healer's status to a response of the quorum leader.
func (m *Manager) describeHealing(t *task.Task, response *kmsg.DescribeQuorumResponse) {
	var status *healing.Status
	m.shards.On(t, 0, "describe healing", func(_ *task.Task, first *Manager) {
		if c := first.leadingController(); c != nil && c.healer != nil {
			status = c.healer.Status(c.healerView())
		} else if first.quorum != nil && first.quorum.Leads() {
			status = healer.StartingStatus(controller.ViewOf(first.Context).At(first.metadataLoader.image))
		}
	})
	if status != nil {
		status.Write(response)
	}
}
