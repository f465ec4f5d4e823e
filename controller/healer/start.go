package healer

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

// intentsPerStep limits the work of a step.
const intentsPerStep = 50

// starter is the state of startMoves.
type starter struct {
	*Healer
	records []record.Record
	// started has the moves of this step, and slots is the number that may follow.
	started []*move
	slots   int
	// copying has the brokers with a move between their directories.
	copying map[kafka.BrokerID]bool
	// isCurrent is set if the basis of the plan still holds. Only replacements start otherwise.
	isCurrent bool
}

// progress is the result of an attempt to advance an intent.
type progress int8

const (
	// finished intents are complete or obsolete, and leave the plan.
	finished progress = iota
	// waiting intents stay in the plan.
	waiting
	// needsSlot intents stay too, and no later intent may overtake them.
	needsSlot
)

// startMoves returns the records that start the next moves of the plan.
func (h *Healer) startMoves() []record.Record {
	if !h.mayMove() || !h.plan.hasWork() {
		return nil
	}
	s := &starter{Healer: h, slots: h.freeSlots(h.moves), isCurrent: !h.isPlanOutdated(),
		copying: map[kafka.BrokerID]bool{}}
	for _, m := range h.moves {
		if m.IsLocal() {
			s.copying[m.Target] = true
		}
	}
	if s.advanceAll(&h.plan.replacements) == needsSlot {
		return append(s.records, h.displaceMove()...)
	}
	if s.isCurrent {
		s.advanceAll(&h.plan.others)
	}
	return s.records
}

// advanceAll advances the first intents of a queue, and returns the progress of the last one.
func (s *starter) advanceAll(queue *[]*intent) (last progress) {
	var kept []*intent
	next, attempts := 0, 0
	for ; next < len(*queue) && attempts < intentsPerStep && last != needsSlot; next++ {
		in := (*queue)[next]
		if s.isQueued(in) {
			kept = append(kept, in)
			continue
		}
		attempts++
		last = s.advance(in)
		if last == finished {
			s.plan.wasUsed = true
			s.unevenSince = kafka.Never
		} else {
			kept = append(kept, in)
		}
	}
	*queue = (*queue)[next-len(kept):]
	copy(*queue, kept)
	return last
}

// isQueued reports whether an intent waits for a running move: its own, or one on the broker whose
// directories it needs. A broker copies between them one replica at a time, so a second move would
// appear stalled.
func (s *starter) isQueued(in *intent) bool {
	for i, id := range in.to {
		isLocal := in.dirs[i].IsAssigned() && slices.Contains(in.from, id)
		if isLocal && s.copying[id] && in.reason != placement.ForReplication {
			return true
		}
	}
	return s.moveOf(in.partition) != nil
}

// advance starts an intent's next move if the current state allows it.
func (s *starter) advance(in *intent) progress {
	p := s.Image.Partition(in.partition)
	if p == nil || isReassigning(p) || !slices.Equal(p.Replicas, in.from) || !s.hasLeader(p) {
		return finished
	}
	if in.moves() == 0 {
		s.reorder(in)
		return finished
	}
	m := &move{Move: s.nextMove(in, p), bytes: max(s.sizeOf(in.partition), in.bytes)}
	if in.reason == placement.ForReplication && m.Reason != in.reason {
		if s.isCurrent { // the remaining moves are not urgent
			in.reason = m.Reason
			s.plan.add(in)
		}
		return finished
	}
	switch {
	case !s.permits(in.partition, m.Reason), !s.accepts(m):
		return finished
	case !s.byID[m.Target].isFresh && !s.byID[m.Target].isOverdue:
		return waiting // for its first report
	case !s.hasSizes(m):
		return finished
	case !s.fits(m):
		s.reportNoSpace(m)
		return finished
	case s.slots <= 0:
		return needsSlot
	}
	return s.start(m, in)
}

// permits reports whether the operator's decisions allow a partition to move for a reason.
func (s *state) permits(id kafka.TopicPartition, reason placement.Reason) bool {
	if healingconfig.ExcludesTopic(s.excludedTopics, s.Image.TopicByID(id.Topic).Name) {
		return false
	}
	mark := ledger.Pinned
	if reason == placement.ForReplication {
		mark = ledger.Cancelled
	}
	return !mark.Of(s.Image, id.Topic).Has(id.Partition)
}

// accepts reports whether the target of a move is available and open to the replica.
func (s *state) accepts(m *move) bool {
	b := s.byID[m.Target]
	if b == nil || !b.Active() || (m.Dir.IsAssigned() && !b.receivesIn(m.Dir)) {
		return false
	}
	return m.IsLocal() || s.receives(m.Target)
}

// hasSizes reports whether the reports justify a move. A replacement needs none, but must use the
// target's if it has arrived since the plan.
func (s *starter) hasSizes(m *move) bool {
	source, target := s.byID[m.Source], s.byID[m.Target]
	if m.Reason == placement.ForReplication {
		return m.Dir.IsAssigned() || len(target.report.Dirs) <= 1
	}
	return source != nil && source.Active() && source.isFresh && target.isFresh
}

// fits reports whether the target has space for a move, after all others that are headed there.
func (s *starter) fits(m *move) bool {
	limit := s.lowPercent
	otherLost := s.lostOf(s.Image.Partition(m.Partition), order.Without(m.From, m.Source))
	counted := order.Without(m.From, otherLost...)
	losesRack := s.countRacks(replaced(counted, m.Source, m.Target)) < s.countRacks(counted)
	if m.Reason == placement.ForRacks || (m.Reason == placement.ForReplication && !losesRack) {
		limit = s.highPercent
	}
	report := s.reportOf(m.Target)
	dir := report.dir(m.Dir)
	needed := m.bytes
	for _, other := range slices.Concat(s.moves, s.arrived, s.started) {
		if other.Target == m.Target && dir.MayShareSpace(report.dir(other.Dir)) {
			needed += max(other.bytes-s.copiedOf(other), 0)
		}
	}
	return !dir.Exceeds(limit, needed)
}

// reportNoSpace adds an obstacle for a repair whose target has filled since the plan.
func (s *starter) reportNoSpace(m *move) {
	if m.Reason == placement.ForReplication || m.Reason == placement.ForRacks {
		s.plan.block(blockage{healing.NoSpace, m.Reason}, &placement.Partition{
			Topic: s.Image.TopicByID(m.Partition.Topic).Name, Number: int32(m.Partition.Partition)})
	}
}

// start adds the records of a move. The ledger's comes first, in case only a prefix is committed.
func (s *starter) start(m *move, in *intent) progress {
	records := []record.Record{m.Put()}
	if m.IsLocal() {
		s.copying[m.Target] = true
	} else {
		in.from = replaced(in.from, m.Source, m.Target)
		if len(order.Without(in.to, in.from...)) == 0 {
			in.from = in.to
		}
		change := s.reassign(m.Partition, in.from)
		if change == nil {
			return finished
		}
		assignDir(s.Image, change, m)
		records = append(records, s.recordDebt(m)...)
		records = append(records, change)
	}
	s.records = append(s.records, records...)
	s.started = append(s.started, m)
	s.slots--
	in.dirs[slices.Index(in.to, m.Target)] = record.UUID{}
	if in.moves() == 0 && slices.Equal(in.from, in.to) {
		return finished
	}
	return waiting
}

// assignDir makes the target create its replica in the planned directory.
func assignDir(img *image.Image, change *record.PartitionChangeRecord, m *move) {
	if m.Dir.IsAssigned() && controller.TracksDirectories(img) {
		change.Directories[slices.Index(change.Replicas, m.Target)] = m.Dir
	}
}

// reorder changes a partition's preferred leaders, which takes effect at once.
func (s *starter) reorder(in *intent) {
	if !s.permits(in.partition, placement.ForLeaders) {
		return
	}
	if change := s.reassign(in.partition, in.to); change != nil {
		s.records = append(s.records, change)
		s.recordEnd(s.describeIntent(in), "")
	}
}

// reassign decides a reassignment as for a client. It returns nil if that changes nothing or fails.
func (s *state) reassign(id kafka.TopicPartition,
	replicas []kafka.BrokerID) *record.PartitionChangeRecord {
	partition := kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: int32(id.Partition)}
	for _, broker := range replicas {
		partition.Replicas = append(partition.Replicas, int32(broker))
	}
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: s.Image.TopicByID(id.Topic).Name,
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{partition}}}
	healing.MarkPlanned(q)
	records, _ := controller.AlterPartitionReassignments(s.View, nil, q)
	if len(records) == 0 {
		return nil
	}
	return records[0].(*record.PartitionChangeRecord)
}
