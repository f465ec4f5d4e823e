package raft

import "odradek/core/kafka"

// poll requests and counts votes or pre-votes, including the node's own.
type poll struct {
	voters []ballot
	// all is the size of the voter set. own is 1 if this node is a voter, and otherwise 0.
	all, own int
	pre      bool
	until    kafka.Instant
}

// ballot is one voter's response.
type ballot struct {
	id                kafka.BrokerID
	granted, rejected bool
}

func newPoll(n *Node, pre bool) poll {
	p := poll{pre: pre, until: n.randomDeadline(n.electionTimeout()), all: len(n.voters())}
	if n.isVoter() {
		p.own = 1
	}
	for _, v := range n.peers {
		p.voters = append(p.voters, ballot{id: v.ID})
	}
	return p
}

// requestVotes sends a Vote to each voter that has not responded.
func (p *poll) requestVotes(n *Node) {
	for _, b := range p.voters {
		if !b.granted && !b.rejected {
			n.send(b.id, &Vote{Epoch: n.state.Epoch, Candidate: n.Self, Last: n.Log.Durable(), Pre: p.pre})
		}
	}
}

// count records a response.
func (p *poll) count(e *ResponseReceived) {
	q, ok := e.Request.(*Vote)
	if !ok || q.Pre != p.pre || e.Response.Code != kafka.None {
		return
	}
	for i := range p.voters {
		if b := &p.voters[i]; b.id == e.From {
			b.granted, b.rejected = e.Response.Granted, !e.Response.Granted
		}
	}
}

// won reports whether a majority has granted the vote.
func (p *poll) won() bool {
	granted := p.own
	for _, b := range p.voters {
		if b.granted {
			granted++
		}
	}
	return granted > p.all/2
}

func (p *poll) lost() bool {
	open := p.own
	for _, b := range p.voters {
		if !b.rejected {
			open++
		}
	}
	return open <= p.all/2
}
