package snapshot_test

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
)

// partitionModel has the logs of a partition, each of which is a prefix of one history.
type partitionModel struct {
	// epochs has the leader epoch of each record, and ends the length of each broker's log.
	epochs []kafka.LeaderEpoch
	ends   [brokerCount + 1]int
	// committed counts the records that every leader must have.
	committed int
	// joining has the replicas that the leader has proposed in this partition epoch.
	joining []kafka.BrokerID
	// reported marks the replicas whose logs the controller knows.
	reported [brokerCount + 1]bool
	// target is the assignment that the operator has last requested, if it is known.
	target []kafka.BrokerID
}

func (w *world) eachPartition(yield func(kafka.TopicPartition, *image.Partition) bool) {
	for topic := range w.live.image.Topics() {
		for i, p := range topic.Partitions() {
			if !yield(kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}, p) {
				return
			}
		}
	}
}

// produce appends a record. The leader cannot commit one that a member of the ELR lacks.
func (w *world) produce(id kafka.TopicPartition, p *image.Partition) {
	if p.Leader == kafka.NoBroker {
		return
	}
	m := w.partitions[id]
	m.epochs = append(m.epochs, p.LeaderEpoch)
	for _, member := range slices.Concat(p.ISR, m.joining) {
		m.ends[member] = len(m.epochs)
	}
	if len(p.ELR) == 0 {
		m.committed = len(m.epochs)
	}
	w.t.Logf("%v has the logs %v, committed to %d", id, m.ends[1:], m.committed)
}

func (w *world) dropReports(broker kafka.BrokerID) {
	for id := range w.eachPartition {
		w.partitions[id].reported[broker] = false
	}
}

// corruptLogs applies a restart to a broker's logs. A truncation may lose committed records only if
// no other candidate has them. A replaced disk never may, because it could return.
func (w *world) corruptLogs(broker kafka.BrokerID, d corruption) {
	for id, p := range w.eachPartition {
		m := w.partitions[id]
		switch d {
		case replaced:
			m.ends[broker] = 0
		case truncated:
			m.ends[broker] = w.random.IntN(m.ends[broker] + 1)
			candidates := slices.Concat(p.ISR, p.ELR, p.LastKnownELR)
			if len(candidates) == 0 {
				candidates = p.Replicas
			}
			longest := 0
			for _, candidate := range candidates {
				longest = max(longest, m.ends[candidate])
			}
			if slices.Contains(candidates, broker) {
				m.committed = min(m.committed, longest)
			}
		}
	}
}

// canLead reports whether a broker is running and has the directory of its replica.
func (w *world) canLead(p *image.Partition, id kafka.BrokerID) bool {
	b := w.live.image.Broker(id)
	return b != nil && !b.Fenced && !b.InControlledShutdown && b.HasOnlineDir(p.Directory(id))
}

// checkLogs checks the invariants that hold between steps.
func (w *world) checkLogs() {
	for id, p := range w.eachPartition {
		m := w.partitions[id]
		for _, member := range slices.Concat(p.ISR, p.ELR) {
			if w.canLead(p, member) {
				w.require(m.ends[member] >= m.committed, "the ISR and the ELR have all committed records")
				w.require(p.Leader != kafka.NoBroker, "a partition with a running candidate has a leader")
			}
		}
		if m.target != nil && len(p.AddingReplicas)+len(p.RemovingReplicas) == 0 {
			w.require(slices.Equal(p.Replicas, m.target), "a reassignment ends at its target")
		}
	}
}

func within(part, whole []kafka.BrokerID) bool {
	for i, id := range part {
		if !slices.Contains(whole, id) || slices.Contains(part[:i], id) {
			return false
		}
	}
	return true
}

// checkChanges checks the partitions after a decision, and updates their models.
func (w *world) checkChanges(before *image.Image, decision string) {
	for id, p := range w.eachPartition {
		old := before.Partition(id)
		if old != p {
			w.t.Logf("    %v: replicas %v +%v -%v, leader %d, ISR %v, ELR %v %v", id, p.Replicas,
				p.AddingReplicas, p.RemovingReplicas, p.Leader, p.ISR, p.ELR, p.LastKnownELR)
		}
		w.require(within(p.Replicas, p.Replicas), "replicas are distinct")
		w.require(within(slices.Concat(p.ISR, p.ELR, p.LastKnownELR), p.Replicas),
			"candidates are distinct replicas")
		w.require(within(slices.Concat(p.AddingReplicas, p.RemovingReplicas), p.Replicas),
			"a reassignment concerns distinct replicas")
		w.require(len(p.Directories) == 0 || len(p.Directories) == len(p.Replicas),
			"each replica has a directory")
		if p.Leader != kafka.NoBroker {
			w.require(slices.Contains(p.ISR, p.Leader), "the leader is in the ISR")
			w.require(w.canLead(p, p.Leader), "the leader is running")
		}
		if old == nil {
			w.partitions[id] = &partitionModel{target: p.Replicas}
		} else if old != p {
			w.checkChange(id, old, p, decision)
		}
	}
}

func (w *world) checkChange(id kafka.TopicPartition, old, p *image.Partition, decision string) {
	m := w.partitions[id]
	w.require(p.PartitionEpoch > old.PartitionEpoch, "a change has a new partition epoch")
	if p.Leader != old.Leader || !within(old.Replicas, p.Replicas) {
		w.require(p.LeaderEpoch > old.LeaderEpoch, "an election or a removal has a new leader epoch")
	}
	if decision == "fence" && w.canLead(p, old.Leader) && slices.Contains(p.Replicas, old.Leader) {
		w.require(p.Leader == old.Leader, "fencing a follower causes no election")
	}
	moves := len(p.AddingReplicas)+len(p.RemovingReplicas) > 0
	if decision == "AlterPartition" && old.Leader != kafka.NoBroker && m.target != nil {
		w.require(!moves || !within(m.target, p.ISR), "a reassignment ends once its target is in sync")
		w.require(moves || within(old.AddingReplicas, p.ISR), "a reassignment waits for new replicas")
		w.require(moves || len(old.AddingReplicas) >= len(old.RemovingReplicas) ||
			within(m.target, p.ISR), "a reassignment to fewer replicas waits for all of them")
	}
	if p.Leader != old.Leader && p.Leader != kafka.NoBroker {
		if !slices.Contains(slices.Concat(old.ISR, old.ELR, m.joining), p.Leader) ||
			m.ends[p.Leader] < m.committed {
			w.checkUncleanElection(id, old, p, decision)
		}
		m.epochs = m.epochs[:m.ends[p.Leader]]
	}
	for broker := range m.ends {
		m.ends[broker] = min(m.ends[broker], len(m.epochs))
		if !slices.Contains(p.Replicas, kafka.BrokerID(broker)) {
			m.ends[broker] = 0
		}
	}
	m.joining = nil
	if p.LeaderEpoch != old.LeaderEpoch {
		clear(m.reported[:])
	}
}

func (w *world) checkUncleanElection(id kafka.TopicPartition, old, p *image.Partition,
	decision string) {
	m := w.partitions[id]
	for _, other := range p.Replicas {
		if m.reported[other] && w.canLead(p, other) {
			w.require(m.ends[other] <= m.ends[p.Leader], "no reported log is longer than the elected one")
		}
	}
	settings := w.live.image.Config(image.TopicResource(w.live.image.TopicByID(id.Topic).Name))
	enabled, _ := settings.Get(config.UncleanLeaderElection)
	if enabled == "true" || decision == "ElectLeaders" {
		m.committed = min(m.committed, m.ends[p.Leader])
	} else {
		w.require(len(old.ISR)+len(old.ELR) == 0, "an unclean election needs permission")
	}
}
