package raft

import (
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// follower fetches the log from the leader, one request after the other, each from the end of what
// it has on disk: so a Fetch tells the leader what is safe here.
type follower struct {
	// until is when it looks for another leader; Never for an observer.
	until kafka.Instant
	// heardUntil is until when the leader counts as there, as it has answered a Fetch in this epoch.
	heardUntil kafka.Instant
	// changing: the log has been changed, and that is not on disk yet.
	changing bool
	// next is which voter is asked when the leader fails.
	next int
}

func newFollower(n *Node) *follower {
	n.leaderless = 0
	f := &follower{until: kafka.Never, changing: n.Log.Durable().End < n.Log.End()}
	f.hear(n)
	return f
}

// hear begins to wait for the next sign of the leader.
func (f *follower) hear(n *Node) {
	f.until = kafka.Never
	if n.stands() {
		f.until = n.now.Plus(n.Timing.Fetch)
	}
}

func (*follower) name() Role { return Follower }

// vote: there is a leader. A follower that has not heard from it, or not for long, can't know
// whether that is still true, and does not stand in the way of an election. Who does not stand for
// election itself may be a voter all the same, and not know it yet.
func (f *follower) vote(n *Node, q *Vote) bool {
	return q.Pre && n.now >= f.heardUntil && !q.Last.before(n.Log.Durable())
}

// question is a Fetch from where the log ends. Its answer comes before the node would look for
// another leader.
func (n *Node) question() *Fetch {
	return &Fetch{Epoch: n.state.Epoch, From: n.Fetcher(), Last: n.Log.Durable(),
		HighWatermark: n.highWatermark, MaxWait: min(longPoll, n.Timing.Fetch/2)}
}

func (f *follower) due(n *Node) {
	if n.now >= f.until {
		n.become(newProspective(n), false)
		n.role.due(n)
		return
	}
	if f.changing {
		return
	}
	if to := n.link(n.state.Leader); !to.busy && to.rests > n.now && len(n.peers) > 0 {
		// It has failed: another voter may know of a later epoch.
		f.next++
		n.send(n.peers[f.next%len(n.peers)].ID, n.question())
		return
	}
	// After a retry or a slow flush, a full long poll would outlast the fetch timeout.
	q := n.question()
	q.MaxWait = min(q.MaxWait, f.until.Since(n.now)/2)
	n.send(n.state.Leader, q)
}

func (f *follower) wake(*Node) kafka.Instant { return f.until }

// answered takes in what the leader has sent. It counts only if the log still ends where it did:
// an answer that comes late may be about another log.
func (f *follower) answered(n *Node, e *Answered) {
	q, ok := e.Request.(*Fetch)
	if !ok || e.From != n.state.Leader || e.Answer.Code != kafka.None {
		return
	}
	stale := f.changing || q.Last != n.Log.Durable()
	if reason := n.violation(e.Answer); reason != "" && !stale {
		// The leader does not count as heard, so the voters elect another.
		n.link(e.From).rests = n.now.Plus(n.Timing.Retry)
		n.do(&Reject{e.From, reason})
		return
	}
	f.heardUntil = n.now.Plus(n.Timing.Fetch)
	f.hear(n)
	if stale {
		return
	}
	switch a := e.Answer; {
	case a.Snapshot != nil:
		f.changing = true
		n.do(&Install{e.From, *a.Snapshot})
	case a.Diverging != nil:
		f.truncate(n, *a.Diverging)
	default:
		f.store(n, a)
	}
}

// divergesAt is the first offset that the leader does not have: where the leader's epoch ends, or
// where that of this log does, whichever comes first (KIP-101).
func (n *Node) divergesAt(diverging Position) kafka.Offset {
	to := min(diverging.End, n.Log.End())
	epoch, end := n.Log.EndOf(diverging.Epoch)
	if epoch == kafka.NoLeaderEpoch {
		end = n.Log.Start()
	}
	return min(to, end)
}

// truncate removes what the leader does not have. The response has no violation.
func (f *follower) truncate(n *Node, diverging Position) {
	to := n.divergesAt(diverging)
	assert.That(to >= n.highWatermark, "committed records are never truncated")
	f.changing = true
	n.forgetVoters(to)
	n.do(&Truncate{to})
}

// store appends what has come, but for batches of an epoch that is above the one that was asked:
// the leader has been deposed and its log changes while it is read (KAFKA-18723).
func (f *follower) store(n *Node, a *Answer) {
	for i, b := range a.Batches {
		if b.Epoch > n.state.Epoch {
			a.Batches = a.Batches[:i]
			break
		}
	}
	end := n.Log.End()
	if len(a.Batches) > 0 {
		end = a.Batches[len(a.Batches)-1].End
		f.changing = true
		n.do(&Store{a})
	}
	n.commit(min(a.HighWatermark, end))
}

// leaderGone: the leader's process has ended, so there is nothing to wait for. Whoever is first
// asks the others, who say no if they hear the leader all the same.
func (f *follower) leaderGone(n *Node) {
	if n.stands() {
		f.until = min(f.until, n.between(n.Timing.Election/8))
	}
}

// released: the leader gives up. The first of its successors stands for election at once, each
// later one after twice the time, so that they do not take votes from each other.
func (f *follower) released(n *Node, q *End) {
	if !n.stands() {
		return
	}
	wait := n.Timing.Backoff
	for place, id := range q.Successors {
		if id != n.Self.ID {
			continue
		}
		if wait = 0; place > 0 {
			wait = successorDelay(n.Timing.Backoff, place, len(q.Successors))
		}
	}
	f.until = n.now.Plus(wait)
}

// successorDelay is Kafka's rule for a successor at a place from 1 on.
func successorDelay(most time.Duration, place, count int) time.Duration {
	return min(most, most>>(count-1)<<(place-1))
}
