package controller

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/variant"
)

// partitionChange builds a PartitionChangeRecord from a target ISR and replica set. It follows
// Kafka's order:
//
//	complete the reassignment if possible -> leader -> leader epoch -> ISR -> ELR
//
// Every record that names a leader bumps the leader epoch, even if the leader is the same. The last
// ISR member stays in the ISR, even without a leader, because replicas outside the ISR and the ELR
// may lack committed records. Source: Kafka, PartitionChangeBuilder.
type partitionChange struct {
	view  View
	topic kafka.TopicID
	id    kafka.Partition
	old   *image.Partition
	// isr and replicas are the target ISR and replica set.
	isr, replicas []kafka.BrokerID
	// gone is a broker that must not lead, although the image still shows it as active, or NoBroker.
	gone kafka.BrokerID
	// disqualified is a broker that has lost records and must not be in the ELR, or NoBroker.
	disqualified kafka.BrokerID
	// preferred elects the preferred leader if possible. unclean allows electing any live replica if
	// no ISR member can lead.
	preferred, unclean bool
	// endsRecovery marks an unclean election by an operator or by unclean recovery, rather than by the
	// topic's setting. It may choose among several last candidates, or among partial copies alone.
	endsRecovery bool
	// needsHealthy keeps replicas in full or stalled directories from leading.
	needsHealthy bool
	// needsClock keeps brokers with a wrong clock from leading.
	needsClock bool
	// directories, if not nil, holds the replicas' new log directories.
	directories []record.UUID
	// recovered is set if the leader has recovered from an unclean election.
	recovered bool
	// adding and removing describe the current reassignment.
	adding, removing []kafka.BrokerID
}

// changeOf returns an empty change to a partition.
func (v View) changeOf(topic kafka.TopicID, id kafka.Partition,
	old *image.Partition) *partitionChange {
	v.pace()
	return &partitionChange{view: v, topic: topic, id: id, old: old, isr: old.ISR,
		replicas: old.Replicas, gone: kafka.NoBroker, adding: old.AddingReplicas,
		removing: old.RemovingReplicas, disqualified: kafka.NoBroker}
}

// mayLead reports whether a broker is active and its replica is in an online log directory.
func (c *partitionChange) mayLead(id kafka.BrokerID) bool {
	b := c.view.Image.Broker(id)
	if b == nil || !b.Active() || id == c.gone || c.avoidsImpaired(id) {
		return false
	}
	return b.HasOnlineDir(c.directory(id))
}

// record returns the record, or nil if nothing changes.
func (c *partitionChange) record() *record.PartitionChangeRecord {
	c.complete()
	change := record.NewPartitionChange(c.topic, c.id)
	leader, unclean := c.elect()
	if unclean {
		c.isr = []kafka.BrokerID{leader}
		change.RecoveryState = record.Recovering
	} else if c.recovered && c.old.RecoveryState == record.Recovering {
		change.RecoveryState = record.Recovered
	}
	if leader != c.old.Leader || c.losesReplica() {
		change.Leader = leader
	}
	if !slices.Equal(c.isr, c.old.ISR) {
		change.ISR = c.isr
	}
	if !slices.Equal(c.replicas, c.old.Replicas) {
		change.Replicas = c.replicas
	}
	if !slices.Equal(c.adding, c.old.AddingReplicas) {
		change.AddingReplicas = append([]kafka.BrokerID{}, c.adding...)
	}
	if !slices.Equal(c.removing, c.old.RemovingReplicas) {
		change.RemovingReplicas = append([]kafka.BrokerID{}, c.removing...)
	}
	if eligible := c.eligible(unclean); !slices.Equal(eligible, c.old.ELR) {
		change.ELR = eligible
	}
	if leader != kafka.NoBroker && len(c.old.LastKnownELR) > 0 {
		change.LastKnownELR = []kafka.BrokerID{}
	}
	if c.directories != nil && !slices.Equal(c.directories, c.old.Directories) {
		change.Directories = c.directories
	}
	if empty := record.NewPartitionChange(c.topic, c.id); change.Leader == empty.Leader &&
		change.ISR == nil && change.Replicas == nil && change.AddingReplicas == nil &&
		change.RemovingReplicas == nil && change.ELR == nil && change.Directories == nil &&
		change.RecoveryState == empty.RecoveryState {
		return nil
	}
	return change
}

// losesReplica reports whether the change removes a replica, including one that a cancelled
// reassignment had added. A removal bumps the leader epoch, which makes the leader discard the
// replica's fetch position. The removed broker deletes its log, so that position would be wrong if
// the broker were added again.
func (c *partitionChange) losesReplica() bool {
	return slices.ContainsFunc(c.old.Replicas,
		func(id kafka.BrokerID) bool { return !slices.Contains(c.replicas, id) })
}

// complete completes a reassignment once the ISR has all added replicas and at least one target
// replica. If the reassignment lowers the replication factor, all target replicas must be in the
// ISR, or the ISR could become too small for writes (KAFKA-15665). Other reassignments do not wait
// for a target replica that was already a replica before, even if it is offline (KAFKA-19975).
func (c *partitionChange) complete() {
	if len(c.adding)+len(c.removing) == 0 {
		return
	}
	stay := order.Without(c.isr, c.removing...)
	for _, id := range c.adding {
		if !slices.Contains(stay, id) {
			return
		}
	}
	shrinks := len(c.adding) < len(c.removing)
	if len(stay) == 0 || shrinks && len(stay) < len(c.replicas)-len(c.removing) {
		return
	}
	if len(c.removing) > 0 {
		directories := c.directories
		if directories == nil {
			directories = c.old.Directories
		}
		var kept []kafka.BrokerID
		var dirs []record.UUID
		for i, id := range c.replicas {
			if slices.Contains(c.removing, id) {
				continue
			}
			kept = append(kept, id)
			if i < len(directories) {
				dirs = append(dirs, directories[i])
			}
		}
		c.replicas, c.directories = kept, dirs
	}
	c.isr, c.adding, c.removing = stay, nil, nil
}

// elect chooses the leader. unclean is set if that replica may lack committed records.
func (c *partitionChange) elect() (leader kafka.BrokerID, unclean bool) {
	if rule := c.view.Variant.Get().Elect; rule != nil {
		return c.electBy(rule), false
	}
	inSync := c.isr
	if len(inSync) == 0 { // Apache Kafka can leave the ISR empty, with candidates in the ELR
		inSync = c.old.ELR
		if len(inSync) == 0 && len(c.old.LastKnownELR) == 1 &&
			!c.view.hasFeature(c.old.LastKnownELR[0], RecoveryFeature) {
			inSync = c.old.LastKnownELR // this broker lacks unclean recovery, so elect it as Kafka does
		}
	}
	can := func(id kafka.BrokerID) bool { return slices.Contains(inSync, id) && c.mayLead(id) }
	healthy := slices.IndexFunc(c.replicas,
		func(id kafka.BrokerID) bool { return can(id) && !c.isImpaired(id) })
	leader = kafka.NoBroker
	switch first := slices.IndexFunc(c.replicas, can); {
	case c.preferred && can(c.replicas[0]):
		leader = c.replicas[0]
	case can(c.old.Leader):
		leader = c.old.Leader
	case healthy >= 0:
		leader = c.replicas[healthy]
	case first >= 0:
		leader = c.replicas[first]
	case c.electEligible():
		leader = c.isr[0]
	case c.unclean:
		if best := c.bestUnclean(); best != kafka.NoBroker {
			return best, true
		}
	}
	if leader != kafka.NoBroker && len(c.isr) == 0 {
		c.isr = []kafka.BrokerID{leader}
	}
	return leader, false
}

// electBy applies variant.Rules.Elect. Between two leaders there is always an epoch without one,
// in which the logs stop growing and the replicas report them.
func (c *partitionChange) electBy(rule func([]variant.Candidate) kafka.BrokerID) kafka.BrokerID {
	leader := c.old.Leader
	if leader == kafka.NoBroker {
		var all []variant.Candidate
		for _, id := range c.replicas {
			r, reported := c.reportOf(id)
			all = append(all, variant.Candidate{
				ID:        id,
				InSync:    slices.Contains(c.isr, id),
				Live:      c.mayLead(id),
				Reported:  reported && r.End >= 0,
				LastEpoch: r.LastEpoch,
				LogEnd:    r.End,
			})
		}
		leader = rule(all)
		if c.mayLead(leader) && !slices.Contains(c.isr, leader) {
			c.isr = []kafka.BrokerID{leader}
		}
	}
	if !c.mayLead(leader) || !slices.Contains(c.isr, leader) {
		return kafka.NoBroker
	}
	return leader
}
