package quorum

import (
	"fmt"
	"slices"

	"odradek/broker/peer"
	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// VoterSet is who votes from an offset of the log on.
type VoterSet struct {
	From  kafka.Offset
	Nodes []record.VoterNode
}

// contact is another node, and the connection to it.
type contact struct {
	id   kafka.BrokerID
	peer *peer.Peer
}

// Voters are who votes, by the newest record of the log that says so, committed or not. Nobody may
// change them.
func (q *Quorum) Voters() []record.VoterNode {
	if last := len(q.Sets) - 1; last >= 0 {
		return q.Sets[last].Nodes
	}
	return q.First
}

// Dynamic reports whether the log says who votes, and not the settings (KIP-853). Only the log
// names directories.
func (q *Quorum) Dynamic() bool { return len(q.Cluster.Voters) == 0 || q.Reconfigurable() }

// Reconfigurable reports whether the voters have directory IDs, as with kraft.version 1. Unlike
// Dynamic, it is false on a node that has found a static quorum through its bootstrap servers.
func (q *Quorum) Reconfigurable() bool {
	return slices.ContainsFunc(q.Voters(),
		func(v record.VoterNode) bool { return v.DirectoryID != record.UUID{} })
}

// Votes reports whether this node is a voter.
func (q *Quorum) Votes() bool {
	return slices.ContainsFunc(q.Voters(),
		func(v record.VoterNode) bool { return q.Self.Is(identityOf(v)) })
}

// hearDirectory takes in the directory that a node names in a Fetch, if it is another voter.
func (q *Quorum) hearDirectory(id kafka.BrokerID, directory kafka.TopicID) {
	if id != q.Self.ID &&
		slices.ContainsFunc(q.Voters(), func(v record.VoterNode) bool { return v.ID == id }) {
		q.directories[id] = directory
	}
}

// DirectoryHeard is the directory of this node, or the one that a voter has named when it fetched
// here last; zero if it has not.
func (q *Quorum) DirectoryHeard(id kafka.BrokerID) kafka.TopicID { return q.directories[id] }

// identityOf is who a voter is.
func identityOf(v record.VoterNode) raft.Voter {
	return raft.Voter{ID: v.ID, Directory: kafka.TopicID(v.DirectoryID)}
}

func identitiesOf(nodes []record.VoterNode) []raft.Voter {
	var all []raft.Voter
	for _, v := range nodes {
		all = append(all, identityOf(v))
	}
	return all
}

// Address is where the controller of a node listens: by what was heard of the present leader, or
// else by what the log says of a voter.
func (q *Quorum) Address(id kafka.BrokerID) (env.Address, bool) {
	if q.holds(id) {
		return env.Address(q.hearsay.at.Address()), true
	}
	for _, v := range q.Voters() {
		if v.ID == id {
			return q.AddressOf(v)
		}
	}
	if q.hearsay.at.ID == id && q.hearsay.at.Host != "" {
		return env.Address(q.hearsay.at.Address()), true
	}
	return "", false
}

// AddressOf is the endpoint of a voter that has the name of this node's listener, or the first.
func (q *Quorum) AddressOf(v record.VoterNode) (env.Address, bool) {
	if len(v.Endpoints) == 0 {
		return "", false
	}
	at := &v.Endpoints[0]
	for i := range v.Endpoints {
		if v.Endpoints[i].Name == q.Cluster.Controllers.Name {
			at = &v.Endpoints[i]
		}
	}
	return env.Address(config.JoinHostPort(at.Host, at.Port)), true
}

// contact returns the connection to a node; nil if nobody knows where it is.
func (q *Quorum) contact(id kafka.BrokerID) *peer.Peer {
	at, known := q.Address(id)
	if !known {
		return nil
	}
	for i := range q.contacts {
		c := &q.contacts[i]
		if c.id == id && c.peer.Address() != at {
			c.peer.Close()
			c.peer = q.dial(id, at)
		}
		if c.id == id {
			return c.peer
		}
	}
	q.contacts = append(q.contacts, contact{id, q.dial(id, at)})
	return q.contacts[len(q.contacts)-1].peer
}

// VotersAppended takes in that the log has a record of who votes at an offset.
func (q *Quorum) VotersAppended(at kafka.Offset, nodes []record.VoterNode) {
	q.forgetVoters(at)
	q.Sets = append(q.Sets, VoterSet{at, nodes})
	q.ahead = append(q.ahead, &raft.VotersAppended{At: at, Voters: identitiesOf(nodes)})
	q.events.Put(nil) // it may be waiting for something to happen
}

// forgetVoters takes back the sets of records that are cut off.
func (q *Quorum) forgetVoters(to kafka.Offset) {
	q.Sets = slices.DeleteFunc(q.Sets, func(s VoterSet) bool { return s.From >= to })
}

// VotersIn returns who votes by a batch of the log; nil if it says nothing of that.
func VotersIn(b batch.Batch) ([]record.VoterNode, error) {
	if !b.IsControl() {
		return nil, nil
	}
	records := b.Records(batch.Limits{})
	for records.Next() {
		r := records.Record()
		control, err := record.ParseControl(r.Key, r.Value)
		if err != nil {
			return nil, err
		}
		if voters, is := control.(*record.Voters); is {
			if len(voters.Voters) == 0 {
				return nil, fmt.Errorf("%w: an empty voter set", record.ErrMalformed)
			}
			return voters.Voters, nil
		}
	}
	return nil, records.Err()
}

// Add has a node become a voter. It returns when that is committed, or refused.
func (q *Quorum) Add(t *task.Task, node record.VoterNode) kafka.ErrorCode {
	return q.changeTo(t, node, &raft.Change{Add: identityOf(node)})
}

// Update writes down where a voter listens now. It returns as Add does.
func (q *Quorum) Update(t *task.Task, node record.VoterNode) kafka.ErrorCode {
	return q.changeTo(t, node, &raft.Change{Update: identityOf(node)})
}

// changeTo makes a change after which the voters have a node as it is given.
func (q *Quorum) changeTo(t *task.Task, node record.VoterNode,
	change *raft.Change) kafka.ErrorCode {
	q.changing = append(q.changing, node)
	defer func() {
		q.changing = slices.DeleteFunc(q.changing,
			func(v record.VoterNode) bool { return identityOf(v) == identityOf(node) })
	}()
	return q.change(t, change)
}

// Remove has a voter become none. It returns as Add does.
func (q *Quorum) Remove(t *task.Task, voter record.Voter) kafka.ErrorCode {
	return q.change(t, &raft.Change{Remove: identityOf(record.VoterNode{Voter: voter})})
}

func (q *Quorum) change(t *task.Task, change *raft.Change) kafka.ErrorCode {
	if q.Leads() && !q.Reconfigurable() {
		return kafka.ErrUnsupportedVersion
	}
	change.Tag = q.nextQuestion()
	q.events.Put(change)
	return q.answerTo(t, change.Tag).Code
}

// appendVoters has the Machine write down who is to vote.
func (q *Quorum) appendVoters(e *raft.AppendVoters) {
	var nodes []record.VoterNode
	for _, wanted := range e.Voters {
		for _, v := range slices.Concat(q.changing, q.Voters()) {
			if identityOf(v) == wanted {
				nodes = append(nodes, v)
				break
			}
		}
	}
	q.Machine.AppendVoters(nodes)
}
