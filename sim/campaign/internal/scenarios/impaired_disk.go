package scenarios

import (
	"slices"
	"strings"
	"time"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// One disk or shard stops making progress. The roles that depend on it (quorum leadership,
// partition leadership and ISR membership) must move to other nodes and stay there. Replicas on the
// node's healthy disks must keep their roles, and the node must recover without a restart.
const (
	// Rule IL-ImpairedHandsOver: Within 30 s, a stalled, hung, full or slow disk has no leader,
	// coordinator, ISR member or quorum leader that another node can replace. The roles stay away,
	// acks=all writes succeed, and other disks keep their roles.
	handOverRule = "IL-ImpairedHandsOver"
	// Rule IL-ImpairedReturns: Once the disk recovers, the same process becomes ready and rejoins
	// every ISR.
	returnRule = "IL-ImpairedReturns"
	// Rule IL-SlowDiskStable: A disk latency of 75% of log.dir.stall.timeout.ms never counts as a
	// stall, and one of 125% counts as one uninterrupted stall.
	flapRule = "IL-SlowDiskStable"

	// staysAwayTime is how long the scenario checks that the roles do not return. It is long enough to
	// include a preferred leader election.
	staysAwayTime = 11 * time.Second
)

// impairment is one run of the scenario.
type impairment struct {
	run  *harness.Run
	draw chance.Stream
	node *harness.Node
	// dir is the affected directory. Its Path is empty for a metadata disk that is not in LogDirs. Its
	// Disk is nil if a shard is affected.
	dir sim.LogDir
	// full is set if the impairment is a full disk rather than a stall.
	full bool
	// owners are two clients with one partition each. The partitions have the same leader but may be
	// on different disks.
	owners  []*clients.TopicOwner
	timeout time.Duration
	// epoch is the quorum's epoch before the fault.
	epoch kafka.LeaderEpoch
}

// ImpairDisk stalls, fills or slows one disk, or blocks one shard.
func ImpairDisk(r *harness.Run) {
	m := &impairment{run: r, draw: chance.New(r.Shape.Seed, "impaired disk")}
	if !m.prepare() {
		return
	}
	n, faults := m.node, []func(){m.stall, m.stall, m.keepFull, m.slow}
	if len(n.Shards()) > 1 {
		faults = append(faults, m.blockShard)
	}
	if len(n.LogDirs) > 1 {
		faults = append(faults, m.hang)
	}
	process := n.Incarnations()
	m.setImpaired(true)
	faults[m.draw.Below(uint64(len(faults)))]()
	r.AwaitReplicas()
	r.AwaitConvergence("a node whose disk has recovered is ready", func() harness.Blocker {
		if reason := n.NotReady(); reason != "" || n.Incarnations() != process {
			return harness.Blockerf(returnRule, "%s has restarted or is not ready: %s", n.Name(), reason)
		}
		return harness.Blocker{}
	})
	m.setImpaired(false)
	m.write()
	for _, o := range m.owners {
		o.Close()
	}
	r.AwaitReplicas()
}

// prepare creates the topics and chooses the disk. It reports whether the cluster is healthy.
func (m *impairment) prepare() bool {
	r := m.run
	r.World.ResetSilentConnections()
	for _, name := range []string{"impaired-a", "impaired-b"} {
		o := clients.AddTopicOwner(r, name, name)
		o.Do("the topic is created", func(t *task.Task) {
			o.Create(t, false, 2, r.Cluster.Brokers[:3]...)
		})
		m.owners = append(m.owners, o)
	}
	m.write()
	r.AwaitReplicas()
	if r.AwaitQuorum(); r.World.Failure() != nil || r.QuorumLeader() == nil {
		return false
	}
	m.node, m.epoch = r.Cluster.Brokers[m.draw.Below(3)], r.QuorumLeader().Quorum().Epoch()
	if m.draw.OneIn(3) {
		m.node = r.QuorumLeader()
	}
	// Choose a node without which the quorum keeps its majority. Otherwise the metadata changes that
	// move its roles could not be committed.
	for _, n := range r.Cluster.All {
		if !m.node.QuorumCanSpare() {
			m.node = n
		}
	}
	dirs := m.node.LogDirs
	if !slices.ContainsFunc(dirs, func(d sim.LogDir) bool { return d.Disk == m.node.Disk() }) {
		dirs = append(slices.Clone(dirs), sim.LogDir{Disk: m.node.Disk()})
	}
	m.dir, m.timeout = dirs[m.draw.Below(uint64(len(dirs)))], r.Shape.StallTimeout()
	return true
}

func (m *impairment) setImpaired(impaired bool) {
	for _, o := range m.owners {
		o.DiskImpaired = impaired
	}
}

func (m *impairment) stall() {
	m.dir.Disk.Stall()
	if m.draw.OneIn(2) { // in the other half of the runs, the disk stalls while idle
		m.write()
	}
	m.checkHandOver()
	m.dir.Disk.Resume()
}

func (m *impairment) hang() {
	m.dir.Disk.Hang(m.draw.Uint64(), 0)
	m.checkHandOver()
	m.dir.Disk.Thaw()
}

func (m *impairment) keepFull() {
	m.dir.Disk.KeepFull()
	m.full = true
	m.checkHandOver()
	m.dir.Disk.Unsqueeze()
}

func (m *impairment) blockShard() {
	m.dir = sim.LogDir{}
	resume := m.node.PauseShard(1 + int(m.draw.Below(uint64(len(m.node.Shards())-1))))
	m.run.AwaitConvergence("a node with a blocked shard gives up its roles", m.keptRole)
	resume()
}

// slow delays every write by slightly less or slightly more than the stall timeout. With the
// shorter delay the node must never report a stall, and with the longer delay it must report one
// continuously.
func (m *impairment) slow() {
	n, w, tooSlow := m.node, m.run.World, m.draw.OneIn(2)
	stalled := func() bool { return strings.Contains(n.NotReady(), "stalled") }
	m.run.Await("earlier stalls have ended", harness.StepTimeout, func() bool { return !stalled() })
	defer m.dir.Disk.DelayWrites(0)
	if m.dir.Disk.DelayWrites(m.timeout * 3 / 4); tooSlow {
		m.dir.Disk.DelayWrites(m.timeout * 5 / 4)
		m.run.Await("a disk that is too slow counts as stalled", harness.StepTimeout, stalled)
	}
	w.RunWhile(w.Now().Plus(3*m.timeout), func() bool { return stalled() == tooSlow })
	if stalled() != tooSlow && w.Failure() == nil {
		n.Violation(flapRule, "A disk with a constant latency does not change its state.",
			"stalled has changed to %v", !tooSlow)
	}
}

// checkHandOver checks that the roles move to other nodes and do not return, and that writes
// succeed.
func (m *impairment) checkHandOver() {
	const expected = "an impaired disk has no role that another can take, and others keep theirs"
	r := m.run
	r.AwaitConvergence(expected, m.keptRole)
	// In a run with short timeouts, healthy replicas may leave the ISR at any time. In that case only
	// wait, without checking that the roles stay where they are.
	if !r.Shape.HasDefaultTimeouts() {
		r.World.RunFor(2 * m.timeout)
	} else {
		r.Within(staysAwayTime, func() bool { return m.keptRole() != harness.Blocker{} })
		if back := m.keptRole(); back != (harness.Blocker{}) && r.World.Failure() == nil {
			r.Violation(back.Rule, "Roles stay away from an impaired disk.", "world", "%s", back.Reason)
		}
	}
	m.write()
	r.AwaitConvergence(expected, m.lostRole)
}

func (m *impairment) write() {
	for _, o := range m.owners {
		o.Commit("a batch is committed", o.NextBatch)
	}
}

// keptRole describes a role that the node should have handed over but still has. It needs no
// separate check for coordinators, which are the leaders of the internal topics' partitions.
func (m *impairment) keptRole() harness.Blocker {
	n, newest := m.node, m.run.NewestImage()
	whole := m.dir.Disk == nil || m.dir.Disk == n.Disk()
	if q := n.Quorum(); whole && q != nil && q.Leads() && q.Epoch() == m.epoch {
		return harness.Blocker{Rule: handOverRule, Reason: n.Name() + " still leads the quorum"}
	}
	if b := newest.Broker(n.ID); whole && !m.full && b != nil && !b.Fenced {
		return harness.Blocker{Rule: handOverRule, Reason: n.Name() + " is not fenced"}
	}
	return m.findReplica(func(topic string, p *image.Partition, affected bool) bool {
		mayStay := m.full && controller.IsInternal(topic) && p.Leader != n.ID
		return affected && len(p.Replicas) > 1 && slices.Contains(p.ISR, n.ID) && !mayStay
	}, "keeps its role in")
}

// lostRole describes a replica of the node that is outside the ISR although its disk is healthy. It
// reports nothing if the node is fenced.
func (m *impairment) lostRole() harness.Blocker {
	if b := m.run.NewestImage().Broker(m.node.ID); b == nil || b.Fenced {
		return harness.Blocker{}
	}
	return m.findReplica(func(_ string, p *image.Partition, affected bool) bool {
		return !affected && !slices.Contains(p.ISR, m.node.ID)
	}, "has a healthy disk but no role in")
}

// findReplica returns a Blocker for the first replica of the node for which wrong holds.
func (m *impairment) findReplica(wrong func(topic string, p *image.Partition, affected bool) bool,
	what string) harness.Blocker {
	n := m.node
	for topic := range m.run.NewestImage().Topics() {
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if slices.Contains(p.Replicas, n.ID) && wrong(topic.Name, p, m.isAffected(id)) {
				return harness.Blockerf(handOverRule, "%s %s %s-%d, with leader %d and ISR %v", n.Name(), what,
					topic.Name, i, p.Leader, p.ISR)
			}
		}
	}
	return harness.Blocker{}
}

func (m *impairment) isAffected(id kafka.TopicPartition) bool {
	for _, shard := range m.node.Shards() {
		if path, ok := shard.LogDirOf(id); ok && m.node.LogDirs != nil && m.dir.Disk != nil {
			return path == m.dir.Path
		}
	}
	return m.node.LogDirs == nil || m.dir.Disk == nil
}
