package raft

import (
	"slices"

	"odradek/core/kafka"
)

// resigned is a former leader that sends EndQuorumEpoch to the voters. It never leads the same
// epoch again, because it may have lost records that it appended.
type resigned struct {
	until kafka.Instant
	// notified lists the voters that have responded to EndQuorumEpoch.
	notified   []kafka.BrokerID
	successors []kafka.BrokerID
}

func newResigned(n *Node) *resigned {
	if len(n.peers) == 0 {
		return &resigned{until: n.now} // a sole voter has no successor to wait for
	}
	return &resigned{until: n.randomDeadline(n.Timing.Election)}
}

func (*resigned) name() Role { return Resigned }

func (*resigned) vote(n *Node, q *Vote) bool { return q.Pre && !q.Last.before(n.Log.Durable()) }

func (r *resigned) onResponse(_ *Node, e *ResponseReceived) {
	if _, ok := e.Request.(*End); ok {
		r.notified = append(r.notified, e.From)
	}
}

func (r *resigned) tick(n *Node) {
	if n.now >= r.until {
		n.enterEpoch(n.state.Epoch+1, kafka.NoBroker)
		n.role.tick(n)
		return
	}
	for _, v := range n.peers {
		if !slices.Contains(r.notified, v.ID) {
			n.send(v.ID, &End{Epoch: n.state.Epoch, Leader: n.Self.ID, Successors: r.successors})
		}
	}
}

func (r *resigned) wake(*Node) kafka.Instant { return r.until }
