package checks

import (
	"cmp"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/internal/disturbance"
)

// ControlPlane follows the quorum's leaders, to report what has disturbed metadata changes.
type ControlPlane struct {
	run    *harness.Run
	ledger *disturbance.Ledger
	// terms lists the leaders in the order of their epochs.
	terms []term
}

// term is the time for which a node has led the quorum.
type term struct {
	leader *harness.Node
	epoch  kafka.LeaderEpoch
	// voters is the latest voter set.
	voters []*harness.Node
	// active is when the leader became the active controller, and last is its last turn as leader.
	began, active, last kafka.Instant
	process             int
	ended               bool
}

// WatchControlPlane follows a run's quorum. Call it before the nodes boot.
func WatchControlPlane(r *harness.Run) *ControlPlane {
	c := &ControlPlane{run: r, ledger: r.World.Trace().Disturbances}
	r.OnBoot(func(n *harness.Node, w *env.World) {
		if w.Shards.Self() == 0 && r.Shape.Nodes > 1 {
			n.AfterTurn(0, func() { c.observe(n) })
		}
	})
	return c
}

func (c *ControlPlane) observe(n *harness.Node) {
	q, t, now := n.Quorum(), c.latest(), c.run.World.Now()
	if q != nil && q.Leads() && (t == nil || q.Epoch() > t.epoch) {
		c.terms = append(c.terms, term{leader: n, epoch: q.Epoch(), began: now, active: kafka.Never,
			process: n.Incarnations()})
		t = c.latest()
	}
	if t == nil || t.leader != n || t.ended {
		return
	}
	if t.ended = q == nil || n.Incarnations() != t.process; t.ended {
		return
	}
	// The last turn counts too: a leader resigns at once if a new voter set has no live majority.
	t.voters = t.voters[:0]
	for _, v := range q.Voters() {
		if voter := c.run.Cluster.Node(v.ID); voter != nil {
			t.voters = append(t.voters, voter)
		}
	}
	if t.ended = !q.Leads(); t.ended {
		return
	}
	t.last = now
	if shards := n.Shards(); t.active == kafka.Never && len(shards) > 0 {
		if _, decides := shards[0].DecidesFrom(); decides {
			t.active = now
		}
	}
}

// latest returns the term with the highest epoch, or nil.
func (c *ControlPlane) latest() *term {
	if len(c.terms) == 0 {
		return nil
	}
	return &c.terms[len(c.terms)-1]
}

// During returns what has delayed metadata changes during an interval, or their delivery to the
// given nodes. That is any disturbance of the quorum leader, of the least disturbed majority of its
// voters, and of its links to that majority and to those nodes. A time without an active controller
// counts as its next or last leader being down. The result is empty for a single node.
func (c *ControlPlane) During(from, to kafka.Instant, nodes ...*harness.Node) disturbance.Entries {
	var found disturbance.Entries
	vacant := kafka.Instant(0) // the end of the previous term
	for i := range c.terms {
		t, next := &c.terms[i], kafka.Never
		if i+1 < len(c.terms) {
			next = c.terms[i+1].began
		}
		leader := disturbance.Node(t.leader.Index())
		found = append(found, vacancy(leader, vacant, min(t.active, next)))
		if vacant = t.last; next == kafka.Never && (t.ended || !t.leader.Up()) {
			found = append(found, vacancy(leader, vacant, next))
		}
		if start, end := max(from, t.began), min(to, next); start <= end {
			found = append(found, c.ofTerm(t, start, end)...)
			for _, n := range nodes {
				found = append(found, c.ledger.During(start, end, disturbance.All, link(t.leader, n))...)
			}
		}
	}
	if len(c.terms) == 0 && c.run.Shape.Nodes > 1 {
		found = append(found, vacancy(causeNode(c.run.Cluster.All[0]), 0, kafka.Never))
	}
	return found.During(from, to, disturbance.All)
}

func vacancy(leader disturbance.Subject, from, to kafka.Instant) disturbance.Entry {
	return disturbance.Entry{Subject: leader, Kind: disturbance.Down, From: from, To: to}
}

// ofTerm returns the disturbances of a leader and of the least disturbed majority of its voters.
func (c *ControlPlane) ofTerm(t *term, from, to kafka.Instant) disturbance.Entries {
	var followers []disturbance.Entries
	for _, v := range t.voters {
		if v == t.leader {
			continue
		}
		found := c.ledger.During(from, to, disturbance.All, causeNode(v), link(t.leader, v))
		if q := v.Quorum(); q != nil && q.Dynamic() && !q.Votes() {
			// The node has a new disk, and only observes until it replaces the voter with its ID.
			found = append(found, vacancy(causeNode(v), from, to))
		}
		followers = append(followers, found)
	}
	slices.SortStableFunc(followers, func(a, b disturbance.Entries) int {
		return cmp.Compare(severity(a), severity(b))
	})
	spare := (len(t.voters) - 1) / 2
	return append(slices.Concat(followers[:max(0, len(followers)-spare)]...),
		c.ledger.During(from, to, disturbance.All, causeNode(t.leader))...)
}

// severity orders lists of disturbances. A failure outweighs any delay.
func severity(list disturbance.Entries) time.Duration {
	if list.Has(disturbance.Failures) {
		return time.Hour + list.Duration()
	}
	return list.Duration()
}

func causeNode(n *harness.Node) disturbance.Subject { return disturbance.Node(n.Index()) }

func link(a, b *harness.Node) disturbance.Subject { return disturbance.Link(a.Index(), b.Index()) }
