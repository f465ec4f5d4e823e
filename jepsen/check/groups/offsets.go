package groups

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/jepsen/check"
)

// offsetInvariants cover committed offsets and the positions at which members resume.
func offsetInvariants() []Invariant {
	return []Invariant{
		{"G-OffsetStable", "OffsetFetch returns the latest committed offset, never a stale or " +
			"uncommitted one, across restarts, coordinator loads and compaction.",
			checkOffsetStable},
		{"G-FencedCommitNoEffect", "A rejected commit has no effect, and a commit from a stale " +
			"generation or a removed member is rejected.", checkFencedCommit},
		{"G-CommitBeforeRevoke", "A member starts consuming a partition at an offset before which " +
			"every record was consumed by the group or deleted.", checkCommitBeforeRevoke},
	}
}

func checkOffsetStable(v *view) []finding {
	var all []finding
	for _, r := range v.registers {
		for _, read := range r.reads {
			c := r.byValue[read.Value]
			switch {
			case read.Value == None():
			case c == nil:
				all = append(all, found([]int{read.ID}, "%s: fetch %d returned %d %q, which was never "+
					"committed", v.partitionName(r.partition), read.ID, read.Value.Offset,
					read.Value.Metadata))
			case c.Call > read.Return:
				all = append(all, found([]int{c.ID, read.ID}, "%s: fetch %d returned the value of commit %d "+
					"before that was sent", v.partitionName(r.partition), read.ID, c.ID))
			}
		}
		a, b := conflict(r.zones(v.mayBeEmpty(r)))
		if a != nil && !a.initial() && !b.initial() {
			all = append(all, v.conflicting(r, a, b))
		}
	}
	return all
}

// checkOffsetExpiry finds fetches that returned no offset although the committed offset cannot have
// expired or been deleted.
func (v *view) checkOffsetExpiry() []finding {
	var all []finding
	for _, r := range v.registers {
		a, b := conflict(r.zones(v.mayBeEmpty(r)))
		if a != nil && (a.initial() || b.initial()) {
			all = append(all, v.conflicting(r, a, b))
		}
	}
	return all
}

// conflicting describes two zones (see register.go) that would require the committed offset to have
// two values at once.
func (v *view) conflicting(r *register, a, b *zone) finding {
	return found([]int{a.first.ID, a.last.ID, b.first.ID, b.last.ID},
		"%s: the committed offset was %d %q from event %d (operation %d) to event %d (operation %d), "+
			"but also %d %q at some point between event %d (operation %d) and event %d (operation %d)",
		v.partitionName(r.partition), a.value().Offset, a.value().Metadata, a.f(), a.first.ID, a.s(),
		a.last.ID, b.value().Offset, b.value().Metadata, min(b.f(), b.s()), b.last.ID,
		max(b.f(), b.s()), b.first.ID)
}

// span is an interval between two events.
type span struct{ from, to check.Event }

// subscribedSpans returns the merged intervals in which some member certainly subscribed to a
// topic. There are two kinds: a member's whole membership, if every subscription that it sent
// included the topic; and the time in which a member owned one of the topic's partitions and had
// not unsubscribed.
func (v *view) subscribedSpans(topic kafka.TopicID) []span {
	var certain []span
	for _, l := range v.members {
		if l.alwaysSubscribed(topic) {
			certain = append(certain, l.memberships(v.consumer)...)
		}
	}
	for _, t := range v.tenures {
		if t.Partition.Topic != topic {
			continue
		}
		if until := min(v.confirmedUntil(t), v.unsubscribed(t)); until > t.Begin {
			certain = append(certain, span{t.Begin, until})
		}
	}
	order.Sort(certain, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	var all []span
	for _, s := range certain {
		if last := len(all) - 1; last >= 0 && s.from <= all[last].to {
			all[last].to = max(all[last].to, s.to)
		} else {
			all = append(all, s)
		}
	}
	return all
}

// unsubscribed returns the event from which a tenure's member may have unsubscribed from the topic,
// or check.Never. In a consumer group, a subscription changes as soon as the request is processed,
// but the member keeps its partitions until it has revoked them.
func (v *view) unsubscribed(t *Tenure) check.Event {
	from, l := check.Never, v.byMember[t.Member]
	if l == nil || !v.consumer {
		return from
	}
	for _, a := range l.requests {
		switch {
		case a.Subscribed == nil:
		case !slices.Contains(a.Subscribed, t.Partition.Topic):
			from = min(from, a.Call)
		case a.confirmed() && a.Return <= t.Begin:
			from = check.Never
		}
	}
	return from
}

// mayBeEmpty returns a predicate for fetches that found no offset. It reports whether the offset
// may have expired or been deleted since the last successful commit.
func (v *view) mayBeEmpty(r *register) func(*Read) bool {
	var subscribed []span
	if v.history.Rules.Expires {
		subscribed = v.subscribedSpans(r.partition.Topic)
	}
	return func(read *Read) bool {
		since := span{0, read.Return}
		for _, c := range r.commits {
			if c.Outcome == check.OK && c.Return < read.Call {
				since.from = max(since.from, c.Call)
			}
		}
		for _, d := range r.deletes {
			if d.Call < since.to && d.Return > since.from {
				return true
			}
		}
		isInUse := slices.ContainsFunc(subscribed, func(s span) bool {
			return s.from < since.from && s.to > since.to
		})
		if !v.history.Rules.Expires || isInUse {
			return false
		}
		return v.history.MayExpire == nil || v.history.MayExpire(since.from, since.to)
	}
}

func checkFencedCommit(v *view) []finding {
	var all []finding
	seen := map[*Commit]*Read{}
	for _, r := range v.registers {
		for _, read := range r.reads {
			c := r.byValue[read.Value]
			if c == nil {
				continue
			}
			if c.Outcome == check.Failed {
				all = append(all, found([]int{c.ID, read.ID}, "%s: commit %d was rejected with %v, but fetch "+
					"%d returned its offset %d", v.partitionName(r.partition), c.ID, c.Code,
					read.ID, c.Value.Offset))
			}
			seen[c] = read
		}
	}
	generations := v.synchronised()
	for _, c := range v.commits {
		if c.Epoch <= NoEpoch || c.Outcome != check.OK && seen[c] == nil {
			continue
		}
		effect := "was accepted"
		if c.Outcome != check.OK {
			effect = "took effect"
		}
		s := generations.before(c.Call)
		if s != nil && s.ResponseEpoch > c.Epoch && !v.consumer && !v.history.Rules.Vanishes {
			all = append(all, found([]int{s.ID, c.ID}, "%s: commit %d of %s %s at generation %d, but it "+
				"was sent (event %d) after %s had synced generation %d (operation %d, completed at event %d)",
				v.partitionName(c.Partition), c.ID, c.Member, effect, c.Epoch, c.Call,
				s.Member, s.ResponseEpoch, s.ID, s.Return))
			continue
		}
		if end := v.removalBefore(c); end != nil {
			all = append(all, found([]int{end.ID, c.ID}, "%s: commit %d of %s %s, but it was sent (event "+
				"%d) after the member was removed (operation %d, completed at event %d)",
				v.partitionName(c.Partition), c.ID, c.Member, effect, c.Call, end.ID, end.Return))
		}
	}
	return all
}

// removalBefore returns the request that proves that c's member was permanently removed before c
// was sent: a successful leave, or a failure with UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID. It
// returns nil if there is none.
//
// As in Kafka, the classic protocol does not persist a removal until the next generation is synced.
// If the coordinator reloads earlier, the member is restored until its session expires, so such a
// removal does not count. This is safe, because the member's partitions cannot be reassigned
// without the next generation.
func (v *view) removalBefore(c *Commit) *Request {
	l := v.byMember[c.Member]
	if l == nil {
		return nil
	}
	var end *Request
	for _, a := range l.requests {
		removed := a.Outcome == check.OK && a.Kind == Leaves && a.Code == kafka.None ||
			a.Outcome == check.Failed && (a.Code == kafka.ErrUnknownMemberID ||
				a.Code == kafka.ErrFencedInstanceID)
		removed = removed && (a.Consumer || !v.history.reloaded(a.Group, a.Call, c.Return))
		switch {
		case removed && a.Return < c.Call && end == nil:
			end = a
		case a.Kind == Joins && a.Consumer && end != nil:
			return nil // the member may have rejoined with the same ID
		}
	}
	return end
}

// reloaded reports whether a group's coordinator may have reloaded its log between two events.
func (h *History) reloaded(group Group, from, to check.Event) bool {
	between := func(at check.Event) bool { return from < at && at < to }
	return slices.ContainsFunc(h.Reloads, between) ||
		slices.ContainsFunc(h.Coordinators[group].Reloads, between)
}

func checkCommitBeforeRevoke(v *view) []finding {
	type partition struct {
		read ranges
		next int // index of the next take
	}
	byPartition := map[kafka.TopicPartition]*partition{}
	takes := map[kafka.TopicPartition][]*Take{}
	for _, t := range v.takes {
		takes[t.Partition] = append(takes[t.Partition], t)
	}
	var all []finding
	for _, s := range v.starts { // sorted by time
		p := byPartition[s.Partition]
		if p == nil {
			p = &partition{}
			byPartition[s.Partition] = p
		}
		list := takes[s.Partition]
		for ; p.next < len(list) && list[p.next].At < s.At; p.next++ {
			p.read.add(list[p.next].From, list[p.next].To)
		}
		if gap, left := p.read.gap(0, s.Offset); left {
			all = append(all, found([]int{s.ID}, "%s: %s started at offset %d (event %d), but no member "+
				"had consumed offset %d", v.partitionName(s.Partition), s.Member, s.Offset,
				s.At, gap))
		}
	}
	return all
}

// ranges is a sorted list of disjoint offset ranges [from, to).
type ranges []struct{ from, to kafka.Offset }

// add adds [from, to), merging ranges that overlap or touch.
func (r *ranges) add(from, to kafka.Offset) {
	if from >= to {
		return
	}
	list := *r
	first, _ := slices.BinarySearchFunc(list, from, func(one struct{ from, to kafka.Offset },
		at kafka.Offset) int {
		return cmp.Compare(one.to, at)
	})
	last := first
	for ; last < len(list) && list[last].from <= to; last++ {
		from, to = min(from, list[last].from), max(to, list[last].to)
	}
	*r = slices.Replace(list, first, last, struct{ from, to kafka.Offset }{from, to})
}

// gap finds the first offset of [from, to) that is in none of the ranges.
func (r *ranges) gap(from, to kafka.Offset) (first kafka.Offset, left bool) {
	for _, one := range *r {
		if one.from > from {
			break
		}
		from = max(from, one.to)
	}
	return from, from < to
}
