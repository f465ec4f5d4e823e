package raft

import (
	"math"
	"slices"
	"time"

	"odradek/core/kafka"
)

// VoterSet is who votes from an offset of the log on.
type VoterSet struct {
	From   kafka.Offset
	Voters []Voter
}

// observerPatience is how long ago a node may have had the whole log that is to become a voter.
const observerPatience = time.Hour

// voters are who votes. A set holds from the moment at which it is in the log: whoever waited for
// its commit could commit it by a majority of the old voters and lead by one of the new.
func (n *Node) voters() []Voter {
	if last := len(n.Sets) - 1; last >= 0 {
		return n.Sets[last].Voters
	}
	return n.Voters
}

// votes reports whether the node is a voter.
func (n *Node) votes() bool { return slices.ContainsFunc(n.voters(), n.Self.Is) }

// stands reports whether the node stands for election: also one that is to be removed by a record
// that may not be committed. It may be the only one that has the record, and then the others can't
// elect a leader without its vote, nor by it.
func (n *Node) stands() bool {
	if n.Loss != (Loss{}) {
		return false
	}
	if n.votes() {
		return true
	}
	last := len(n.Sets) - 1
	if last < 0 || n.Sets[last].From < n.highWatermark {
		return false
	}
	before := n.Voters
	if last > 0 {
		before = n.Sets[last-1].Voters
	}
	return slices.ContainsFunc(before, n.Self.Is)
}

// meetPeers takes in who votes.
func (n *Node) meetPeers() {
	n.peers = slices.DeleteFunc(slices.Clone(n.voters()), n.Self.Is)
	switch r := n.role.(type) {
	case *leader:
		r.meetVoters(n)
	case *follower:
		r.hear(n)
	}
}

// forgetVoters takes back the sets of records that are truncated.
func (n *Node) forgetVoters(to kafka.Offset) {
	kept := len(n.Sets)
	for kept > 0 && n.Sets[kept-1].From >= to {
		kept--
	}
	if kept < len(n.Sets) {
		n.Sets = n.Sets[:kept:kept]
		n.meetPeers()
	}
}

// meetVoters sorts the nodes that the leader knows into voters and observers.
func (l *leader) meetVoters(n *Node) {
	known := slices.Concat(l.followers, l.observers)
	l.followers, l.observers = nil, nil
	for _, v := range n.peers {
		f := progress{voter: v, end: kafka.NoOffset, heard: n.now}
		if at := slices.IndexFunc(known, func(p progress) bool { return p.voter.Is(v) }); at >= 0 {
			f = known[at]
			f.voter = v
			known = slices.Delete(known, at, at+1)
		}
		l.followers = append(l.followers, f)
	}
	l.observers = known
}

// progressOf finds a node by who it is, and takes up one that is not known.
func (l *leader) progressOf(v Voter) *progress {
	for _, list := range [][]progress{l.followers, l.observers} {
		for i := range list {
			if list[i].voter.Is(v) {
				return &list[i]
			}
		}
	}
	l.observers = append(l.observers, progress{voter: v})
	return &l.observers[len(l.observers)-1]
}

// pendingChange is a change of voters that is under way.
type pendingChange struct {
	tag int
	// end is what has to be committed for it to be; more than there can be until it is appended.
	end kafka.Offset
}

// change begins a change of the voters: one at a time, so that each majority of the old set has a
// node in common with each of the new one; and only when the leader has committed something in its
// own epoch, or an earlier leader may have begun another change that this one does not know.
func (l *leader) change(n *Node, e *Change) {
	if l.pending != nil || n.highWatermark <= l.begin ||
		len(n.Sets) > 0 && n.Sets[len(n.Sets)-1].From >= n.highWatermark {
		n.reply(e.Tag, kafka.ErrRequestTimedOut)
		return
	}
	next := slices.Clone(n.voters())
	if e.Update != (Voter{}) {
		if !slices.ContainsFunc(next, e.Update.Is) {
			n.reply(e.Tag, kafka.ErrVoterNotFound)
			return
		}
	} else if e.Add != (Voter{}) {
		if slices.ContainsFunc(next, func(v Voter) bool { return v.ID == e.Add.ID }) {
			n.reply(e.Tag, kafka.ErrDuplicateVoter)
			return
		}
		f := l.progressOf(e.Add)
		if f.caughtUp == 0 || n.now > f.caughtUp.Plus(observerPatience) {
			n.reply(e.Tag, kafka.ErrRequestTimedOut)
			return
		}
		next = append(next, e.Add)
	} else {
		next = slices.DeleteFunc(next, func(v Voter) bool { return v == e.Remove })
		if len(next) == len(n.voters()) || len(next) == 0 {
			n.reply(e.Tag, kafka.ErrVoterNotFound)
			return
		}
	}
	l.pending = &pendingChange{tag: e.Tag, end: math.MaxInt64}
	n.do(&AppendVoters{next})
}

// settleChange responds to the request for a committed change. A leader that is not a voter
// resigns once its removal is committed, also if it was elected after that removal was appended.
func (l *leader) settleChange(n *Node) {
	if l.pending != nil && n.highWatermark >= l.pending.end {
		n.reply(l.pending.tag, kafka.None)
		l.pending = nil
	}
	if l.pending == nil && !n.stands() {
		l.resign(n)
	}
}
