package observe

import (
	"strings"

	"odradek/controller/raft"
)

// Quorum returns the state of the controller quorum.
func (o *Observer) Quorum() Quorum {
	q := Quorum{Epoch: o.electedEpoch, Voters: []Voter{}}
	for _, n := range o.nodes {
		if !n.isVoter {
			continue
		}
		v := n.voter
		v.Node = n.Name()
		switch {
		case !n.Up():
			v.Role = string(Down)
		case n.Quorum() == nil && n.Serves(): // a standalone node is its own controller, without Raft
			v.Role = raft.Leader.String()
			v.Leader = v.Node
			q.Leader = v.Node
		case n.Quorum() == nil:
			v.Role = string(Starting)
		}
		if n == o.elected && v.leads() {
			q.Leader = v.Node
		}
		q.Voters = append(q.Voters, v)
	}
	return q
}

func (v Voter) leads() bool { return v.Role == raft.Leader.String() }

func (o *Observer) sampleVoter(n *nodeView) {
	q := n.Quorum()
	if q == nil {
		n.voter.Role = string(Starting)
		return
	}
	o.sampleRaft(n, q)
	before := n.voter
	n.voter = Voter{
		Role:          q.Role().String(),
		Epoch:         int32(q.Epoch()),
		Leader:        o.name(q.Leader()),
		LogEndOffset:  int64(q.Log.LogEndOffset()),
		HighWatermark: int64(max(q.HighWatermark(), 0)),
	}
	if n.voter.Epoch == before.Epoch {
		// Raft needs a vote only until the leader is known, but a reader still wants to see it.
		n.voter.VotedFor = before.VotedFor
	}
	if stored := q.AnnouncedState(); stored.Epoch == q.Epoch() && stored.Voted != raft.NoVoter() {
		n.voter.VotedFor = o.name(stored.Voted.ID)
	}
	switch {
	case n.voter.leads() && n.voter.Epoch > o.electedEpoch:
		o.elected = n
		o.electedEpoch = n.voter.Epoch
		o.narrateElection(n)
	case before.leads() && !n.voter.leads() && len(o.nodes) > 1:
		o.narrate(KindQuorum, n.Name(), "steps down as the controller of quorum epoch %d", before.Epoch)
	}
}

// narrateElection is silent for a sole voter, whose election is a formality.
func (o *Observer) narrateElection(winner *nodeView) {
	var supporters []string
	for _, n := range o.nodes {
		voted := n.voter.Epoch == winner.voter.Epoch && n.voter.VotedFor == winner.Name()
		if voted || n == winner {
			supporters = append(supporters, n.Name())
		}
	}
	if !winner.Quorum().SoleVoter() {
		o.narrate(KindQuorum, winner.Name(), "is elected controller in quorum epoch %d (votes: %s)",
			winner.voter.Epoch, strings.Join(supporters, ", "))
	}
}
