package quorum

import (
	"errors"
	"slices"

	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/peer"
	"odradek/core/task"
)

// A node that continues without a majority of its voters forks the metadata history. Raft cannot
// reconcile the two branches: the branch with the higher epoch would overwrite the other, and with
// equal epochs Raft would not notice that the records differ. So a fork skips millions of epochs,
// which starts a new generation. Nodes of different generations reject each other. The epoch is
// durable and part of every message, so detecting a fork needs neither a high watermark nor a new
// field.
//
// A new cluster ID would also separate the branches, but clients and surviving brokers would reject
// it. Epochs have 31 bits, so a cluster can be forked only a few hundred times.

// GenerationGap is the minimum distance between epochs of different generations.
const GenerationGap = 1 << 20

// orphanTimeouts is the number of fetch timeouts that an observer must spend without a leader
// before it follows a later generation.
const orphanTimeouts = 5

// ForkEpoch returns the first epoch of a fork that follows the epoch last. Each surviving voter has
// its own rank, counted from 0, so that two survivors that fork the same quorum get different
// generations.
func ForkEpoch(last kafka.LeaderEpoch, rank int) kafka.LeaderEpoch {
	return last + kafka.LeaderEpoch(2*GenerationGap*(1+rank))
}

// isFork reports whether a peer's epoch belongs to another generation. A node with an empty log has
// no history to protect and may join a later generation, unless that log replaces a corrupt one
// whose epoch is known.
func (q *Quorum) isFork(epoch kafka.LeaderEpoch) bool {
	ahead := int64(epoch) - int64(q.Epoch())
	hasHistory := q.Log.LogEndOffset() > 0 || q.Loss.Log.End > 0 && q.Epoch() > 0
	return epoch >= 0 && ahead <= -GenerationGap || ahead >= GenerationGap && hasHistory
}

// keepOldCopy is appended to log messages that advise restarting with an empty log directory.
const keepOldCopy = "keep the old directories, which may have the only replica of a partition"

// rejectsFork is like isFork, but also logs the fork. Callers reject a request from a fork with
// INCONSISTENT_CLUSTER_ID, because that response carries no epoch. If it carried a higher epoch, an
// Apache Kafka node would adopt that epoch.
func (q *Quorum) rejectsFork(from kafka.BrokerID, epoch kafka.LeaderEpoch) bool {
	if !q.isFork(epoch) {
		return false
	}
	if epoch < q.Epoch() {
		q.World.Log.Warn("rejected a node whose metadata predates the recovery of this quorum",
			"broker", from, "epoch", epoch,
			"remedy", "if it is a lost voter, restart it with an empty log directory; "+keepOldCopy)
	} else {
		q.World.Log.Error("rejected a node that forked the metadata by --lost-voters or a takeover",
			"broker", from, "epoch", epoch, "remedy", "keep one side and restart the nodes of the other "+
				"with empty log directories; a surviving voter needs the same --lost-voters instead; "+
				keepOldCopy)
	}
	return true
}

// isOrphan reports whether this node is an observer that has lost its quorum.
func (q *Quorum) isOrphan() bool {
	isSelf := func(v record.VoterNode) bool { return q.Self.Is(identityOf(v)) }
	// If the latest voter set is not committed, this node's removal from it may still be undone by a
	// truncation.
	uncertain := len(q.Sets) > 0 && q.Sets[len(q.Sets)-1].From >= q.HighWatermark()
	return !q.Votes() && !(uncertain && q.everVoted(isSelf)) &&
		q.World.Loop.Now().Since(q.fetched) >= orphanTimeouts*kafka.Milliseconds(q.Cluster.FetchMs)
}

// everVoted reports whether any known voter set has a matching voter.
func (q *Quorum) everVoted(match func(record.VoterNode) bool) bool {
	return slices.ContainsFunc(q.First, match) || slices.ContainsFunc(q.Sets,
		func(s VoterSet) bool { return slices.ContainsFunc(s.Nodes, match) })
}

var errOtherQuorum = errors.New("the peer belongs to another quorum")

// exchangeWithin is like exchange, but fails if the peer belongs to another cluster or generation.
func (q *Quorum) exchangeWithin(t *task.Task, to *peer.Peer, e *raft.Send,
	deadline kafka.Instant) (*raft.Response, error) {
	response, err := q.exchange(t, to, e, deadline)
	rejected := err == nil && response.Code == kafka.ErrInconsistentClusterID
	if rejected {
		// The peer is either in another cluster or in a fork of this one. Send a Fetch at offset 0 to
		// find out: a node of this cluster responds to that with its epoch, whatever its generation.
		response, err = q.exchange(t, to, &raft.Send{To: e.To, Request: &raft.Fetch{From: q.Self}},
			deadline)
	}
	if err != nil {
		return nil, err
	}
	_, fetched := e.Request.(*raft.Fetch)
	fetched = fetched && response.Code == kafka.None
	switch {
	case response.Code == kafka.ErrInconsistentClusterID:
		q.World.Log.Error("a controller rejects this node's cluster ID", "broker", e.To,
			"address", to.Address(), "cluster_id", q.ClusterID, "remedy", clusterIDRemedy)
	case response.Epoch > q.Epoch() && q.isFork(response.Epoch) && q.isOrphan():
		q.World.Log.Warn("following a recovered quorum", "broker", e.To, "epoch", response.Epoch)
		return response, nil
	case q.rejectsFork(e.To, response.Epoch), rejected:
	case fetched && response.Leader != e.To:
		q.World.Log.Warn("another node responds at a voter's address", "broker", e.To,
			"address", to.Address(), "leader", response.Leader)
		response.Code = kafka.ErrNotLeaderOrFollower
		return response, nil
	default:
		if fetched {
			q.fetched = t.Now()
		}
		delete(q.outsiders, e.To)
		return response, nil
	}
	q.outsiders[e.To] = true
	return nil, errOtherQuorum
}

// Outsider reports whether a leader may belong to another cluster, generation or history. That is
// so if the leader's last response showed such a mismatch, or if this process has not yet fetched
// from the leader.
func (q *Quorum) Outsider(id kafka.BrokerID) bool {
	return q.outsiders[id] || q.HighWatermark() == kafka.NoOffset || q.isUnverifiedLeader(id)
}
