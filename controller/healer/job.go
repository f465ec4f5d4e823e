package healer

import (
	"cmp"
	"slices"
	"time"

	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/placement"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/healing"
)

// negligibleBytesMax is the imbalance that balancing ignores, except on tiny disks.
const negligibleBytesMax = 1 << 20

// Job computes a plan. It shares no mutable state with the Healer.
type Job struct {
	*state
	replicasMax map[kafka.BrokerID]int
	avoid       map[kafka.TopicPartition][]kafka.BrokerID
	// relieving has the directories whose relief the previous plan has not finished.
	relieving map[ledger.Place]bool
	// arriving has the sizes of running and recent moves.
	arriving map[arrival]int64
	// failures has the position of each topic in Healer.failing, from 1.
	failures map[kafka.TopicID]int
	// untrusted has each broker's Healer.timeToTrust.
	untrusted map[kafka.BrokerID]time.Duration

	plan *plan
}

type arrival struct {
	partition kafka.TopicPartition
	broker    kafka.BrokerID
}

func (h *Healer) newJob(img *image.Image, replicasMax func(kafka.BrokerID) int) *Job {
	latest := *h.state
	latest.Image = img // it includes the moves of the last step
	j := &Job{state: &latest, relieving: h.unfinishedRelief(),
		replicasMax: map[kafka.BrokerID]int{},
		avoid:       map[kafka.TopicPartition][]kafka.BrokerID{},
		arriving:    map[arrival]int64{},
		failures:    map[kafka.TopicID]int{},
		untrusted:   map[kafka.BrokerID]time.Duration{},
		plan:        &plan{basis: h.basis(), scope: h.scope()}}
	for b := range img.Brokers() {
		j.replicasMax[b.ID] = replicasMax(b.ID)
		j.untrusted[b.ID] = h.timeToTrust(b.ID)
	}
	for i, topic := range h.failing {
		j.failures[topic] = i + 1
	}
	for _, b := range h.backoffs {
		j.avoid[b.partition] = append(j.avoid[b.partition], b.broker)
	}
	for _, m := range slices.Concat(h.moves, h.arrived) {
		j.arriving[arrival{m.Partition, m.Target}] = m.bytes
	}
	return j
}

// Run does the work, which takes seconds in a large cluster. It may run on a worker thread.
func (j *Job) Run() {
	s := j.survey()
	if s.operatorIsMoving {
		j.plan.scope = placement.Relieve
		j.plan.deferred = true
	}
	result := j.place(s.cluster)
	if j.plan.scope == placement.Balance && s.wouldBeUndone(result) {
		j.plan.scope = placement.Repair
		result = j.place(s.cluster)
	}
	j.plan.brokers = result.Brokers
	j.plan.onlyBytes = len(result.Moves) > 0 && result.Moves[0].Reason == placement.ForBytes
	for _, m := range result.Moves {
		j.plan.add(s.intentOf(m))
	}
	j.sortIntents()
	for _, o := range result.Obstacles {
		s.addObstacle(o)
	}
	if j.plan.scope == placement.Balance && len(result.Moves) == 0 {
		j.plan.unfilled = j.findUnfilled(result.Brokers)
	}
}

func (j *Job) place(c placement.Cluster) placement.Result {
	return placement.Plan(c, placement.Options{Scope: j.plan.scope,
		HighPercent: j.highPercent, LowPercent: j.lowPercent,
		LocalMoves:      controller.TracksDirectories(j.Image),
		NegligibleBytes: j.negligibleBytes()})
}

// wouldBeUndone reports whether a repair keeps partitions off a broker only for a while. Balancing
// would fill that broker with others, and be revised afterwards.
func (s *survey) wouldBeUndone(result placement.Result) bool {
	leavesFailedDir := func(m placement.Move) bool {
		left := order.Without(s.cluster.Partitions[m.Partition].Lost, m.To...)
		return slices.ContainsFunc(left, s.receives)
	}
	return slices.ContainsFunc(result.Obstacles, s.awaitsRetry) ||
		slices.ContainsFunc(result.Moves, leavesFailedDir)
}

// awaitsRetry reports whether an obstacle may end with the backoff of a failed move.
func (s *survey) awaitsRetry(o placement.Obstacle) bool {
	return o.Goal != placement.ForDisk && len(s.cluster.Partitions[o.Partition].Avoid) > 0
}

// sortIntents puts the smallest ISRs first, and likewise the relief of disks, which could fill
// during a long repair of racks. Topics whose moves fail go last, or they would keep taking all
// slots.
func (j *Job) sortIntents() {
	byFailure := func(a, b *intent) int {
		return cmp.Compare(j.failures[a.partition.Topic], j.failures[b.partition.Topic])
	}
	rank := func(in *intent) int {
		if in.reason == placement.ForDisk {
			return 0
		}
		return 1
	}
	order.SortStable(j.plan.replacements,
		func(a, b *intent) int { return cmp.Or(byFailure(a, b), a.inSync-b.inSync) })
	order.SortStable(j.plan.others,
		func(a, b *intent) int { return cmp.Or(byFailure(a, b), rank(a)-rank(b)) })
}

func (s *state) negligibleBytes() int64 {
	bytes := int64(negligibleBytesMax)
	for _, b := range s.brokers {
		for _, d := range b.report.Dirs {
			if d.TotalBytes > 0 {
				bytes = min(bytes, d.TotalBytes/1000)
			}
		}
	}
	return bytes
}

func (s *survey) intentOf(m placement.Move) *intent {
	entry, id := &s.cluster.Partitions[m.Partition], s.ids[m.Partition]
	in := &intent{partition: id, from: entry.Replicas, to: m.To, reason: m.Reason, bytes: entry.Bytes,
		dirs: make([]record.UUID, len(m.To)), inSync: len(s.Image.Partition(id).ISR)}
	for i, at := range m.Dirs {
		if at != placement.NoDir {
			in.dirs[i] = s.reportOf(m.To[i]).Dirs[at].ID
		}
	}
	return in
}

func (s *survey) addObstacle(o placement.Obstacle) {
	if o.Goal == placement.ForDisk {
		s.plan.fullDirs = append(s.plan.fullDirs, s.diskObstacle(o))
		return
	}
	entry := &s.cluster.Partitions[o.Partition]
	kind := healing.NoBroker
	switch {
	case o.Cause == placement.NoSpace:
		kind = healing.NoSpace
	case len(entry.Avoid) > 0:
		kind = healing.StalledMove
	case o.Cause == placement.IsPinned:
		kind = healing.Pinned
	case s.hasFullCandidate(entry.Replicas):
		kind = healing.NoSpace
	}
	s.plan.block(blockage{kind, o.Goal}, entry)
}

// hasFullCandidate reports whether a broker without a replica is closed because its disks are full.
func (s *state) hasFullCandidate(replicas []kafka.BrokerID) bool {
	return slices.ContainsFunc(s.brokers, func(b *broker) bool {
		isFull := b.impaired.Of(dirstate.AllDirs)&dirstate.Full != 0
		isBarred := slices.Contains(replicas, b.ID) || s.excludes(b.ID)
		return isFull && b.Active() && !isBarred
	})
}

// findUnfilled returns the brokers that have no replica and no space for one, although others have
// replicas to spare. A new node would otherwise stay empty without an explanation.
func (s *state) findUnfilled(loads []placement.BrokerChange) (ids []kafka.BrokerID) {
	hasSpare := func(b placement.BrokerChange) bool { return b.After.Replicas > 1 }
	for _, load := range loads {
		if load.After.Replicas > 0 || !s.receives(load.ID) || !slices.ContainsFunc(loads, hasSpare) {
			continue
		}
		if b := s.byID[load.ID]; b.isFresh && !b.hasSpace(s.lowPercent) {
			ids = append(ids, b.ID)
		}
	}
	return ids
}
