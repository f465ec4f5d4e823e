package groups

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check/groups"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/internal/member"
)

// Every group must stabilize and consume all records at two points in a run: after the faults, and
// again, with fewer members, after the final restart. In between, its members leave or crash.

// watcher inspects the groups after the faults have ended.
type watcher struct {
	*harness.Actor
	shared *Consumers
	polls  uint32
}

// settlePoll is the interval between stability checks.
const settlePoll = 20 * time.Millisecond

// do runs a job on the watcher.
func (w *Consumers) do(what string, job func(t *task.Task)) {
	w.watch.Inspect(what, harness.StepTimeout, job)
}

func (w *watcher) next() chance.Stream {
	w.polls++
	return chance.New(uint64(w.polls), "look")
}

// observer returns a client that queries a group without joining it.
func (w *watcher) observer(g *consumerGroup) *member.Member {
	return member.New(member.Options{Process: w.Process, Protocol: g.shape.Protocol,
		Group: g.shape.ID, All: w.shared.groupTopics(g), Record: w.shared.groupRecord,
		Client: w.Client, Complain: w.Fail, Trace: w.World.Trace})
}

// deleteUnused deletes some offsets and groups after the members have stopped. The coordinator may
// reject the requests, because the sessions of crashed members may not have expired.
func (w *watcher) deleteUnused(t *task.Task) {
	for _, g := range w.shared.groups {
		op := w.next()
		observer := w.observer(g)
		partitions := w.listPartitions(t, &op, observer)
		switch kind := op.Below(6); {
		case len(partitions) == 0:
		case kind < 2:
			observer.DeleteOffset(t, &op, partitions[op.Below(uint64(len(partitions)))])
		case kind < 3:
			observer.DeleteGroup(t, &op, partitions)
		}
		observer.Drop()
	}
}

// load retries OffsetFetch until it succeeds.
func (w *watcher) load(t *task.Task, g *consumerGroup, began time.Duration) {
	record := w.shared.groupRecord
	l := groups.Load{Group: g.shape.ID, Began: began, Served: -1,
		Bound: g.shape.SettleBound()}
	observer := w.observer(g)
	defer observer.Drop()
	for l.Served < 0 && record.Now() <= began+l.Bound {
		op := w.next()
		counts := w.listPartitions(t, &op, observer)
		values, code := observer.Committed(t, &op, counts)
		if len(counts) > 0 && values != nil {
			l.Served = record.Now()
			break
		}
		l.Code = code
		t.Sleep(settlePoll)
	}
	record.Loads = append(record.Loads, l)
}

// listPartitions returns the partitions of a group's topics, or none if the request fails.
func (w *watcher) listPartitions(t *task.Task, op *chance.Stream,
	observer *member.Member) []kafka.TopicPartition {
	var all []kafka.TopicPartition
	for _, topic := range observer.CountPartitions(t, op) {
		known := w.Run.Ledger.Named(topic.Topic)
		for partition := range topic.Count {
			all = append(all, known.Partition(partition))
		}
	}
	return all
}

// settling tracks a group until it is stable and has consumed everything.
type settling struct {
	groups.Settlement
	group    *consumerGroup
	observer *member.Member
}

// settle polls all groups in turn.
func (w *watcher) settle(t *task.Task) {
	record := w.shared.groupRecord
	// A request to the store that hangs outlasts the fault phase.
	healed := record.Now() + max(0, w.Run.StoreSlowUntil().Since(w.Run.World.Now()))
	var all []*settling
	for _, g := range w.shared.groups {
		all = append(all, &settling{group: g, observer: w.observer(g), Settlement: groups.Settlement{
			Group: g.shape.ID, Healed: healed, Settled: -1, Finished: -1,
			Bound: g.shape.SettleBound()}})
	}
	for left := all; len(left) > 0; t.Sleep(settlePoll) {
		left = slices.DeleteFunc(slices.Clone(left), func(s *settling) bool {
			w.inspect(t, s)
			return s.Finished >= 0 || record.Now() > healed+s.Bound
		})
	}
	for _, s := range all {
		s.observer.Drop()
		record.Settlements = append(record.Settlements, s.Settlement)
	}
}

// inspect polls a group once and records when it has become stable and consumed everything.
func (w *watcher) inspect(t *task.Task, s *settling) {
	op := w.next()
	partitions := w.listPartitions(t, &op, s.observer)
	if s.Settled < 0 {
		s.Story = w.instability(s.observer.Describe(t, &op), s.group, partitions)
		if s.Story == "" && len(partitions) > 0 {
			s.Settled = w.shared.groupRecord.Now()
			s.Bound += time.Duration(recordsLeft(w.Run, partitions)) * timePerRecord
		}
	}
	if s.Settled >= 0 {
		s.Story = w.unread(t, &op, s.observer, partitions)
		if s.Story == "" {
			s.Finished = w.shared.groupRecord.Now()
		}
	}
}

// timePerRecord bounds a member's time per record, given small fetches with commits in between. A
// group that has lost its offsets rereads everything.
const timePerRecord = 10 * time.Millisecond

// recordsLeft returns the number of committed records that the partitions still hold.
func recordsLeft(r *harness.Run, partitions []kafka.TopicPartition) (count int64) {
	for id, leader := range r.Replicas(true) {
		if slices.Contains(partitions, id) {
			count += int64(leader.HighWatermark() - leader.Log.LogStartOffset())
		}
	}
	return count
}

// instability returns the reason why a group is not stable, or "".
func (w *watcher) instability(d *groups.Description, g *consumerGroup,
	partitions []kafka.TopicPartition) string {
	if d == nil {
		return "no coordinator describes the group"
	}
	if d.State != "Stable" {
		return fmt.Sprintf("it is %s: %+v", d.State, d.Members)
	}
	owners := map[kafka.TopicPartition]groups.MemberID{}
	for i := range d.Members {
		for _, p := range d.Members[i].Assigned {
			owners[p] = d.Members[i].Member
		}
	}
	alive := 0
	for _, c := range g.clients {
		if w.shared.phase == phaseReturn && !c.rejoins {
			continue
		}
		alive++
		if c.member == nil || !c.member.AtRest() {
			return c.Name + " is not stable"
		}
		if !slices.ContainsFunc(d.Members, func(m groups.Described) bool {
			return m.Member == c.member.ID()
		}) {
			return fmt.Sprintf("%s (member ID %s) is not among %+v", c.Name, c.member.ID(), d.Members)
		}
		for _, claim := range c.member.Claims() {
			p := kafka.TopicPartition{Topic: claim.Topic.ID, Partition: claim.Partition}
			if owners[p] != c.member.ID() {
				return fmt.Sprintf("%s claims partition %d of %s, which the coordinator assigns to %q",
					c.Name, claim.Partition, claim.Topic.Name, owners[p])
			}
			delete(owners, p)
			partitions = slices.DeleteFunc(slices.Clone(partitions),
				func(other kafka.TopicPartition) bool { return other == p })
		}
	}
	switch {
	case alive != len(d.Members):
		return fmt.Sprintf("%d members are alive, but the group has %+v", alive, d.Members)
	case len(owners) > 0 || len(partitions) > 0:
		return fmt.Sprintf("no member claims %v and %v", owners, partitions)
	}
	return ""
}

// unread describes a partition that the group has not fully consumed and committed, or returns "".
func (w *watcher) unread(t *task.Task, op *chance.Stream, observer *member.Member,
	partitions []kafka.TopicPartition) string {
	values, code := observer.Committed(t, op, partitions)
	if values == nil || len(partitions) == 0 {
		return fmt.Sprintf("cannot fetch committed offsets: %v", code)
	}
	for i, p := range partitions {
		topic := w.Run.Ledger.ByID[p.Topic]
		end := clients.ListOffset(w.Actor, t,
			&clients.Cursor{Topic: topic, Partition: int32(p.Partition)}, kafka.LatestTimestamp, 1)
		if end == nil || max(0, values[i].Offset) != kafka.Offset(end.Offset) {
			return fmt.Sprintf("%s-%d: %d is committed, and the end is %+v", topic.Name, p.Partition,
				values[i].Offset, end)
		}
	}
	return ""
}
