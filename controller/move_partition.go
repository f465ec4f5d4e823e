package controller

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// A partition moves in steps, so that it always has as many replicas in sync as before:
//
//	1,2,3 -> 4,2,3    replicas 4,2,3,1, adding 4, removing 1
//	                  4 fetches; its leader asks for it to be in sync
//	                  replicas 4,2,3, under a new leader epoch; 1 deletes its log
//
// The last step is any change of the partition that finds it possible: see
// partitionChange.complete. Source: KIP-455.

// move begins to move a partition. It is nil if there is nothing to do.
func (v View) move(topic kafka.TopicID, id kafka.Partition, p *image.Partition,
	replicas []kafka.BrokerID) *record.PartitionChangeRecord {
	c := v.changeOf(topic, id, p)
	c.adding, c.removing = nil, nil
	had := settledReplicas(p)
	had = append(had, lastHolders(p, slices.Concat(replicas, had))...)
	for _, next := range replicas {
		if !slices.Contains(had, next) {
			c.adding = append(c.adding, next)
		}
	}
	for _, old := range had {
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

// settledReplicas are those that a partition had before the reassignment that goes on.
func settledReplicas(p *image.Partition) []kafka.BrokerID {
	return slices.DeleteFunc(slices.Clone(p.Replicas),
		func(id kafka.BrokerID) bool { return slices.Contains(p.AddingReplicas, id) })
}

// lastHolders are the replicas that have all committed records, if none of those that stay has: an
// earlier reassignment has added them, and the others have fallen behind. They are removed only
// when somebody else is in sync.
func lastHolders(p *image.Partition, stay []kafka.BrokerID) []kafka.BrokerID {
	holders := p.ISR
	if len(holders) == 0 { // Apache Kafka leaves it so
		holders = slices.Concat(p.ELR, p.LastKnownELR)
	}
	holds := func(id kafka.BrokerID) bool { return slices.Contains(holders, id) }
	if slices.ContainsFunc(stay, holds) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.Replicas),
		func(id kafka.BrokerID) bool { return !holds(id) })
}

// directoriesOf are the log directories of replicas: where they are, or the broker's default.
func (v View) directoriesOf(p *image.Partition, replicas []kafka.BrokerID) []record.UUID {
	if len(p.Directories) != len(p.Replicas) && !TracksDirectories(v.Image) {
		return nil
	}
	places := make([]record.UUID, len(replicas))
	for i, id := range replicas {
		if slices.Contains(p.Replicas, id) {
			places[i] = p.Directory(id)
		} else {
			places[i] = defaultDirectory(v.Image.Broker(id))
		}
	}
	return places
}

// cancelReassignment has a partition stay where it was.
func (v View) cancelReassignment(topic kafka.TopicID, id kafka.Partition, p *image.Partition) (
	*record.PartitionChangeRecord, *fault) {
	if len(p.AddingReplicas)+len(p.RemovingReplicas) == 0 {
		return nil, &fault{code: kafka.ErrNoReassignmentInProgress}
	}
	return v.move(topic, id, p, settledReplicas(p)), nil
}
