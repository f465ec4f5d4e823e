package controller

import (
	"slices"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
)

// A reassignment proceeds in steps, so that the ISR does not shrink meanwhile:
//	1,2,3 -> 4,2,3    replicas 4,2,3,1, adding 4, removing 1
//	                  4 fetches, and the leader adds it to the ISR
//	                  replicas 4,2,3, in a new leader epoch; 1 deletes its log
//
// The last step is part of whichever partition change first makes it possible, usually the ISR
// expansion; see partitionChange.complete. Source: KIP-455.

// move returns the record that starts a reassignment, or nil if nothing changes.
func (v View) move(topic kafka.TopicID, id kafka.Partition, p *image.Partition,
	replicas []kafka.BrokerID) *record.PartitionChangeRecord {
	c := v.changeOf(topic, id, p)
	c.adding, c.removing = nil, nil
	original := originalReplicas(p)
	original = append(original, v.lastCompleteReplicas(p, slices.Concat(replicas, original))...)
	for _, next := range replicas {
		if !slices.Contains(original, next) {
			c.adding = append(c.adding, next)
		}
	}
	for _, old := range original {
		if !slices.Contains(replicas, old) {
			c.removing = append(c.removing, old)
		}
	}
	c.replicas = slices.Concat(replicas, c.removing)
	c.isr = slices.DeleteFunc(slices.Clone(p.ISR),
		func(id kafka.BrokerID) bool { return !slices.Contains(c.replicas, id) })
	c.directories = v.directoriesOf(p, c.replicas)
	return c.record()
}

// originalReplicas returns a partition's replicas from before the current reassignment.
func originalReplicas(p *image.Partition) []kafka.BrokerID {
	return order.Without(p.Replicas, p.AddingReplicas...)
}

// targetReplicas returns a partition's replicas after the current reassignment.
func targetReplicas(p *image.Partition) []kafka.BrokerID {
	return order.Without(p.Replicas, p.RemovingReplicas...)
}

// lastCompleteReplicas returns the replicas that a reassignment must keep, in addition to those in
// stay, to avoid losing committed records. It returns nil if a replica in stay has all committed
// records. Otherwise it returns the replicas that do: an earlier reassignment added them, and the
// other replicas then fell behind. They must not be removed until another replica has joined the
// ISR. Unclean recovery needs all of its last candidates.
func (v View) lastCompleteReplicas(p *image.Partition, stay []kafka.BrokerID) []kafka.BrokerID {
	if v.hasSeveralCandidates(p) {
		return slices.DeleteFunc(slices.Clone(p.Replicas), func(id kafka.BrokerID) bool {
			return slices.Contains(stay, id) || !slices.Contains(v.lastCandidates(p), id)
		})
	}
	holders := p.ISR
	if len(holders) == 0 { // Apache Kafka can leave the ISR empty
		holders = slices.Concat(p.ELR, p.LastKnownELR)
	}
	holds := func(id kafka.BrokerID) bool { return slices.Contains(holders, id) }
	if slices.ContainsFunc(stay, holds) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.Replicas),
		func(id kafka.BrokerID) bool { return !holds(id) })
}

// directoriesOf returns each replica's current log directory, or its broker's default if it is new.
func (v View) directoriesOf(p *image.Partition, replicas []kafka.BrokerID) []record.UUID {
	if len(p.Directories) != len(p.Replicas) && !TracksDirectories(v.Image) {
		return nil
	}
	dirs := make([]record.UUID, len(replicas))
	for i, id := range replicas {
		if slices.Contains(p.Replicas, id) {
			dirs[i] = p.Directory(id)
		} else {
			dirs[i] = defaultDirectory(v.Image.Broker(id))
		}
	}
	return dirs
}

// cancelReassignment reverts a partition to its original replicas.
func (v View) cancelReassignment(topic kafka.TopicID, id kafka.Partition, p *image.Partition) (
	*record.PartitionChangeRecord, *fault) {
	if len(p.AddingReplicas)+len(p.RemovingReplicas) == 0 {
		return nil, &fault{code: kafka.ErrNoReassignmentInProgress}
	}
	original := originalReplicas(p)
	m, owned := ledger.MoveOf(v.Image, kafka.TopicPartition{Topic: topic, Partition: id})
	if owned && !m.IsLocal() && m.IsRunning(v.Image) {
		original = m.From // only the ledger has their order
	}
	return v.move(topic, id, p, original), nil
}
