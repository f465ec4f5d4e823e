package consumer

import (
	"slices"
	"time"

	"odradek/core/assert"
	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/order"
)

// updateTarget recomputes the target assignment if it lags the group epoch and the assignment
// interval has passed (KIP-1263). It stores the member's target in p.
func (s *step) updateTarget(known, updated *member, p *plan) {
	if s.g.assignmentEpoch >= p.epoch || !s.intervalPassed() {
		p.targetEpoch, p.target = s.g.assignmentEpoch, s.g.targetOf(updated)
		return
	}
	assignor, found := assign.Named(s.g.assignorAfter(&s.Settings, known, updated))
	assert.That(found, "the requested assignor exists")
	spec := s.spec(updated)
	p.targetEpoch = p.epoch
	for i, set := range assignor(spec) {
		id := spec.Members[i].ID
		if id == updated.id {
			p.target = set
		}
		if old, has := s.g.targets.Get(id); !has || !old.Equal(set) {
			s.write(targetRecord(s.g.id, id, set))
		}
	}
	s.write(assignmentRecord(s.g.id, p.epoch, s.Moment.Wall))
}

// intervalPassed reports whether the target assignment is old enough to replace. It also returns
// true if the timestamp is unknown, or is in the future because the wall clock was set back. Kafka
// differs for a future timestamp: it blocks assignment until the clock catches up.
func (s *step) intervalPassed() bool {
	interval := s.Settings.AssignmentInterval
	return s.g.assignmentTimestamp == 0 || interval == 0 ||
		s.Moment.Wall < s.g.assignmentTimestamp ||
		s.Moment.Wall >= s.g.assignmentTimestamp+kafka.Timestamp(interval/time.Millisecond)
}

// targetOf returns a member's existing target. A static member inherits the target of the member
// that it replaces.
func (g *Group) targetOf(m *member) assign.Set {
	if m.static() {
		if previous := g.staticMember(*m.InstanceID); previous != nil {
			return g.target(previous.id)
		}
	}
	return g.target(m.id)
}

// assignorAfter returns the enabled assignor that most members request after the step. A tie goes
// to the first by name.
func (g *Group) assignorAfter(settings *Settings, known, updated *member) string {
	best, most := settings.Assignors[0], 0
	consider := func(name string, count int) {
		if known.ServerAssignor != nil && *known.ServerAssignor == name {
			count--
		}
		if updated.ServerAssignor != nil && *updated.ServerAssignor == name {
			count++
		}
		if settings.supports(name) && (count > most || count == most && most > 0 && name < best) {
			best, most = name, count
		}
	}
	for name, count := range g.counts.assignors.Entries() {
		consider(name, count)
	}
	if updated.ServerAssignor != nil && !g.counts.assignors.Has(*updated.ServerAssignor) {
		consider(*updated.ServerAssignor, 0)
	}
	return best
}

// changesAssignor reports whether the step changes the assignor that most members request.
func (s *step) changesAssignor(known, updated *member) bool {
	return !sameText(known.ServerAssignor, updated.ServerAssignor) &&
		s.g.assignorAfter(&s.Settings, known, known) != s.g.assignorAfter(&s.Settings, known, updated)
}

// spec builds the assignor's input from the members as they are after the step.
func (s *step) spec(updated *member) assign.Spec {
	replaced := ""
	if updated.static() {
		if previous := s.g.staticMember(*updated.InstanceID); previous != nil {
			replaced = previous.id
		}
	}
	r := resolver{s: s, cache: map[subscriptionKey][]kafka.TopicID{},
		sizes: map[kafka.TopicID]int{}}
	spec := assign.Spec{Pace: s.Pace}
	add := func(m *member, target assign.Set) {
		spec.Members = append(spec.Members, assign.Member{
			ID: m.id, InstanceID: text(m.InstanceID), Topics: r.topics(m), Target: target})
	}
	placed := false
	for id, m := range s.g.members.Entries() {
		if !placed && updated.id <= id {
			add(updated, s.g.targetOf(updated))
			placed = true
		}
		if id != updated.id && id != replaced {
			add(m, s.g.target(id))
		}
	}
	if !placed {
		add(updated, s.g.targetOf(updated))
	}
	for _, id := range r.seen {
		spec.Topics = append(spec.Topics, assign.Topic{ID: id, Partitions: r.sizes[id]})
	}
	order.Sort(spec.Topics, func(a, b assign.Topic) int { return a.ID.Compare(b.ID) })
	return spec
}

// resolver looks up the topics of each distinct subscription once.
type resolver struct {
	s     *step
	cache map[subscriptionKey][]kafka.TopicID
	// sizes holds partition counts. seen lists the topics in the order found.
	sizes map[kafka.TopicID]int
	seen  []kafka.TopicID
}

// subscriptionKey identifies a subscription by the address of its shared list of names.
type subscriptionKey struct {
	names *string
	regex string
}

// topics returns the existing topics that a member subscribes to, sorted by ID.
func (r *resolver) topics(m *member) []kafka.TopicID {
	key := subscriptionKey{regex: m.regex()}
	if shared, _ := r.s.g.counts.lists.Find(m.SubscribedTopicNames); len(shared) > 0 {
		key.names = &shared[0]
	}
	if topics, found := r.cache[key]; found {
		return topics
	}
	var topics []kafka.TopicID
	for _, name := range r.s.g.subscription(m) {
		r.s.Pace.Work(1)
		if id, found := r.s.Topics.TopicID(name); found {
			topics = append(topics, id)
			if _, known := r.sizes[id]; !known {
				r.seen = append(r.seen, id)
			}
			r.sizes[id] = int(r.s.Topics.PartitionCount(id))
		}
	}
	slices.SortFunc(topics, kafka.TopicID.Compare)
	r.cache[key] = topics
	return topics
}

// subscription returns the sorted names of a member's topics, subscribed by name or by regular
// expression. An unresolved expression matches nothing.
func (g *Group) subscription(m *member) []string {
	resolved := g.resolved(m.regex())
	if resolved == nil {
		return m.SubscribedTopicNames
	}
	return namelist.Sorted(slices.Concat(m.SubscribedTopicNames, resolved.Topics))
}

// targetRecord returns the record for a member's target assignment.
func targetRecord(group, memberID string, set assign.Set) record.Record {
	value := &record.ConsumerGroupTargetAssignmentMemberValue{}
	for _, t := range set {
		value.TopicPartitions = append(value.TopicPartitions,
			record.TopicPartitions{TopicID: t.Topic, Partitions: t.Partitions})
	}
	return &record.ConsumerGroupTargetAssignmentMember{GroupID: group, MemberID: memberID,
		Value: value}
}

// assignmentRecord returns the record for an assignment epoch.
func assignmentRecord(group string, epoch kafka.MemberEpoch, at kafka.Timestamp) record.Record {
	return &record.ConsumerGroupTargetAssignmentMetadata{GroupID: group,
		Value: &record.ConsumerGroupTargetAssignmentMetadataValue{
			AssignmentEpoch: epoch, AssignmentTimestamp: at}}
}
