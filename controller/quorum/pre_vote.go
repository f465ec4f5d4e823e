package quorum

import (
	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/peer"
	"odradek/core/task"
)

// emulatePreVote emulates a pre-vote for a voter that does not support it, such as Kafka 3.9. The
// pre-vote counts as granted if the voter responds to a Fetch and is not the leader, because such a
// voter would join any election. As with a real pre-vote, an isolated node gets no responses and so
// does not raise its epoch.
func (q *Quorum) emulatePreVote(t *task.Task, to *peer.Peer, id kafka.BrokerID, vote *raft.Vote,
	deadline kafka.Instant) (*raft.Response, error) {
	fetched, err := q.exchange(t, to, &raft.Send{To: id, Request: &raft.Fetch{Epoch: vote.Epoch,
		From: vote.Candidate, Last: vote.Last, HighWatermark: kafka.NoOffset}}, deadline)
	if err != nil {
		return nil, err
	}
	return preVoteFrom(fetched), nil
}

func preVoteFrom(fetched *raft.Response) *raft.Response {
	response := &raft.Response{Code: fetched.Code, Epoch: fetched.Epoch, Leader: fetched.Leader}
	if response.Code == kafka.ErrNotLeaderOrFollower || response.Code == kafka.ErrUnknownLeaderEpoch {
		response.Code, response.Granted = kafka.None, true
	}
	return response
}
