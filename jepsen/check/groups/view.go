package groups

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// view holds one group's operations and the facts derived from them.
type view struct {
	group   Group
	history *History
	// consumer and classic record which protocols the members use.
	consumer, classic bool
	requests          []*Request // sorted by call
	tenures           []*Tenure
	commits           []*Commit
	descriptions      []*Description // sorted by return
	starts            []*Start
	takes             []*Take // sorted by time
	settlements       []*Settlement
	loads             []*Load
	members           []*memberHistory // sorted by first call
	byMember          map[MemberID]*memberHistory
	registers         []*register // sorted by partition
	open              []string
}

// memberHistory holds the operations of one member ID.
type memberHistory struct {
	member   MemberID
	instance InstanceID
	requests []*Request // sorted by call
	commits  []*Commit  // successful commits, sorted by call
	// first is the earliest event at which the membership was certainly persisted, or check.Never.
	first check.Event
	// last is when the member sent its last request or commit that confirmed the membership.
	last check.Event
}

// views splits a history by group, sorted by group ID.
func views(h *History) []*view {
	byName := map[Group]*view{}
	of := func(group Group) *view {
		v := byName[group]
		if v == nil {
			v = &view{group: group, history: h, byMember: map[MemberID]*memberHistory{}}
			byName[group] = v
		}
		return v
	}
	for i := range h.Requests {
		v := of(h.Requests[i].Group)
		v.requests = append(v.requests, h.asEvidence(&h.Requests[i]))
	}
	for i := range h.Tenures {
		of(h.Tenures[i].Group).tenures = append(of(h.Tenures[i].Group).tenures, &h.Tenures[i])
	}
	for i := range h.Descriptions {
		if d := &h.Descriptions[i]; d.Outcome == check.OK {
			of(d.Group).descriptions = append(of(d.Group).descriptions, d)
		}
	}
	for i := range h.Starts {
		of(h.Starts[i].Group).starts = append(of(h.Starts[i].Group).starts, &h.Starts[i])
	}
	for i := range h.Takes {
		of(h.Takes[i].Group).takes = append(of(h.Takes[i].Group).takes, &h.Takes[i])
	}
	for i := range h.Settlements {
		v := of(h.Settlements[i].Group)
		v.settlements = append(v.settlements, &h.Settlements[i])
	}
	for i := range h.Loads {
		of(h.Loads[i].Group).loads = append(of(h.Loads[i].Group).loads, &h.Loads[i])
	}
	splitRegisters(h, of)
	all := make([]*view, 0, len(byName))
	for _, v := range byName {
		all = append(all, v)
	}
	slices.SortFunc(all, func(a, b *view) int { return cmp.Compare(a.group, b.group) })
	for _, v := range all {
		v.derive()
	}
	return all
}

// asEvidence discounts a successful classic Heartbeat that overlaps a coordinator load, because a
// loading coordinator responds without checking the member. It returns a copy of such a request
// with an unknown outcome, and any other request unchanged.
//
// Limit of G-SingleOwner: A successful classic Heartbeat does not confirm ownership while the
// group's coordinator is loading or has been replaced.
func (h *History) asEvidence(a *Request) *Request {
	if a.Kind != Beats || a.Consumer || a.Outcome != check.OK || !h.duringLoading(a) {
		return a
	}
	unchecked := *a
	unchecked.Outcome, unchecked.Return = check.Unknown, check.Never
	return &unchecked
}

func (h *History) duringLoading(a *Request) bool {
	overlaps := func(l Loading) bool { return a.Call < l.To && l.From < a.Return }
	return slices.ContainsFunc(h.Loading, overlaps) ||
		slices.ContainsFunc(h.Coordinators[a.Group].Loading, overlaps)
}

// derive sorts the operations and builds the member histories.
func (v *view) derive() {
	slices.SortFunc(v.requests, func(a, b *Request) int { return cmp.Compare(a.Call, b.Call) })
	slices.SortFunc(v.tenures, func(a, b *Tenure) int { return cmp.Compare(a.Begin, b.Begin) })
	slices.SortFunc(v.commits, func(a, b *Commit) int { return cmp.Compare(a.Call, b.Call) })
	slices.SortFunc(v.takes, func(a, b *Take) int { return cmp.Compare(a.At, b.At) })
	slices.SortFunc(v.starts, func(a, b *Start) int { return cmp.Compare(a.At, b.At) })
	slices.SortFunc(v.descriptions, func(a, b *Description) int {
		return cmp.Compare(a.Return, b.Return)
	})
	for _, a := range v.requests {
		v.consumer, v.classic = v.consumer || a.Consumer, v.classic || !a.Consumer
		if a.Member == "" {
			continue // the member was never assigned an ID
		}
		l := v.byMember[a.Member]
		if l == nil {
			l = &memberHistory{member: a.Member, instance: a.Instance, first: check.Never}
			v.byMember[a.Member] = l
			v.members = append(v.members, l)
		}
		l.requests = append(l.requests, a)
	}
	for _, c := range v.commits {
		if l := v.byMember[c.Member]; l != nil && c.Outcome == check.OK && c.Epoch > NoEpoch {
			l.commits = append(l.commits, c)
		}
	}
	for _, l := range v.members {
		l.derive()
	}
}

// derive computes the first and last fields.
func (m *memberHistory) derive() {
	for _, a := range m.requests {
		if a.confirmed() && (a.Kind == Syncs || a.Consumer && a.Kind <= Beats) {
			m.first = min(m.first, a.Return)
		}
		if a.confirmed() && a.Kind != Leaves && a.ResponseEpoch > 0 {
			m.last = max(m.last, a.Call)
		}
	}
	for _, c := range m.commits {
		m.last = max(m.last, c.Call)
	}
}

// alwaysSubscribed reports whether the member sent a subscription, and included topic in every one.
func (m *memberHistory) alwaysSubscribed(topic kafka.TopicID) bool {
	subscribed := false
	for _, a := range m.requests {
		if a.Subscribed == nil {
			continue
		}
		if subscribed = slices.Contains(a.Subscribed, topic); !subscribed {
			return false
		}
	}
	return subscribed
}

// memberships returns the intervals in which the member certainly belonged to the group. A
// consumer-protocol member keeps its ID when it rejoins after a removal, so each join starts a new
// interval. The same holds for a classic member of a consumer group (mixedGroup), because the
// coordinator admits it under any ID that it sends. Source: Kafka,
// GroupMetadataManager.classicGroupJoinToConsumerGroup.
func (m *memberHistory) memberships(mixedGroup bool) []span {
	var all []span
	now := span{from: check.Never}
	end := func() {
		if now.to > now.from {
			all = append(all, now)
		}
		now = span{from: check.Never}
	}
	for _, a := range m.requests {
		if (a.Consumer || mixedGroup) && a.Kind == Joins {
			end()
		}
		switch {
		case !a.confirmed() || a.Kind == Leaves:
		case now.from == check.Never && (a.Consumer || a.Kind == Syncs):
			now.from = a.Return
		case now.from < a.Call && a.ResponseEpoch > 0:
			now.to = a.Call
		}
	}
	end()
	return all
}

// confirmedUntil returns the event at which the member sent its last request that confirmed the
// tenure, or 0 if there is none.
func (v *view) confirmedUntil(t *Tenure) check.Event {
	l := v.byMember[t.Member]
	if l == nil {
		return 0
	}
	last := check.Event(0)
	for _, a := range l.requests {
		if a.Call > t.Begin && a.Call < t.End && a.confirmed() && a.confirmsTenure(t) {
			last = max(last, a.Call)
		}
	}
	if !t.Consumer {
		for _, c := range l.commits {
			if c.Call > t.Begin && c.Call < t.End && c.Epoch == t.Epoch {
				last = max(last, c.Call)
			}
		}
	}
	return last
}

// confirmsTenure reports whether a successful response to the request proves that no other member
// owns t's partition. A JoinGroup response proves nothing: the request carries no generation, and a
// delayed duplicate of an older JoinGroup may have started a newer generation.
func (a *Request) confirmsTenure(t *Tenure) bool {
	if t.Consumer {
		return a.Kind == Beats && a.RequestEpoch > 0
	}
	return a.Kind == Beats && a.RequestEpoch == t.Epoch
}

func (v *view) partitionName(p kafka.TopicPartition) string {
	topic, named := v.history.Names[p.Topic]
	if !named {
		topic = p.Topic.String()
	}
	return fmt.Sprintf("%s-%d", topic, p.Partition)
}

func (v *view) partitionNames(all []kafka.TopicPartition) string {
	text := ""
	for i, p := range all {
		if i > 0 {
			text += ", "
		}
		text += v.partitionName(p)
	}
	return text
}
