package quorum

import (
	"fmt"
	"slices"

	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/peer"
	"odradek/core/task"
)

// VoterSet is a voter set and the log offset at which it takes effect.
type VoterSet struct {
	From  kafka.Offset
	Nodes []record.VoterNode
}

// contact is another node, and the connection to it.
type contact struct {
	id   kafka.BrokerID
	peer *peer.Peer
}

// Voters returns the latest voter set in the log, committed or not. The caller must not modify it.
func (q *Quorum) Voters() []record.VoterNode {
	if last := len(q.Sets) - 1; last >= 0 {
		return q.Sets[last].Nodes
	}
	return q.First
}

// Dynamic reports whether the voter set comes from the log (KIP-853) rather than the configuration.
// Only the log has directory IDs.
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

// recordDirectory records the directory ID in another voter's Fetch request.
func (q *Quorum) recordDirectory(id kafka.BrokerID, directory kafka.TopicID) {
	if id != q.Self.ID &&
		slices.ContainsFunc(q.Voters(), func(v record.VoterNode) bool { return v.ID == id }) {
		q.directories[id] = directory
	}
}

// DirectoryHeard returns the directory ID in a voter's last Fetch request, or zero if that voter
// has not fetched. For this node's ID it returns its own directory ID.
func (q *Quorum) DirectoryHeard(id kafka.BrokerID) kafka.TopicID { return q.directories[id] }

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

// Address returns the address of a node's controller listener. The current leader hint takes
// precedence over the voter set.
func (q *Quorum) Address(id kafka.BrokerID) (env.Address, bool) {
	if q.hasCurrentHint(id) {
		return env.Address(q.leaderHint.at.Address()), true
	}
	for _, v := range q.Voters() {
		if v.ID == id {
			return q.AddressOf(v)
		}
	}
	if q.leaderHint.at.ID == id && q.leaderHint.at.Host != "" {
		return env.Address(q.leaderHint.at.Address()), true
	}
	return "", false
}

// AddressOf returns the voter's endpoint for this node's listener name, or else its first endpoint.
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

// contact returns the client for a node, or nil if its address is unknown.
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

// VotersAppended records that the log has a VotersRecord at the given offset.
func (q *Quorum) VotersAppended(at kafka.Offset, nodes []record.VoterNode) {
	q.truncateVoters(at)
	q.Sets = append(q.Sets, VoterSet{at, nodes})
	q.priorityEvents = append(q.priorityEvents,
		&raft.VotersAppended{At: at, Voters: identitiesOf(nodes)})
	q.events.Put(nil) // wake Run
}

// truncateVoters removes the voter sets at and after an offset.
func (q *Quorum) truncateVoters(to kafka.Offset) {
	q.Sets = slices.DeleteFunc(q.Sets, func(s VoterSet) bool { return s.From >= to })
}

// VotersIn returns the voter set in a batch, or nil if it has none.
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

// Add adds a voter. It returns when the change is committed or rejected.
func (q *Quorum) Add(t *task.Task, node record.VoterNode) kafka.ErrorCode {
	return q.changeTo(t, node, &raft.Change{Add: identityOf(node)})
}

// Update changes a voter's endpoints. It returns when the change is committed or rejected.
func (q *Quorum) Update(t *task.Task, node record.VoterNode) kafka.ErrorCode {
	return q.changeTo(t, node, &raft.Change{Update: identityOf(node)})
}

// changeTo performs a change that adds or updates node.
func (q *Quorum) changeTo(t *task.Task, node record.VoterNode,
	change *raft.Change) kafka.ErrorCode {
	q.changing = append(q.changing, node)
	defer func() {
		q.changing = slices.DeleteFunc(q.changing,
			func(v record.VoterNode) bool { return identityOf(v) == identityOf(node) })
	}()
	return q.change(t, change)
}

// Remove removes a voter. It returns when the change is committed or rejected.
func (q *Quorum) Remove(t *task.Task, voter record.Voter) kafka.ErrorCode {
	return q.change(t, &raft.Change{Remove: identityOf(record.VoterNode{Voter: voter})})
}

func (q *Quorum) change(t *task.Task, change *raft.Change) kafka.ErrorCode {
	if q.Leads() && !q.Reconfigurable() {
		return kafka.ErrUnsupportedVersion
	}
	change.Tag = q.addPending()
	q.events.Put(change)
	return q.awaitResponse(t, change.Tag).Code
}

// appendVoters makes the Machine append the new voter set.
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
