package placement

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
)

// result compares the model with its first state.
func (p *planner) result() Result {
	inOrder := make([]*partition, len(p.partitions))
	for part := range p.largestFirst() {
		inOrder[part.index] = part
	}
	r := Result{Moves: p.moves(), Obstacles: p.obstacles(inOrder)}
	after := p.loads()
	for i, b := range p.brokers[:len(p.cluster.Brokers)] {
		r.Brokers = append(r.Brokers, BrokerChange{b.ID, b.Rack, b.before, after[i]})
	}
	return r
}

// moves lists the large partitions of each reason first. A caller that starts a few moves and plans
// again then has the small ones left to correct the balance.
func (p *planner) moves() []Move {
	reasons := Reasons()
	byReason := make([][]Move, len(reasons))
	for part := range p.largestFirst() {
		if !slices.Equal(part.now, part.before) {
			m := part.asMove()
			at := slices.Index(reasons, m.Reason)
			byReason[at] = append(byReason[at], m)
		}
	}
	return slices.Concat(byReason...)
}

func (part *partition) asMove() Move {
	m := Move{Partition: part.index, Reason: cmp.Or(part.reason, ForLeaders)}
	m.To = make([]kafka.BrokerID, len(part.now))
	m.Dirs = make([]int, len(part.now))
	for i, r := range part.now {
		m.To[i] = r.ID
		m.Dirs[i] = r.dir
		if slices.Contains(part.before, r) {
			m.Dirs[i] = NoDir
		}
	}
	return m
}

func (p *planner) obstacles(partitions []*partition) []Obstacle {
	var replication, racks, disks []Obstacle
	openRacks := p.roomiestOfRacks(high)
	for i, part := range partitions {
		if part.Freedom == Fixed {
			continue
		}
		if cause, found := p.replicationObstacle(part); found {
			replication = append(replication, Obstacle{Goal: ForReplication, Cause: cause, Partition: i})
		}
		if p.Scope >= Repair && part.canGainRack(openRacks) {
			racks = append(racks, Obstacle{Goal: ForRacks, Cause: p.rackObstacle(part), Partition: i})
		}
	}
	for _, b := range p.brokers {
		for i, dir := range b.dirs {
			if p.Scope >= Relieve && dir.finalBytes > dir.limit[high] {
				disks = append(disks, Obstacle{Goal: ForDisk, Cause: p.diskObstacle(replica{b, i}),
					Partition: -1, Broker: b.ID, Dir: i})
			}
		}
	}
	return slices.Concat(replication, racks, disks)
}

func (p *planner) loads() []Load {
	loads := make([]Load, len(p.brokers))
	for i, b := range p.brokers {
		loads[i] = Load{Replicas: b.replicas, Bytes: b.bytes, DiskPercent: b.diskPercent()}
	}
	for part := range p.largestFirst() {
		if len(part.now) > 0 {
			loads[part.now[leaderSeat].index].Leaders++
		}
	}
	return loads
}
