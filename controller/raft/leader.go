package raft

import (
	"math"
	"slices"

	"odradek/core/kafka"
	"odradek/core/order"
)

// leader appends to the log, and serves it to whoever fetches.
type leader struct {
	// begin is where its epoch begins in the log. What is before it is committed only with a record
	// of this epoch: a majority may have it, and another leader still not.
	begin     kafka.Offset
	followers []progress
	// observers are who fetches and has no vote.
	observers []progress
	// pending is the change of voters that is not committed yet, or nil.
	pending *pendingChange
	parked  []parkedFetch
	epoch   kafka.LeaderEpoch
}

// progress is how far a node has the log on disk, by its last Fetch.
type progress struct {
	voter Voter
	end   kafka.Offset
	heard kafka.Instant
	// reminded is when it was told last who leads.
	reminded kafka.Instant
	// caughtUp is when it had the whole log last; 0 if never.
	caughtUp kafka.Instant
	// told is a lower bound of the high watermark in the response to its last Fetch.
	told kafka.Offset
}

// parkedFetch waits for something to tell.
type parkedFetch struct {
	tag     int
	request *Fetch
	until   kafka.Instant
}

// lead makes the node the leader of its epoch.
func (n *Node) lead() {
	n.leaderless = 0
	n.save(State{Epoch: n.state.Epoch, Leader: n.Self.ID, Voted: NoVoter()})
	l := &leader{begin: n.Log.End(), epoch: n.state.Epoch}
	l.meetVoters(n)
	n.become(l, false)
	n.do(&Lead{n.state.Epoch})
	l.due(n)
}

// Progress is how far a node has the log, as the leader knows it.
type Progress struct {
	Voter Voter
	// Observer: it has no vote.
	Observer bool
	// End is up to where it has the log on disk, NoOffset if it has not said.
	End kafka.Offset
	// Heard and CaughtUp are when it has asked last, and when it had the whole log last.
	Heard, CaughtUp kafka.Instant
}

// Followers are the other nodes as a leader knows them; nil for who does not lead.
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
		if f.voter.ID >= 0 { // otherwise it is not a replica
			all = append(all, Progress{f.voter, true, f.end, f.heard, f.caughtUp})
		}
	}
	return all
}

func (*leader) name() Role { return Leader }

func (*leader) vote(*Node, *Vote) bool { return false }

// answered: a voter knows the leader, and will fetch.
func (*leader) answered(*Node, *Answered) {}

// due gives up an epoch in which a majority does not fetch, reminds voters that do not, and
// answers what has waited for long enough.
func (l *leader) due(n *Node) {
	if n.now >= l.quorumUntil(n) {
		l.resign(n)
		n.role.due(n)
		return
	}
	for i := range l.followers {
		f := &l.followers[i]
		if n.now >= f.remindAt(n) &&
			n.send(f.voter.ID, &Begin{Epoch: n.state.Epoch, Leader: n.Self.ID}) {
			f.reminded = n.now
		}
	}
	l.answerParked(n, func(p *parkedFetch) bool { return n.now >= p.until })
}

// remindAt is when a voter is told who leads: at first, and when it has not fetched for half of
// its patience.
func (f *progress) remindAt(n *Node) kafka.Instant {
	if f.end == kafka.NoOffset && f.reminded == 0 {
		return n.now
	}
	return max(f.heard, f.reminded).Plus(n.Timing.Fetch / 2)
}

// quorumUntil is when the leader has not heard from a majority for one and a half times as long as
// a follower waits for it.
func (l *leader) quorumUntil(n *Node) kafka.Instant {
	heard := make([]kafka.Instant, 0, len(l.followers)+1)
	for i := range l.followers {
		heard = append(heard, l.followers[i].heard)
	}
	if n.votes() {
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
			next = min(next, max(l.followers[i].remindAt(n), to.rests))
		}
	}
	for i := range l.parked {
		next = min(next, l.parked[i].until)
	}
	return next
}

// fetch answers a Fetch, or parks it.
func (l *leader) fetch(n *Node, tag int, q *Fetch) {
	answer := &Answer{Epoch: n.state.Epoch, Leader: n.Self.ID, HighWatermark: n.highWatermark}
	switch lacking, diverging := n.compareLogs(q.Last); {
	case lacking:
		snapshot := n.Log.Snapshot()
		answer.Snapshot = &snapshot
	case diverging != nil:
		answer.Diverging = diverging
	default:
		l.hear(n, q)
		answer.HighWatermark = n.highWatermark
		if q.HighWatermark == math.MaxInt64 {
			f, assumed := l.progressOf(q.From), *q
			assumed.HighWatermark, f.told = f.told, n.highWatermark
			q = &assumed
		}
		if n.Log.End() == q.Last.End && q.HighWatermark >= n.highWatermark && q.MaxWait > 0 {
			l.parked = append(l.parked, parkedFetch{tag, q, n.now.Plus(q.MaxWait)})
			return
		}
	}
	n.do(&Reply{tag, answer})
}

// compareLogs says whether a follower lacks records that only a snapshot has, or where its log
// parts from this one.
func (n *Node) compareLogs(last Position) (lacking bool, diverging *Position) {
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
		return true, nil // nobody knows here who wrote the record before
	case epoch == kafka.NoLeaderEpoch: // it is older than all that there are: nothing of it is here
		return false, &Position{Epoch: last.Epoch, End: n.Log.Start()}
	case epoch != last.Epoch || end < last.End:
		return false, &Position{Epoch: epoch, End: max(end, 0)}
	}
	return false, nil
}

// hear takes in how far a voter has the log.
func (l *leader) hear(n *Node, q *Fetch) {
	f := l.progressOf(q.From)
	f.end, f.heard = q.Last.End, n.now
	if q.Last.End == n.Log.End() {
		f.caughtUp = n.now
	}
	l.advance(n)
}

// grown: there are new records for those who wait.
func (l *leader) grown(n *Node) {
	l.answerParked(n, func(p *parkedFetch) bool { return n.Log.End() > p.request.Last.End })
	l.advance(n)
}

// advance commits what a majority of the voters has on disk, this one included.
func (l *leader) advance(n *Node) {
	var ends []kafka.Offset
	for i := range l.followers {
		ends = append(ends, l.followers[i].end)
	}
	if n.votes() {
		ends = append(ends, n.Log.Durable().End)
	}
	slices.SortFunc(ends, func(a, b kafka.Offset) int { return compare(b, a) })
	if committed := ends[len(n.voters())/2]; committed > l.begin && committed > n.highWatermark {
		n.commit(committed)
		l.settleChange(n)
		l.answerParked(n, func(p *parkedFetch) bool {
			return p.request.HighWatermark < n.highWatermark
		})
	}
}

// answerParked answers those that are ready.
func (l *leader) answerParked(n *Node, ready func(p *parkedFetch) bool) {
	l.parked = slices.DeleteFunc(l.parked, func(p parkedFetch) bool {
		if !ready(&p) {
			return false
		}
		n.do(&Reply{p.tag, &Answer{Epoch: n.state.Epoch, Leader: n.Self.ID,
			HighWatermark: n.highWatermark}})
		return true
	})
}

// resign gives the epoch up. Who has most of the log is to succeed.
func (l *leader) resign(n *Node) {
	order.SortStable(l.followers, func(a, b progress) int { return compare(b.end, a.end) })
	r := newResigned(n)
	for i := range l.followers {
		r.successors = append(r.successors, l.followers[i].voter.ID)
	}
	n.become(r, false)
}

// cede lets everybody know who waits for the leader.
func (l *leader) cede(n *Node) {
	for i := range l.parked {
		n.reply(l.parked[i].tag, kafka.ErrNotLeaderOrFollower)
	}
	l.parked = nil
	if l.pending != nil {
		n.reply(l.pending.tag, kafka.ErrNotLeaderOrFollower)
	}
	n.do(&Cede{l.epoch})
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
