package groups

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// memberInvariants cover group membership and partition ownership.
func memberInvariants() []Invariant {
	return []Invariant{
		{"G-SingleOwner", "No two members that the coordinator considers live own the same partition " +
			"at the same time.", checkSingleOwner},
		{"G-EpochMonotonic", "Generations, group epochs and member epochs never decrease.",
			checkEpochMonotonic},
		{"G-UniqueMemberID", "A coordinator never assigns a member ID twice.", checkUniqueIDs},
		{"G-StaticIdentity", "Once a static member has joined, any older member with the same " +
			"group.instance.id is fenced: all its requests are rejected.", checkStaticIdentity},
		{"G-NoEarlyExpiry", "A member is not removed before its session timeout or rebalance timeout " +
			"expires, and a committed offset does not expire while a member subscribes to its topic.",
			func(v *view) []finding {
				return append(v.checkMemberExpiry(), v.checkOffsetExpiry()...)
			}},
	}
}

// checkSingleOwner finds two members that owned one partition at the same time. A member certainly
// owns a partition from the start of its tenure until it sends its last request that the
// coordinator confirms:
//
//	a   begin |----------------| confirmed
//	b              begin |---------------| confirmed
//
// An overlap counts only if the coordinator confirmed both tenures after the second began, because
// a delayed assignment can reach a client that is no longer a member.
func checkSingleOwner(v *view) []finding {
	type certain struct {
		*Tenure
		until check.Event
	}
	byPartition := map[kafka.TopicPartition][]certain{}
	var all []finding
	for _, t := range v.tenures { // sorted by Begin
		until := v.confirmedUntil(t)
		if until == 0 {
			continue
		}
		for _, other := range byPartition[t.Partition] {
			if other.Member != t.Member && other.until > t.Begin {
				all = append(all, found(nil, "%s had two owners: %s from epoch %d (event %d) until at least "+
					"event %d, and %s from epoch %d (event %d) until at least event %d",
					v.partitionName(t.Partition), other.Member, other.Epoch,
					other.Begin, min(other.until, until), t.Member, t.Epoch, t.Begin, until))
				break
			}
		}
		byPartition[t.Partition] = append(byPartition[t.Partition], certain{t, until})
	}
	return all
}

func checkEpochMonotonic(v *view) []finding {
	var all []finding
	for _, l := range v.members {
		all = append(all, v.checkMemberEpochs(l)...)
	}
	if v.history.Rules.Vanishes {
		return all
	}
	if !v.consumer {
		all = append(all, v.checkGenerations()...)
	}
	return append(all, v.checkGroupEpochs()...)
}

// checkMemberEpochs checks that the epochs that a member receives never decrease.
//
// Earlier epochs are disregarded after every consumer-protocol join, even a delayed duplicate.
// After a classic join, they are disregarded only if the group may have been deleted and recreated
// as a consumer group: the new group admits the member under its old ID and starts again at epoch
// 1.
func (v *view) checkMemberEpochs(l *memberHistory) []finding {
	var all []finding
	var last *Request // the completed request with the highest epoch
	var pending []*Request
	replaced := v.consumer && v.history.Rules.Vanishes
	for _, a := range l.requests {
		for len(pending) > 0 && pending[0].Return < a.Call {
			if last == nil || pending[0].ResponseEpoch >= last.ResponseEpoch {
				last = pending[0]
			}
			pending = pending[1:]
		}
		if a.Kind == Joins && (a.Consumer || replaced) {
			last, pending = nil, nil
		}
		if a.Outcome != check.OK || a.Code != kafka.None || a.Kind == Leaves {
			continue
		}
		if last != nil && a.ResponseEpoch < last.ResponseEpoch {
			all = append(all, found([]int{last.ID, a.ID}, "%s received epoch %d in operation %d, and "+
				"later epoch %d in operation %d", l.member, last.ResponseEpoch, last.ID, a.ResponseEpoch, a.ID))
		}
		if a.Consumer || a.Kind == Syncs { // an unsynced classic generation can be lost in a crash
			pending = append(pending, a)
			slices.SortFunc(pending, func(a, b *Request) int { return cmp.Compare(a.Return, b.Return) })
		}
	}
	return all
}

// checkGenerations checks that no classic member receives a generation older than one that was
// synced before its request. A JoinGroup during a Loading interval is exempt: it writes nothing to
// the log, so a coordinator that is unaware of having been replaced may still answer with an old
// generation. The following SyncGroup then fails.
func (v *view) checkGenerations() []finding {
	var all []finding
	best := v.synchronised()
	for _, a := range v.requests {
		if a.Outcome != check.OK || a.Code != kafka.None || a.Kind == Leaves {
			continue
		}
		if a.Kind == Joins && v.history.duringLoading(a) {
			continue
		}
		if s := best.before(a.Call); s != nil && a.ResponseEpoch < s.ResponseEpoch {
			all = append(all, found([]int{s.ID, a.ID}, "generation %d was synced by %s (operation %d, "+
				"completed at event %d), but %s later received generation %d (operation %d, sent at event %d)",
				s.ResponseEpoch, s.Member, s.ID, s.Return, a.Member, a.ResponseEpoch, a.ID, a.Call))
		}
	}
	return all
}

// syncHistory holds the SyncGroup requests that raised the highest generation, sorted by return.
type syncHistory []*Request

// before returns the request with the highest generation that completed before an event, or nil.
func (r syncHistory) before(at check.Event) *Request {
	i, _ := slices.BinarySearchFunc(r, at, func(a *Request, at check.Event) int {
		return cmp.Compare(a.Return, at)
	})
	if i == 0 {
		return nil
	}
	return r[i-1]
}

// synchronised returns the generations that are certainly in the log, each with the first SyncGroup
// that confirmed it.
func (v *view) synchronised() syncHistory {
	var all []*Request
	for _, a := range v.requests {
		if a.Kind == Syncs && a.Outcome == check.OK && a.Code == kafka.None {
			all = append(all, a)
		}
	}
	slices.SortFunc(all, func(a, b *Request) int { return cmp.Compare(a.Return, b.Return) })
	var rising syncHistory
	for _, a := range all {
		if len(rising) == 0 || a.ResponseEpoch > rising[len(rising)-1].ResponseEpoch {
			rising = append(rising, a)
		}
	}
	return rising
}

// checkGroupEpochs checks that the epoch of a consumer group never decreases between descriptions.
func (v *view) checkGroupEpochs() []finding {
	var all []finding
	byCall := slices.Clone(v.descriptions)
	slices.SortFunc(byCall, func(a, b *Description) int { return cmp.Compare(a.Call, b.Call) })
	next := 0
	var last *Description // the completed description with the highest epoch
	for _, d := range byCall {
		for ; next < len(v.descriptions) && v.descriptions[next].Return < d.Call; next++ {
			if completed := v.descriptions[next]; completed.Consumer &&
				(last == nil || completed.Epoch > last.Epoch) {
				last = completed
			}
		}
		if d.Consumer && last != nil && d.Epoch < last.Epoch {
			all = append(all, found([]int{last.ID, d.ID}, "the group epoch was %d (description %d), and "+
				"later %d (description %d)", last.Epoch, last.ID, d.Epoch, d.ID))
		}
	}
	return all
}

// checkUniqueIDs finds member IDs that were assigned twice, for example by a coordinator that lost
// its state or reused its random numbers.
func checkUniqueIDs(v *view) []finding {
	var all []finding
	given := map[MemberID]*Request{}
	for _, a := range v.requests {
		if !a.Given {
			continue
		}
		if first := given[a.Member]; first != nil {
			all = append(all, found([]int{first.ID, a.ID}, "member ID %s was assigned by operation %d, "+
				"and again by operation %d", a.Member, first.ID, a.ID))
		}
		given[a.Member] = a
	}
	return all
}

// checkStaticIdentity finds a static member whose requests still succeed after a newer member with
// the same instance ID has certainly joined.
func checkStaticIdentity(v *view) []finding {
	var all []finding
	for _, l := range v.members {
		if l.instance == "" || l.first == check.Never {
			continue
		}
		for _, old := range v.members {
			if old.instance != l.instance || old.member == l.member || old.last <= l.first ||
				len(old.requests) == 0 || old.requests[0].Call >= l.requests[0].Call {
				continue
			}
			// Both members were confirmed. If old was confirmed before l sent its first request, the
			// instance ID now belongs to l, and old must be fenced.
			if by, kind := v.successAfter(old, l.first); by != 0 && old.first < l.requests[0].Call {
				all = append(all, found([]int{by}, "%s has held instance ID %s since event %d, but a later "+
					"%s from its predecessor %s succeeded (operation %d)", l.member,
					l.instance, l.first, kind, old.member, by))
			}
		}
	}
	return all
}

// successAfter finds a successful request or commit that a member sent after an event.
func (v *view) successAfter(l *memberHistory, after check.Event) (operation int, kind string) {
	// A consumer-protocol member that rejoins at epoch 0 may have reclaimed the instance ID.
	if slices.ContainsFunc(l.requests, func(a *Request) bool {
		return a.Consumer && a.Kind == Joins && a.Call > l.first
	}) {
		return 0, ""
	}
	for _, a := range l.requests {
		if a.Call > after && a.confirmed() && a.Kind != Leaves {
			return a.ID, "request"
		}
	}
	for _, c := range l.commits {
		if c.Call > after {
			return c.ID, "commit"
		}
	}
	return 0, ""
}

// checkMemberExpiry finds members that receive UNKNOWN_MEMBER_ID before their timeouts can have
// expired. The timeouts count from when the last confirmed request was sent.
func (v *view) checkMemberExpiry() []finding {
	var all []finding
	for _, l := range v.members {
		synced := Epoch(-1)
		var alive *Request // the last request that certainly renewed the session
		for _, a := range l.requests {
			if a.Kind == Leaves && a.Outcome == check.Unknown {
				break // the leave may take effect at any later time
			}
			switch {
			case a.Outcome == check.Unknown:
				// The request may have taken effect, but cannot have ended the session.
			case a.Kind == Leaves || a.Kind == Joins && !a.Consumer:
				// After a leave or a classic join, no session is guaranteed. A joining member waits for the
				// rebalance, and a coordinator crash can lose the join, which is not persisted yet.
				alive, synced = nil, -1
			case a.Code == kafka.ErrUnknownMemberID:
				if alive != nil && alive.Return < a.Call && !v.replaced(l, a.Return) &&
					a.Received < alive.Sent+min(alive.Session, alive.Rebalance) {
					all = append(all, found([]int{alive.ID, a.ID}, "%s was a member at %v (operation %d) and "+
						"unknown at %v (operation %d), but its session timeout is %v and its rebalance timeout is "+
						"%v", l.member, alive.Sent, alive.ID, a.Received, a.ID,
						alive.Session, alive.Rebalance))
				}
				alive = nil
			case a.Code != kafka.None:
				alive = nil // an error may mean a rebalance, whose timeout may have started long before
			case a.Kind == Syncs:
				// The session timeout may count from the earlier JoinGroup, so this request does not prove a
				// renewal.
				alive, synced = nil, a.ResponseEpoch
			case a.Owes:
				// the member must revoke partitions, and the timeout for that may have started long before
				alive = nil
			case a.Consumer || a.ResponseEpoch == synced:
				alive = a
			}
		}
	}
	return all
}

// replaced reports whether another member with the same instance ID may have replaced l before an
// event.
func (v *view) replaced(l *memberHistory, before check.Event) bool {
	return l.instance != "" && slices.ContainsFunc(v.requests, func(a *Request) bool {
		return a.Instance == l.instance && a.Member != l.member && a.Kind == Joins && a.Call < before
	})
}
