package controller

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// partitionChange works out the record of a change of a partition: who leads it follows from who is
// in sync. Its order is Kafka's:
//
//	a reassignment that can be completed is -> who leads -> the leader epoch -> who is in sync
//	  -> who is eligible
//
// The leader epoch rises with each record that names a leader, also the same one. The last replica
// in sync stays so, without a leader if need be: nobody else has all that was committed, unless
// it is eligible. Source: Kafka, PartitionChangeBuilder.
type partitionChange struct {
	view  View
	topic kafka.TopicID
	id    kafka.Partition
	old   *image.Partition
	// isr is who is to be in sync, replicas who is to have the partition.
	isr, replicas []kafka.BrokerID
	// gone may not lead, although the metadata do not say so yet; NoBroker for nobody.
	gone kafka.BrokerID
	// disqualified has lost records, and is not to be eligible; NoBroker for nobody.
	disqualified kafka.BrokerID
	// preferred has the first replica lead if it can; unclean anybody who is there if nobody in
	// sync can.
	preferred, unclean bool
	// needsHealthy keeps replicas in full or stalled directories from leading.
	needsHealthy bool
	// directories, if not nil, are where the replicas are.
	directories []record.UUID
	// recovered: the leader has made up for what an unclean election may have lost.
	recovered bool
	// adding and removing are those of a reassignment that goes on.
	adding, removing []kafka.BrokerID
}

// changeOf begins a change that changes nothing.
func (v View) changeOf(topic kafka.TopicID, id kafka.Partition,
	old *image.Partition) *partitionChange {
	return &partitionChange{view: v, topic: topic, id: id, old: old, isr: old.ISR,
		replicas: old.Replicas, gone: kafka.NoBroker, adding: old.AddingReplicas,
		removing: old.RemovingReplicas, disqualified: kafka.NoBroker}
}

// without drops a broker from a list.
func without(list []kafka.BrokerID, id kafka.BrokerID) []kafka.BrokerID {
	return slices.DeleteFunc(slices.Clone(list),
		func(other kafka.BrokerID) bool { return other == id })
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

// losesReplica reports whether a broker that had the partition is not to have it any more, be it
// that a reassignment was called off that had added it. The leader epoch rises then: that broker
// deletes its log, and if it is added again, the leader must not go by what it had before.
func (c *partitionChange) losesReplica() bool {
	return slices.ContainsFunc(c.old.Replicas,
		func(id kafka.BrokerID) bool { return !slices.Contains(c.replicas, id) })
}

// complete ends a reassignment once those that are added are in sync, and somebody is who stays.
// One that leaves fewer replicas waits for all of them, or it could leave too few in sync to take
// records (KAFKA-15665). Others do not wait for an old replica that is away (KAFKA-19975).
func (c *partitionChange) complete() {
	if len(c.adding)+len(c.removing) == 0 {
		return
	}
	stay := slices.DeleteFunc(slices.Clone(c.isr),
		func(id kafka.BrokerID) bool { return slices.Contains(c.removing, id) })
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
		var places []record.UUID
		for i, id := range c.replicas {
			if slices.Contains(c.removing, id) {
				continue
			}
			kept = append(kept, id)
			if i < len(directories) {
				places = append(places, directories[i])
			}
		}
		c.replicas, c.directories = kept, places
	}
	c.isr, c.adding, c.removing = stay, nil, nil
}

// elect chooses who leads. unclean is set when that is somebody who may lack committed records.
func (c *partitionChange) elect() (leader kafka.BrokerID, unclean bool) {
	inSync := c.isr
	if len(inSync) == 0 { // Apache Kafka leaves it so, with the eligible ones beside it
		inSync = c.old.ELR
		if len(inSync) == 0 && len(c.old.LastKnownELR) == 1 &&
			!c.view.hasFeature(c.old.LastKnownELR[0], RecoveryFeature) {
			inSync = c.old.LastKnownELR // it cannot take part in unclean recovery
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
