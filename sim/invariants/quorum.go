package invariants

import (
	"slices"

	"odradek/controller/quorum"
	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/sim/exempt"
	"odradek/sim/server"
)

// Exemption from R-EpochMonotonic: A node that is not a controller may lose its quorum epoch with a
// corrupt file, or if it crashes while it replaces a corrupt metadata log. It never votes.
var observerLosesEpoch = exempt.New("observer-loses-epoch")

// checkQuorum checks a node's announced epoch and vote against all earlier announcements.
func (c *Checker) checkQuorum(n *server.Node, now raft.State) {
	leads := now.Leader == n.ID
	if other, known := c.led[now.Epoch]; leads && known && other != n.ID {
		c.violation("R-ElectionSafety", "An epoch of the quorum has one leader at most.", n,
			"it leads epoch %d, as node %d did", now.Epoch, other)
	} else if leads {
		c.led[now.Epoch] = n.ID
	}
	before := c.announced[n.ID]
	switch {
	case now.Epoch < before.Epoch && !observerLosesEpoch.Excuses(c.config.World, c.forgetful[n.ID]):
		c.violation("R-EpochMonotonic", "A node never goes back to an earlier epoch of the quorum.", n,
			"it is in epoch %d, and was in %d", now.Epoch, before.Epoch)
	case now.Epoch == before.Epoch && before.Epoch > 0 && before.Voted != raft.NoVoter() &&
		!now.Voted.Is(before.Voted) && now.Leader == kafka.NoBroker:
		c.violation("R-VotePersist", "A node votes at most once per epoch and persists its vote.", n,
			"in epoch %d it has voted for %d, and now for %d", now.Epoch, before.Voted.ID, now.Voted.ID)
	}
	c.announced[n.ID] = now
	delete(c.forgetful, n.ID)
}

// checkQuorumLeader checks the commits and voter changes of a quorum leader.
func (c *Checker) checkQuorumLeader(n *server.Node, q *quorum.Quorum) {
	if !q.Leads() {
		return
	}
	epoch, committed := q.Epoch(), q.HighWatermark()
	if _, known := c.inherited[epoch]; !known {
		c.inherited[epoch] = committed
	}
	if at := c.newest.Provenance(); at.LeaderEpoch < epoch && q.Log.LogEndOffset() <= at.LastOffset {
		c.violation("R-LeaderCompleteness", "A quorum leader has all previously committed records.",
			n, "in epoch %d its log ends at %d, and offset %d was committed in epoch %d", epoch,
			q.Log.LogEndOffset(), at.LastOffset, at.LeaderEpoch)
	}
	c.checkController(n, q)
	last := q.Log.EpochAt(committed - 1)
	if committed > c.inherited[epoch] && last >= 0 && last < epoch {
		c.violation("R-OwnTermCommit",
			"A quorum leader commits records of earlier epochs only with a record of its own epoch.", n,
			"in epoch %d it has committed up to %d, which is of epoch %d", epoch, committed, last)
	}
	pending := 0
	for _, set := range q.Sets {
		if set.From < committed {
			continue
		}
		if pending++; last >= 0 && last < epoch && q.Log.EpochAt(set.From) == epoch {
			c.violation("R-ReconfigAfterOwnCommit",
				"A quorum leader changes the voter set only after a commit in its own epoch.", n,
				"in epoch %d it has appended such a change, and has committed up to %d, which is of epoch %d",
				epoch, committed, last)
		}
	}
	if pending > 1 && last == epoch {
		c.violation("R-OnePendingReconfig", "At most one voter change is uncommitted.", n,
			"%d changes are not committed", pending)
	}
}

// checkController checks that a controller becomes active only after applying all records of
// earlier epochs, and that its metadata includes all records that it has committed since.
func (c *Checker) checkController(n *server.Node, q *quorum.Quorum) {
	if len(n.Shards()) == 0 {
		return
	}
	next, decides := n.Shards()[0].DecidesFrom()
	if own := n.Shards()[0].ProposedMetadata(); own != nil && own.Provenance().LastOffset < next-1 {
		c.violation("R-DecidesOnLatest", "The active controller's metadata includes every committed "+
			"record, and so the current voter set.", n,
			"it ends at offset %d, but offset %d is committed", own.Provenance().LastOffset, next-1)
	}
	if !decides || next >= q.Log.LogEndOffset() {
		return
	}
	if epoch := q.Log.EpochAt(next); epoch >= 0 && epoch < q.Epoch() {
		c.violation("R-ReplayBeforeDeciding", "The active controller has applied all records of "+
			"earlier epochs.",
			n, "it is active in epoch %d without having applied offset %d of epoch %d",
			q.Epoch(), next, epoch)
	}
}

// checkMajorities checks that a quorum leader resigns when a majority stops fetching; otherwise its
// clients would never find the new leader. It runs only between turns of the leader's event loop,
// because during a turn the leader may not have checked its timer yet.
func (c *Checker) checkMajorities() {
	for _, n := range c.config.Nodes {
		if q := c.quorumOf(n); q != nil && q.Leads() && q.Idle() {
			c.checkMajority(n, q)
		}
	}
}

func (c *Checker) checkMajority(n *server.Node, q *quorum.Quorum) {
	timeout := 3*kafka.Milliseconds(q.Cluster.FetchMs)/2 + timerLateMax
	now, fetching, voters, followers := q.World.Loop.Now(), 0, q.Voters(), q.Followers()
	for _, voter := range voters {
		if voter.ID == n.ID || slices.ContainsFunc(followers, func(f raft.Progress) bool {
			return f.Voter.ID == voter.ID && !f.Observer && now < f.Heard.Plus(timeout)
		}) {
			fetching++
		}
	}
	if fetching <= len(voters)/2 {
		c.violation("RL-CheckQuorum",
			"A quorum leader resigns when a majority stops fetching.",
			n, "it leads epoch %d, but of %d voters only %d have fetched within %v",
			q.Epoch(), len(voters), fetching,
			timeout)
	}
}
