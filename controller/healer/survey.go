package healer

import (
	"slices"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

// survey converts a state into the planner's input: the cluster after all moves in flight. Reports
// lag behind the metadata, so it corrects them. Bytes that an assigned replica lacks count as used,
// and those of a replica that is assigned elsewhere count as departing. Sizes are those on local
// disks, also for tiered topics.
//
// The growth of a target's journals is left to the space above the watermark. Their files are
// recycled, so they do not grow with the size of a move.
type survey struct {
	*Job
	cluster placement.Cluster
	// ids has an entry for each of cluster.Partitions.
	ids []kafka.TopicPartition
	// dirs has the Dirs of each of cluster.Brokers.
	dirs  map[kafka.BrokerID][]placement.Dir
	owned map[kafka.TopicPartition]ledger.Move
	seen  map[ledger.Place]bool
	// operatorIsMoving is set if another's reassignment is in flight and can complete.
	operatorIsMoving bool
}

func (j *Job) survey() *survey {
	s := &survey{Job: j, dirs: map[kafka.BrokerID][]placement.Dir{},
		owned: map[kafka.TopicPartition]ledger.Move{}, seen: map[ledger.Place]bool{}}
	s.cluster.Partitions = make([]placement.Partition, 0, j.Image.PartitionCount())
	for _, m := range ledger.Moves(j.Image) {
		if m.IsRunning(j.Image) {
			s.owned[m.Partition] = m
		}
	}
	for _, b := range j.brokers {
		s.addBroker(b.ID)
	}
	debts := j.readDebts()
	for topic := range j.Image.Topics() {
		marks := marksOf(j.Image, topic.ID)
		excluded := healingconfig.ExcludesTopic(j.excludedTopics, topic.Name)
		replicasMin := j.replicasMin(topic)
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			s.notePlaces(p)
			entry := s.describe(topic.Name, id, p)
			s.restrict(&entry, id, marks, excluded)
			if !marks.pinned.Has(id.Partition) {
				entry.ReplicasMin = replicasMin
			}
			s.addClaims(&entry, debts[id])
			s.cluster.Partitions = append(s.cluster.Partitions, entry)
			s.ids = append(s.ids, id)
		}
	}
	return s
}

func (s *survey) addBroker(id kafka.BrokerID) {
	entry := placement.Broker{ID: id, Rack: s.rackOf(id), Role: s.roleOf(id),
		ReplicasMax: s.replicasMax[id]}
	if b := s.byID[id]; b != nil && b.Active() {
		entry.Dirs = s.describeDirs(b)
	}
	s.dirs[id] = entry.Dirs
	s.cluster.Brokers = append(s.cluster.Brokers, entry)
}

func (s *state) roleOf(id kafka.BrokerID) placement.Role {
	switch {
	case s.lost[ledger.Place{Broker: id}]:
		return placement.Leaving
	case s.receives(id):
		return placement.Open
	}
	return placement.Closed
}

func (s *survey) describeDirs(b *broker) (dirs []placement.Dir) {
	for _, d := range b.report.Dirs {
		dirs = append(dirs, placement.Dir{TotalBytes: d.TotalBytes, UsedBytes: d.UsedBytes,
			DepartingBytes: d.RemovingBytes,
			Closed:         !b.receivesIn(d.ID),
			Relieving:      s.relieving[ledger.Place{Broker: b.ID, Dir: d.ID}]})
	}
	for _, r := range b.report.Replicas {
		p := s.Image.Partition(r.Partition)
		stays := p != nil && slices.Contains(s.holdersOf(p), b.ID)
		if stays {
			at := b.report.indexOf(s.finalDir(r.Partition, p, b.ID))
			stays = at == placement.NoDir || at == int(r.Dir)
		}
		if !stays {
			dirs[r.Dir].DepartingBytes += r.Bytes
		}
	}
	return dirs
}

// holdersOf returns the brokers that will keep a partition's bytes. A reassignment without a leader
// or with a lost or full target may never complete, and so relieves no disk.
func (s *survey) holdersOf(p *image.Partition) []kafka.BrokerID {
	if !isReassigning(p) {
		return p.Replicas
	}
	if !s.hasLeader(p) || len(s.lostOf(p, awaitedBy(p))) > 0 || s.awaitsSpace(p) {
		return p.Replicas
	}
	return targetOf(p)
}

// awaitedBy returns the replicas that must join the ISR to complete a reassignment. One that lowers
// the replication factor also needs the remaining replicas.
func awaitedBy(p *image.Partition) []kafka.BrokerID {
	needed := p.AddingReplicas
	if len(p.RemovingReplicas) > len(p.AddingReplicas) {
		needed = targetOf(p)
	}
	return order.Without(needed, p.ISR...)
}

// awaitsSpace reports whether a full disk keeps a replica out of the ISR that a reassignment needs.
func (s *state) awaitsSpace(p *image.Partition) bool {
	return slices.ContainsFunc(awaitedBy(p), func(id kafka.BrokerID) bool {
		b := s.byID[id]
		return b != nil && b.isFull(p.Directory(id))
	})
}

// finalDir returns the directory of a replica after any move in flight.
func (s *survey) finalDir(id kafka.TopicPartition, p *image.Partition,
	broker kafka.BrokerID) record.UUID {
	if m, ok := s.owned[id]; ok && m.IsLocal() && m.Target == broker {
		return m.Dir
	}
	return p.Directory(broker)
}

// notePlaces finds the unavailable directories and unregistered brokers of a partition.
func (s *survey) notePlaces(p *image.Partition) {
	for _, id := range p.Replicas {
		broker, place := placesOf(p, id)
		if s.byID[id] == nil {
			place = broker
		}
		if !s.isUnavailable(place) || s.seen[place] {
			continue
		}
		s.seen[place] = true
		s.plan.unavailable = append(s.plan.unavailable, place)
		if s.byID[id] == nil {
			s.addBroker(id)
		}
	}
}

// describe returns a partition's entry, and reserves the space that its replicas lack.
func (s *survey) describe(topic string, id kafka.TopicPartition,
	p *image.Partition) placement.Partition {
	entry := placement.Partition{Topic: topic, Number: int32(id.Partition), Replicas: targetOf(p),
		Bytes: s.sizeOf(id), Avoid: s.avoid[id]}
	// The report of a sole replica that has just moved may predate the move.
	entry.Bytes = max(entry.Bytes, s.arriving[arrival{id, p.Leader}])
	entry.Lost = s.lostOf(p, entry.Replicas)
	entry.Dirs = make([]int, len(entry.Replicas))
	for i, broker := range entry.Replicas {
		entry.Dirs[i] = placement.NoDir
		dirs := s.dirs[broker]
		if len(dirs) == 0 {
			continue
		}
		report := s.reportOf(broker)
		at := report.indexOf(s.finalDir(id, p, broker))
		entry.Dirs[i] = at
		if at != placement.NoDir && s.isCatchingUp(id, p, broker) {
			dirs[at].UsedBytes += max(entry.Bytes-report.bytesIn(id, at), 0)
		}
	}
	return entry
}

// isCatchingUp reports whether a replica may be smaller in its report than it will be. Other
// replicas differ in size only because each deletes and compacts on its own schedule.
func (s *survey) isCatchingUp(id kafka.TopicPartition, p *image.Partition,
	broker kafka.BrokerID) bool {
	return !slices.Contains(p.ISR, broker) || s.arriving[arrival{id, broker}] > 0
}

// restrict sets the freedom of a partition, and reports what prevents a replacement.
func (s *survey) restrict(entry *placement.Partition, id kafka.TopicPartition, marks *topicMarks,
	excluded bool) {
	p := s.Image.Partition(id)
	_, owned := s.owned[id]
	isForeign := isReassigning(p) && !owned
	if isForeign && s.hasLeader(p) && !s.hasAbsent(p, entry.Replicas) && !s.awaitsSpace(p) {
		s.operatorIsMoving = true
	}
	if marks.pinned.Has(id.Partition) {
		entry.Freedom = placement.Pinned
	}
	if marks.cancelled.Has(id.Partition) {
		s.plan.cancelled = append(s.plan.cancelled, id)
	}
	if len(order.Without(entry.Avoid, entry.Replicas...)) < len(entry.Avoid) {
		entry.Freedom = placement.Pinned // a move between directories has failed
	}
	var kind healing.ObstacleKind
	needsRepair := len(entry.Lost) > 0
	switch {
	case !s.hasLeader(p):
		kind = healing.NoLeader
		needsRepair = len(s.lostOf(p, p.Replicas)) > 0
	case isForeign:
		kind = healing.OperatorMove
	case excluded:
		kind = healing.Excluded
	case marks.cancelled.Has(id.Partition):
		kind = healing.Pinned
	default:
		return
	}
	entry.Freedom = placement.Fixed
	if needsRepair {
		s.plan.block(blockage{kind, placement.ForReplication}, entry)
	}
}

func isReassigning(p *image.Partition) bool {
	return len(p.AddingReplicas)+len(p.RemovingReplicas) > 0
}

// targetOf returns a partition's replicas after its reassignment. The caller must not modify them.
func targetOf(p *image.Partition) []kafka.BrokerID {
	if len(p.RemovingReplicas) == 0 {
		return p.Replicas
	}
	return order.Without(p.Replicas, p.RemovingReplicas...)
}
