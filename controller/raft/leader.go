package raft

import (
	"math"
	"slices"

	"odradek/core/kafka"
	"odradek/core/order"
)

// leader appends to the log and serves Fetch requests.
type leader struct {
	// epochStart is the first offset of the epoch. Records of earlier epochs are committed only once a
	// record of this epoch is. Until then a node that lacks them could still be elected, even if a
	// majority has them.
	epochStart kafka.Offset
	followers  []progress
	// observers are the non-voters that have fetched.
	observers []progress
	// pending is the uncommitted voter change, or nil.
	pending *pendingChange
	parked  []parkedFetch
	epoch   kafka.LeaderEpoch
}

// progress is a node's replication state as of its last Fetch.
type progress struct {
	voter Voter
	end   kafka.Offset
	heard kafka.Instant
	// announced is when the leader last sent the node BeginQuorumEpoch.
	announced kafka.Instant
	// caughtUp is when the node last had the whole log, or 0 if never.
	caughtUp kafka.Instant
	// sentHighWatermark is a lower bound on the high watermark that the leader last sent to the node.
	sentHighWatermark kafka.Offset
}

// parkedFetch is a Fetch that waits for new records or a new high watermark.
type parkedFetch struct {
	tag     int
	request *Fetch
	until   kafka.Instant
}

// becomeLeader makes the node the leader of its epoch.
func (n *Node) becomeLeader() {
	n.leaderless = 0
	n.save(State{Epoch: n.state.Epoch, Leader: n.Self.ID, Voted: NoVoter()})
	l := &leader{epochStart: n.Log.End(), epoch: n.state.Epoch}
	l.updateVoters(n)
	n.become(l, false)
	n.emit(&Lead{n.state.Epoch})
	l.tick(n)
}

// Progress is the leader's view of another node's log.
type Progress struct {
	Voter Voter
	// Observer is set if the node is not a voter.
	Observer bool
	// End is the node's durable end offset, or NoOffset if it has not fetched.
	End kafka.Offset
	// Heard is the time of its last fetch, and CaughtUp the last time that it had the whole log.
	Heard, CaughtUp kafka.Instant
}

// Followers returns the progress of the other nodes, or nil unless this node is the leader.
func (n *Node) Followers() (all []Progress) {
	l, leads := n.role.(*leader)
	if !leads {
		return nil
	}
	all = slices.Grow(all, len(l.followers)+len(l.observers))
	for _, f := range l.followers {
		all = append(all, Progress{f.voter, false, f.end, f.heard, f.caughtUp})
	}
	for _, f := range l.observers {
		if f.voter.ID >= 0 { // skip anonymous fetchers
			all = append(all, Progress{f.voter, true, f.end, f.heard, f.caughtUp})
		}
	}
	return all
}

func (*leader) name() Role { return Leader }

func (*leader) vote(*Node, *Vote) bool { return false }

// onResponse ignores BeginQuorumEpoch responses. The voter will start fetching.
func (*leader) onResponse(*Node, *ResponseReceived) {}

// tick resigns if a majority has stopped fetching, sends BeginQuorumEpoch to silent voters, and
// completes expired fetches.
func (l *leader) tick(n *Node) {
	if n.now >= l.quorumUntil(n) {
		l.resign(n)
		n.role.tick(n)
		return
	}
	for i := range l.followers {
		f := &l.followers[i]
		if n.now >= f.announceAt(n) &&
			n.send(f.voter.ID, &Begin{Epoch: n.state.Epoch, Leader: n.Self.ID}) {
			f.announced = n.now
		}
	}
	l.completeParked(n, func(p *parkedFetch) bool { return n.now >= p.until })
}

// announceAt returns when to send the voter BeginQuorumEpoch: at the start of the epoch, and after
// half a fetch timeout without a Fetch.
func (f *progress) announceAt(n *Node) kafka.Instant {
	if f.end == kafka.NoOffset && f.announced == 0 {
		return n.now
	}
	return max(f.heard, f.announced).Plus(n.Timing.Fetch / 2)
}

// quorumUntil returns the CheckQuorum deadline: 1.5 fetch timeouts after the leader last had
// contact with a majority.
func (l *leader) quorumUntil(n *Node) kafka.Instant {
	heard := make([]kafka.Instant, 0, len(l.followers)+1)
	for i := range l.followers {
		heard = append(heard, l.followers[i].heard)
	}
	if n.isVoter() {
		heard = append(heard, kafka.Never)
	}
	slices.SortFunc(heard, func(a, b kafka.Instant) int { return compare(b, a) })
	latest := heard[len(n.voters())/2]
	if latest == kafka.Never {
		return kafka.Never
	}
	return latest.Plus(3 * n.Timing.Fetch / 2)
}

func (l *leader) wake(n *Node) kafka.Instant {
	next := l.quorumUntil(n)
	for i := range l.followers {
		if to := n.link(l.followers[i].voter.ID); !to.busy {
			next = min(next, max(l.followers[i].announceAt(n), to.retryAt))
		}
	}
	for i := range l.parked {
		next = min(next, l.parked[i].until)
	}
	return next
}

// fetch responds to a Fetch, or parks it.
func (l *leader) fetch(n *Node, tag int, q *Fetch) {
	response := &Response{Epoch: n.state.Epoch, Leader: n.Self.ID, HighWatermark: n.highWatermark}
	switch needsSnapshot, diverging := n.compareLogs(q.Last); {
	case needsSnapshot:
		snapshot := n.Log.Snapshot()
		response.Snapshot = &snapshot
	case diverging != nil:
		response.Diverging = diverging
	default:
		l.recordFetch(n, q)
		response.HighWatermark = n.highWatermark
		if q.HighWatermark == math.MaxInt64 {
			f, assumed := l.progressOf(q.From), *q
			assumed.HighWatermark, f.sentHighWatermark = f.sentHighWatermark, n.highWatermark
			q = &assumed
		}
		if n.Log.End() == q.Last.End && q.HighWatermark >= n.highWatermark && q.MaxWait > 0 {
			// The follower may have a longer fetch timeout, for example during a rolling restart that
			// changes it. Its next Fetch must still arrive before this node's CheckQuorum deadline.
			wait := min(q.MaxWait, n.Timing.Fetch/2)
			l.parked = append(l.parked, parkedFetch{tag, q, n.now.Plus(wait)})
			return
		}
	}
	n.emit(&Reply{tag, response})
}

// compareLogs reports whether a follower needs a snapshot, or else where its log diverges.
func (n *Node) compareLogs(last Position) (needsSnapshot bool, diverging *Position) {
	snapshot := n.Log.Snapshot()
	if last.End < n.Log.Start() || last.End == 0 && snapshot.End > 0 {
		return true, nil
	}
	if last.End == 0 || last == snapshot {
		return false, nil
	}
	epoch, end := n.Log.EndOf(last.Epoch)
	switch {
	case epoch == kafka.NoLeaderEpoch && snapshot.End > 0 && last.End == n.Log.Start():
		return true, nil // the follower's last record precedes this log, so its epoch cannot be checked
	case epoch == kafka.NoLeaderEpoch: // the follower's epoch predates the whole log
		return false, &Position{Epoch: last.Epoch, End: n.Log.Start()}
	case epoch != last.Epoch || end < last.End:
		return false, &Position{Epoch: epoch, End: max(end, 0)}
	}
	return false, nil
}

// recordFetch updates a node's progress from its Fetch.
func (l *leader) recordFetch(n *Node, q *Fetch) {
	f := l.progressOf(q.From)
	f.end, f.heard = q.Last.End, n.now
	if q.Last.End == n.Log.End() {
		f.caughtUp = n.now
	}
	l.advance(n)
}

// onAppend completes the parked fetches that now have records to return.
func (l *leader) onAppend(n *Node) {
	l.completeParked(n, func(p *parkedFetch) bool { return n.Log.End() > p.request.Last.End })
	l.advance(n)
}

// advance commits the records that a majority of the voters has on disk.
func (l *leader) advance(n *Node) {
	var ends []kafka.Offset
	for i := range l.followers {
		ends = append(ends, l.followers[i].end)
	}
	if n.isVoter() {
		ends = append(ends, n.Log.Durable().End)
	}
	slices.SortFunc(ends, func(a, b kafka.Offset) int { return compare(b, a) })
	if committed := ends[len(n.voters())/2]; committed > l.epochStart && committed > n.highWatermark {
		n.commit(committed)
		l.settleChange(n)
		l.completeParked(n, func(p *parkedFetch) bool {
			return p.request.HighWatermark < n.highWatermark
		})
	}
}

// completeParked responds to the parked fetches that are ready.
func (l *leader) completeParked(n *Node, ready func(p *parkedFetch) bool) {
	l.parked = slices.DeleteFunc(l.parked, func(p parkedFetch) bool {
		if !ready(&p) {
			return false
		}
		n.emit(&Reply{p.tag, &Response{Epoch: n.state.Epoch, Leader: n.Self.ID,
			HighWatermark: n.highWatermark}})
		return true
	})
}

// resign steps down. The voters with the longest logs are the preferred successors.
func (l *leader) resign(n *Node) {
	order.SortStable(l.followers, func(a, b progress) int { return compare(b.end, a.end) })
	r := newResigned(n)
	for i := range l.followers {
		r.successors = append(r.successors, l.followers[i].voter.ID)
	}
	n.become(r, false)
}

// cede fails the parked fetches and the pending voter change when the leadership ends.
func (l *leader) cede(n *Node) {
	for i := range l.parked {
		n.reply(l.parked[i].tag, kafka.ErrNotLeaderOrFollower)
	}
	l.parked = nil
	if l.pending != nil {
		n.reply(l.pending.tag, kafka.ErrNotLeaderOrFollower)
	}
	n.emit(&Cede{l.epoch})
}

func compare[T ~int64](a, b T) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}
