package quorum

import (
	"errors"
	"fmt"

	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

const clusterIDRemedy = "compare cluster.id in the meta.properties of both nodes; correct the " +
	"addresses, or restart the wrong node with an empty log directory and the cluster's settings"

// isOtherCluster reports whether a request is from another cluster, and logs it if so. A request
// without a cluster ID is trusted.
func (q *Quorum) isOtherCluster(id *string) bool {
	if id == nil || *id == q.ClusterID {
		return false
	}
	q.World.Log.Warn("rejected a request with another cluster ID", "cluster_id", q.ClusterID,
		"peer_cluster_id", fmt.Sprintf("%.64s", *id), "remedy", clusterIDRemedy)
	return true
}

// SoleVoter reports whether this node is the whole voter set.
func (q *Quorum) SoleVoter() bool { return len(q.Voters()) == 1 && q.Votes() }

// rejectsElection reports whether a candidate or leader belongs to another quorum with the same
// cluster ID, and logs it if so. A sole voter rejects unknown nodes, because it would know of any
// voter that had been added.
func (q *Quorum) rejectsElection(from, epoch int32) bool {
	id := kafka.BrokerID(from)
	if q.SoleVoter() && !q.everVoted(func(v record.VoterNode) bool { return v.ID == id }) {
		q.World.Log.Warn("rejected an election request from outside the voter set", "broker", id,
			"remedy", "restart that node with an empty log directory and --join")
		return true
	}
	return q.rejectsFork(id, kafka.LeaderEpoch(epoch))
}

// countMisaddressed counts the requests to a sole voter that have its node ID but another directory
// ID.
func (q *Quorum) countMisaddressed(id int32, directory [16]byte) {
	if q.SoleVoter() && kafka.BrokerID(id) == q.Self.ID && !q.isAddressed(id, directory) {
		q.misaddressed++
	}
}

// Misaddressed returns the number of requests that this node has received, as a sole voter, from a
// quorum that knows it by another directory ID.
func (q *Quorum) Misaddressed() int { return q.misaddressed }

// ErrSnapshot is wrapped by Machine.Install when the leader's snapshot is invalid.
var ErrSnapshot = errors.New("invalid snapshot")

// logRejected logs that a response of the leader was not applied.
func (q *Quorum) logRejected(leader kafka.BrokerID, reason any) {
	q.World.Log.Error("rejected metadata from the quorum leader", "leader", leader, "error", reason,
		"remedy", "if the leader runs on an old or forked log directory, restart it with an empty one; "+
			keepOldCopy)
}

// checkBatches validates fetched batches before any of them is appended. The metadata log has no
// gaps and no producers.
func checkBatches(request raft.Request, response *raft.Response) error {
	fetch, is := request.(*raft.Fetch)
	if !is {
		return nil
	}
	next, rest := fetch.Last.End, response.Records
	for range response.Batches {
		b, more, err := batch.Next(rest)
		if err != nil {
			return err
		}
		if b.BaseOffset() != next || b.NextOffset() <= next || b.ProducerID() >= 0 {
			return fmt.Errorf("expected a metadata batch at offset %d, got offsets %d to %d of producer %d",
				next, b.BaseOffset(), b.LastOffset(), b.ProducerID())
		}
		if _, err := VotersIn(b); err != nil {
			return fmt.Errorf("batch at offset %d: %w", next, err)
		}
		next, rest = b.NextOffset(), more
	}
	return nil
}
