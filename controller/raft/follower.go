package raft

import (
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// follower replicates the leader's log with one Fetch at a time. It fetches from its durable end
// offset, so each request also acknowledges the records below that offset.
type follower struct {
	// until is when the follower starts a pre-vote, or Never for an observer.
	until kafka.Instant
	// timeout is the fetch timeout plus a random part of up to a quarter. The followers receive the
	// leader's last response at the same time, so equal timeouts would always split the vote.
	timeout time.Duration
	// searchAt is when a node that cannot start a pre-vote next asks the other voters for a new
	// leader, or Never.
	searchAt kafka.Instant
	// leaderAliveUntil is one fetch timeout after the leader's last Fetch response in this epoch.
	leaderAliveUntil kafka.Instant
	// flushing is set while a change to the log is not yet on disk.
	flushing bool
	// next selects the voter to fetch from when a request to the leader fails.
	next int
}

func newFollower(n *Node) *follower {
	n.leaderless = 0
	f := &follower{until: kafka.Never, flushing: n.Log.Durable().End < n.Log.End()}
	jitter := n.Random.Uint64() % uint64(n.Timing.Fetch/4+1)
	f.timeout = n.Timing.Fetch + time.Duration(jitter)
	f.resetTimeout(n)
	return f
}

// resetTimeout restarts the fetch timeout.
func (f *follower) resetTimeout(n *Node) {
	f.until, f.searchAt = kafka.Never, kafka.Never
	if n.mayCampaign() {
		f.until = n.now.Plus(f.timeout)
	} else {
		f.searchAt = n.now.Plus(n.Timing.Fetch)
	}
}

func (*follower) name() Role { return Follower }

// vote grants only pre-votes, and only if the leader has not responded within the fetch timeout.
// Observers vote too, because they may have been added to the voter set without knowing it yet.
func (f *follower) vote(n *Node, q *Vote) bool {
	return q.Pre && n.now >= f.leaderAliveUntil && !q.Last.before(n.Log.Durable())
}

// newFetch returns a Fetch from the durable end of the log. Its MaxWait is at most half the fetch
// timeout.
func (n *Node) newFetch() *Fetch {
	return &Fetch{Epoch: n.state.Epoch, From: n.Fetcher(), Last: n.Log.Durable(),
		HighWatermark: n.highWatermark, MaxWait: min(longPoll, n.Timing.Fetch/2)}
}

func (f *follower) tick(n *Node) {
	if n.now >= f.until {
		n.become(newProspective(n), false)
		n.role.tick(n)
		return
	}
	if n.now >= f.searchAt {
		f.searchLeader(n)
	}
	if f.flushing {
		return
	}
	if to := n.link(n.state.Leader); !to.busy && to.retryAt > n.now && len(n.peers) > 0 {
		// The last request to the leader failed. Another voter may know a later epoch.
		f.next++
		n.send(n.peers[f.next%len(n.peers)].ID, n.newFetch())
		return
	}
	// Wait at most half of the remaining fetch timeout. After a retry or a slow flush, a full long
	// poll would outlast it.
	q := n.newFetch()
	q.MaxWait = min(q.MaxWait, f.until.Since(n.now)/2)
	if n.seeksLogEnd() {
		q = n.logEndQuery()
	}
	n.send(n.state.Leader, q)
}

// searchInterval is the time between two searches for a new leader.
const searchInterval = 100 * time.Millisecond

// searchLeader fetches from the other voters, whose responses name their leader. A new leader
// announces itself only to voters, and soon fences the brokers that have not found it.
func (f *follower) searchLeader(n *Node) {
	f.searchAt = n.now.Plus(searchInterval)
	for _, voter := range n.peers {
		if voter.ID != n.state.Leader {
			n.send(voter.ID, n.newFetch())
		}
	}
}

func (f *follower) wake(*Node) kafka.Instant { return min(f.until, f.searchAt) }

// onResponse applies the leader's Fetch response. If the local log has changed since the request
// was sent, the response may no longer fit it, so it only resets the fetch timeout.
func (f *follower) onResponse(n *Node, e *ResponseReceived) {
	q, ok := e.Request.(*Fetch)
	if !ok || e.From != n.state.Leader || e.Response.Code != kafka.None {
		return
	}
	stale := f.flushing || q.Last != n.Log.Durable()
	if reason := n.violation(e.Response); reason != "" && !stale {
		// Do not reset the fetch timeout, so that the voters elect another leader.
		n.link(e.From).retryAt = n.now.Plus(n.Timing.Retry)
		n.emit(&Reject{e.From, reason})
		return
	}
	f.leaderAliveUntil = n.now.Plus(n.Timing.Fetch)
	f.resetTimeout(n)
	if stale {
		return
	}
	switch a := e.Response; {
	case a.Snapshot != nil:
		f.flushing = true
		n.emit(&Install{e.From, *a.Snapshot})
	case a.Diverging != nil:
		f.truncate(n, *a.Diverging)
	default:
		f.store(n, a)
	}
}

// divergesAt returns the offset at which the logs diverge: the lower of the two logs' end offsets
// for the diverging epoch (KIP-101).
func (n *Node) divergesAt(diverging Position) kafka.Offset {
	to := min(diverging.End, n.Log.End())
	epoch, end := n.Log.EndOf(diverging.Epoch)
	if epoch == kafka.NoLeaderEpoch {
		end = n.Log.Start()
	}
	return min(to, end)
}

// truncate removes the records that the leader lacks. The caller must have checked the response
// with Node.violation.
func (f *follower) truncate(n *Node, diverging Position) {
	to := n.divergesAt(diverging)
	assert.That(to >= n.highWatermark, "committed records are never truncated")
	f.flushing = true
	n.truncateVoters(to)
	n.emit(&Truncate{to})
}

// store appends the fetched batches, up to the first from an epoch above the current one. Such a
// batch means that the leader was deposed and its log changed during the read (KAFKA-18723).
func (f *follower) store(n *Node, a *Response) {
	for i, b := range a.Batches {
		if b.Epoch > n.state.Epoch {
			a.Batches = a.Batches[:i]
			break
		}
	}
	end := n.Log.End()
	if len(a.Batches) > 0 {
		end = a.Batches[len(a.Batches)-1].End
		f.flushing = true
		n.emit(&Store{a})
	}
	n.commit(min(a.HighWatermark, end))
}

// onLeaderDown shortens the fetch timeout to a brief random delay, because the leader's process has
// exited. Voters that still reach the leader will reject the pre-vote.
func (f *follower) onLeaderDown(n *Node) {
	if n.mayCampaign() {
		f.until = min(f.until, n.randomDeadline(n.Timing.Election/8))
	}
}

// onResignation handles the leader's EndQuorumEpoch. The request lists the preferred successors in
// order. The first starts an election at once. The others wait, each twice as long as the one
// before, to avoid split votes.
func (f *follower) onResignation(n *Node, q *End) {
	if !n.mayCampaign() {
		return
	}
	wait := n.Timing.Backoff
	for position, id := range q.Successors {
		if id != n.Self.ID {
			continue
		}
		if wait = 0; position > 0 {
			wait = successorDelay(n.Timing.Backoff, position, len(q.Successors))
		}
	}
	f.until = n.now.Plus(wait)
}

// successorDelay returns Kafka's election backoff for the successor at a position of 1 or more.
func successorDelay(limit time.Duration, position, count int) time.Duration {
	return min(limit, limit>>(count-1)<<(position-1))
}
