package rebalance

import (
	"cmp"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/core/kafka"
	"odradek/core/placement"
)

// describeBrokers adds every broker that is registered or has a replica to the planner's input.
func (p *planner) describeBrokers() {
	racks := map[int32]string{}
	p.Metadata.Topics.EachPartition(func(detail kadm.PartitionDetail) {
		for _, id := range detail.Replicas {
			racks[id] = ""
		}
	})
	for _, r := range p.reassigning {
		for _, id := range r.Replicas {
			racks[id] = ""
		}
	}
	for _, b := range slices.Concat(p.Registered, p.Metadata.Brokers) {
		racks[b.NodeID] = *cmp.Or(b.Rack, new(""))
	}
	for _, id := range slices.Sorted(maps.Keys(racks)) {
		b := placement.Broker{ID: kafka.BrokerID(id), Rack: racks[id], Role: p.roleOf(id)}
		for _, dir := range p.dirs.DescribedAllLogDirs[id].Sorted() {
			b.Dirs = append(b.Dirs, p.dirOf(dir))
		}
		if b.Role == placement.Open {
			p.open = append(p.open, id)
		}
		p.index[id] = len(p.input.Brokers)
		p.input.Brokers = append(p.input.Brokers, b)
	}
	p.projectReassignments()
}

// roleOf lets a balance empty a stopped broker without the healing delay. Scripts rely on that to
// replace a dead node's replicas, and on the failure if too few brokers are running.
func (p *planner) roleOf(id int32) placement.Role {
	mayReturn := p.isDrain() && slices.Contains(p.Registered.NodeIDs(), id)
	switch {
	case id == int32(p.Drained), p.isDown(id) && !mayReturn, p.isDrain() && p.isRejected(id):
		return placement.Leaving
	case p.isDown(id), slices.Contains(p.cordoned, id), p.IsExcluded(kafka.BrokerID(id)):
		return placement.Closed
	}
	return placement.Open
}

// isRejected reports whether the controller rejects every reassignment that names a broker, even
// for a replica that is already there. One without a healer does so for cordoned brokers. A
// balance then skips that broker's partitions, and a drain also takes the moved partitions off it.
func (p *planner) isRejected(id int32) bool {
	return p.Healing == nil && slices.Contains(p.cordoned, id)
}

func (l *Layout) dirOf(described kadm.DescribedLogDir) placement.Dir {
	dir := placement.Dir{Closed: described.IsCordoned || described.Err != nil}
	if described.TotalBytes > 0 && described.UsableBytes >= 0 {
		space := l.dirs.Space(described)
		dir.DepartingBytes = space.Removing
		dir.TotalBytes = described.TotalBytes - space.Reserved
		dir.UsedBytes = dir.TotalBytes - described.UsableBytes
	}
	return dir
}

// projectReassignments counts the reassignments in flight at both of their ends.
func (p *planner) projectReassignments() {
	for id, r := range p.reassigning {
		sizes := p.Sizes[id]
		for _, broker := range r.Replicas {
			dirs := p.input.Brokers[p.index[broker]].Dirs
			replica := sizes.replicas[broker] // in the first directory, if it is not created yet
			switch {
			case len(dirs) == 0:
			case slices.Contains(r.Adding, broker):
				dirs[replica.dir].UsedBytes += sizes.remaining(broker)
			case slices.Contains(r.Removing, broker):
				dirs[replica.dir].DepartingBytes += replica.bytes
			}
		}
	}
}

// describePartitions adds the assignments after the reassignments in flight to the planner's input.
func (p *planner) describePartitions() {
	for _, topic := range p.Metadata.Topics.Sorted() {
		for _, detail := range topic.Partitions.Sorted() {
			id := idOf(detail.Topic, detail.Partition)
			one := placement.Partition{Topic: id.Topic, Number: id.Partition,
				Bytes: p.Sizes[id].largest, Freedom: p.freedomOf(id)}
			for _, broker := range p.target(id) {
				dir := placement.NoDir
				if replica, reported := p.Sizes[id].replicas[broker]; reported {
					dir = replica.dir
				}
				one.Replicas = append(one.Replicas, kafka.BrokerID(broker))
				one.Dirs = append(one.Dirs, dir)
				if !p.isDrain() && !p.isDown(broker) && slices.Contains(detail.OfflineReplicas, broker) {
					one.Lost = append(one.Lost, kafka.BrokerID(broker))
				}
			}
			p.input.Partitions = append(p.input.Partitions, one)
		}
	}
}

func (p *planner) freedomOf(id admin.PartitionID) placement.Freedom {
	switch {
	case !p.selects(id), p.partition(id).Leader < 0:
		return placement.Fixed
	case p.reassigning[id].HealingMove(p.Healing) != nil:
		return placement.Pinned // another target would take the move from the healer and its throttle
	}
	return placement.Movable
}

// selects reports whether the goal applies to a partition.
func (p *planner) selects(id admin.PartitionID) bool {
	switch {
	case p.isDrain():
		return p.hosts(p.Drained, id)
	case p.Healing != nil:
		return !p.excludesTopic(id.Topic)
	}
	return !slices.ContainsFunc(p.target(id), p.isRejected)
}
