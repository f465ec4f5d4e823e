package quorum

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/core/wire"
)

// Vote handles a Vote request.
func (q *Quorum) Vote(t *task.Task, body *kmsg.VoteRequest) kmsg.Response {
	response := kmsg.NewPtrVoteResponse()
	if len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 {
		q.countMisaddressed(body.VoterID, body.Topics[0].Partitions[0].VoterDirectoryID)
	}
	if code := q.check(body.ClusterID, len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 &&
		body.Topics[0].Topic == kafka.MetadataTopic &&
		body.Topics[0].Partitions[0].Partition == 0); code != kafka.None {
		response.ErrorCode = int16(code)
		return response
	}
	request := &body.Topics[0].Partitions[0]
	if q.rejectsElection(request.CandidateID, request.CandidateEpoch) {
		response.ErrorCode = int16(kafka.ErrInconsistentClusterID)
		return response
	}
	p := kmsg.NewVoteResponseTopicPartition()
	p.LeaderID, p.LeaderEpoch = int32(q.Leader()), int32(q.Epoch())
	if !isValidVote(request) {
		p.ErrorCode = int16(kafka.ErrInvalidRequest)
	} else if !q.isAddressed(body.VoterID, request.VoterDirectoryID) {
		p.ErrorCode = int16(kafka.ErrInvalidVoterKey)
	} else {
		result := q.handle(t, &raft.Vote{Epoch: kafka.LeaderEpoch(request.CandidateEpoch),
			Candidate: q.voter(request.CandidateID, request.CandidateDirectoryID), Pre: request.PreVote,
			Static: request.VoterDirectoryID == [16]byte{},
			Last: raft.Position{Epoch: kafka.LeaderEpoch(request.LastOffsetEpoch),
				End: kafka.Offset(request.LastOffset)}})
		p.ErrorCode, p.VoteGranted = int16(result.Code), result.Granted
		p.LeaderID, p.LeaderEpoch = int32(result.Leader), int32(result.Epoch)
	}
	if host, port, known := q.Endpoint(kafka.BrokerID(p.LeaderID)); known && body.Version >= 1 {
		at := kmsg.NewVoteResponseNodeEndpoint()
		at.NodeID, at.Host, at.Port = p.LeaderID, host, port
		response.NodeEndpoints = append(response.NodeEndpoints, at)
	}
	topic := kmsg.NewVoteResponseTopic()
	topic.Topic, topic.Partitions = kafka.MetadataTopic, []kmsg.VoteResponseTopicPartition{p}
	response.Topics = append(response.Topics, topic)
	return response
}

// isValidVote reports whether a Vote request is consistent. The candidate's epoch must be higher
// than that of its last record; in a pre-vote they may be equal.
func isValidVote(request *kmsg.VoteRequestTopicPartition) bool {
	return request.LastOffset >= 0 && request.LastOffsetEpoch >= 0 && request.CandidateID >= 0 &&
		(request.LastOffsetEpoch < request.CandidateEpoch ||
			request.PreVote && request.LastOffsetEpoch == request.CandidateEpoch)
}

// voter returns the identity of a request's sender. A static quorum ignores directory IDs.
func (q *Quorum) voter(id int32, directory [16]byte) raft.Voter {
	if !q.Dynamic() {
		directory = [16]byte{}
	}
	return raft.Voter{ID: kafka.BrokerID(id), Directory: directory}
}

// isAddressed reports whether a request names this node's ID and directory ID. A node whose disk
// was replaced must not vote under its former directory ID. The check also applies with a static
// voter configuration, because the cluster may use kraft.version 1 (directory IDs), and the empty
// log on a replaced disk does not show that yet.
func (q *Quorum) isAddressed(id int32, directory [16]byte) bool {
	return (id < 0 || kafka.BrokerID(id) == q.Self.ID) &&
		q.Self.Is(raft.Voter{ID: q.Self.ID, Directory: directory})
}

// check rejects a request for another cluster or partition.
func (q *Quorum) check(cluster *string, valid bool) kafka.ErrorCode {
	switch {
	case q.isOtherCluster(cluster):
		return kafka.ErrInconsistentClusterID
	case !valid:
		return kafka.ErrInvalidRequest
	}
	return kafka.None
}

// BeginEpoch handles a BeginQuorumEpoch request.
func (q *Quorum) BeginEpoch(t *task.Task, body *kmsg.BeginQuorumEpochRequest) kmsg.Response {
	response := kmsg.NewPtrBeginQuorumEpochResponse()
	if len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 {
		q.countMisaddressed(body.VoterID, body.Topics[0].Partitions[0].VoterDirectoryID)
	}
	if code := q.check(body.ClusterID, len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 &&
		body.Topics[0].Topic == kafka.MetadataTopic &&
		body.Topics[0].Partitions[0].Partition == 0); code != kafka.None {
		response.ErrorCode = int16(code)
		return response
	}
	request := &body.Topics[0].Partitions[0]
	if q.rejectsElection(request.LeaderID, request.LeaderEpoch) {
		response.ErrorCode = int16(kafka.ErrInconsistentClusterID)
		return response
	}
	previousHint := q.leaderHint
	// The leader may have become a voter in a record that this node has not yet fetched.
	for i := range body.LeaderEndpoints {
		at := &body.LeaderEndpoints[i]
		if i == 0 || at.Name == q.Cluster.Controllers.Name {
			q.updateHint(config.Voter{ID: kafka.BrokerID(request.LeaderID), Host: at.Host, Port: at.Port},
				kafka.LeaderEpoch(request.LeaderEpoch), true)
		}
	}
	if q.rejectsLeader(t, kafka.BrokerID(request.LeaderID), kafka.LeaderEpoch(request.LeaderEpoch)) {
		q.leaderHint, response.ErrorCode = previousHint, int16(kafka.ErrInconsistentClusterID)
		return response
	}
	result := q.handle(t, &raft.Begin{Epoch: kafka.LeaderEpoch(request.LeaderEpoch),
		Leader: kafka.BrokerID(request.LeaderID)})
	p := kmsg.NewBeginQuorumEpochResponseTopicPartition()
	p.ErrorCode = int16(result.Code)
	p.LeaderID, p.LeaderEpoch = int32(result.Leader), int32(result.Epoch)
	if host, port, known := q.Endpoint(result.Leader); known && body.Version >= 1 {
		at := kmsg.NewBeginQuorumEpochResponseNodeEndpoint()
		at.NodeID, at.Host, at.Port = p.LeaderID, host, port
		response.NodeEndpoints = append(response.NodeEndpoints, at)
	}
	topic := kmsg.NewBeginQuorumEpochResponseTopic()
	topic.Topic = kafka.MetadataTopic
	topic.Partitions = append(topic.Partitions, p)
	response.Topics = append(response.Topics, topic)
	return response
}

// EndEpoch handles an EndQuorumEpoch request.
func (q *Quorum) EndEpoch(t *task.Task, body *kmsg.EndQuorumEpochRequest) kmsg.Response {
	response := kmsg.NewPtrEndQuorumEpochResponse()
	if code := q.check(body.ClusterID, len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 &&
		body.Topics[0].Topic == kafka.MetadataTopic &&
		body.Topics[0].Partitions[0].Partition == 0); code != kafka.None {
		response.ErrorCode = int16(code)
		return response
	}
	request := &body.Topics[0].Partitions[0]
	if q.rejectsElection(request.LeaderID, request.LeaderEpoch) ||
		q.rejectsLeader(t, kafka.BrokerID(request.LeaderID), kafka.LeaderEpoch(request.LeaderEpoch)) {
		response.ErrorCode = int16(kafka.ErrInconsistentClusterID)
		return response
	}
	end := &raft.End{Epoch: kafka.LeaderEpoch(request.LeaderEpoch),
		Leader: kafka.BrokerID(request.LeaderID)}
	for _, id := range request.PreferredSuccessors {
		end.Successors = append(end.Successors, kafka.BrokerID(id))
	}
	for i := range request.PreferredCandidates {
		end.Successors = append(end.Successors,
			kafka.BrokerID(request.PreferredCandidates[i].CandidateID))
	}
	result := q.handle(t, end)
	p := kmsg.NewEndQuorumEpochResponseTopicPartition()
	p.ErrorCode = int16(result.Code)
	p.LeaderID, p.LeaderEpoch = int32(result.Leader), int32(result.Epoch)
	if host, port, known := q.Endpoint(result.Leader); known && body.Version >= 1 {
		at := kmsg.NewEndQuorumEpochResponseNodeEndpoint()
		at.NodeID, at.Host, at.Port = p.LeaderID, host, port
		response.NodeEndpoints = append(response.NodeEndpoints, at)
	}
	topic := kmsg.NewEndQuorumEpochResponseTopic()
	topic.Topic = kafka.MetadataTopic
	topic.Partitions = append(topic.Partitions, p)
	response.Topics = append(response.Topics, topic)
	return response
}

// Fetch handles a Fetch request for the metadata log. It may block for the request's maximum wait.
func (q *Quorum) Fetch(t *task.Task, request *wire.FetchRequest) kmsg.Response {
	response := kmsg.NewPtrFetchResponse()
	if request.ClusterID != nil && q.isOtherCluster(kmsg.StringPtr(string(request.ClusterID))) {
		response.ErrorCode = int16(kafka.ErrInconsistentClusterID)
		return response
	}
	if len(request.Topics) != 1 || len(request.Topics[0].Partitions) != 1 ||
		request.MaxWaitMillis < 0 ||
		request.Topics[0].Partitions[0].FetchOffset < 0 {
		response.ErrorCode = int16(kafka.ErrInvalidRequest)
		return response
	}
	from := &request.Topics[0].Partitions[0]
	if (from.FetchOffset > 0 || from.CurrentLeaderEpoch > q.Epoch()) &&
		q.rejectsFork(request.ReplicaID, from.CurrentLeaderEpoch) {
		response.ErrorCode = int16(kafka.ErrInconsistentClusterID)
		return response
	}
	q.recordDirectory(request.ReplicaID, from.ReplicaDirectoryID)
	result := q.handle(t, &raft.Fetch{Epoch: from.CurrentLeaderEpoch,
		From:          q.voter(int32(request.ReplicaID), from.ReplicaDirectoryID),
		Last:          raft.Position{Epoch: max(from.LastFetchedEpoch, 0), End: from.FetchOffset},
		HighWatermark: from.HighWatermark, MaxWait: kafka.Milliseconds(int64(request.MaxWaitMillis))})
	p := kmsg.NewFetchResponseTopicPartition()
	p.ErrorCode, p.HighWatermark = int16(result.Code), int64(result.HighWatermark)
	p.LogStartOffset = int64(q.Log.LogStartOffset())
	p.CurrentLeader.LeaderID = int32(result.Leader)
	p.CurrentLeader.LeaderEpoch = int32(result.Epoch)
	switch {
	case result.Code != kafka.None:
	case result.Diverging != nil:
		p.DivergingEpoch.Epoch = int32(result.Diverging.Epoch)
		p.DivergingEpoch.EndOffset = int64(result.Diverging.End)
	case result.Snapshot != nil:
		p.SnapshotID.Epoch, p.SnapshotID.EndOffset = int32(result.Snapshot.Epoch),
			int64(result.Snapshot.End)
	default:
		// Apache Kafka leaves the partition's byte limit at 0, so fall back to the request's limit.
		bytesMax := cmp.Or(int(from.MaxBytes), int(request.MaxBytes))
		records, err := q.read(t, from.FetchOffset, min(bytesMax, fetchBytesMax))
		if err != nil || q.Epoch() != result.Epoch {
			// The log may have changed since the Raft node accepted the request.
			p.ErrorCode, records = int16(kafka.ErrNotLeaderOrFollower), nil
		}
		p.RecordBatches = records
	}
	if at, known := q.leaderEndpoint(result.Leader); known {
		response.Brokers = append(response.Brokers, at)
	}
	topic := kmsg.NewFetchResponseTopic()
	topic.Topic, topic.TopicID = kafka.MetadataTopic, kafka.MetadataTopicID()
	topic.Partitions = append(topic.Partitions, p)
	response.Topics = append(response.Topics, topic)
	// A Fetch with neither a replica ID nor a directory ID is a probe (probe.go). Check both fields,
	// because a voter that has lost its saved vote also omits the replica ID.
	if request.ReplicaID < 0 && from.ReplicaDirectoryID == [16]byte{} {
		q.completeProbe(response)
	}
	return response
}

// leaderEndpoint returns the leader's endpoint, for nodes that do not know all voters.
func (q *Quorum) leaderEndpoint(leader kafka.BrokerID) (at kmsg.FetchResponseBroker, ok bool) {
	at = kmsg.NewFetchResponseBroker()
	host, port, known := q.Endpoint(leader)
	at.NodeID, at.Host, at.Port = int32(leader), host, int32(port)
	return at, known
}

// Endpoint returns the host and port of a voter's controller listener.
func (q *Quorum) Endpoint(id kafka.BrokerID) (host string, port uint16, known bool) {
	if h := &q.leaderHint; q.hasCurrentHint(id) && h.fromLeader {
		return h.at.Host, h.at.Port, true
	}
	for _, v := range q.Voters() {
		if v.ID == id && len(v.Endpoints) > 0 {
			return v.Endpoints[0].Host, v.Endpoints[0].Port, true
		}
	}
	return "", 0, false
}

// read returns whole batches, starting at from.
func (q *Quorum) read(t *task.Task, from kafka.Offset, bytesMax int) ([]byte, error) {
	end := q.Log.LogEndOffset()
	if from >= end {
		return nil, nil
	}
	if err := q.verify(t, from, bytesMax); err != nil {
		return nil, err
	}
	found, err := q.Log.ReadCold(t, from, end, bytesMax, true)
	if err != nil || found.Length == 0 {
		return nil, err
	}
	bytes, err := found.ReadAll(t)
	if err == nil && int64(len(bytes)) < found.Length {
		err = log.ErrOutOfRange // truncated during the read
	}
	return bytes, err
}

// FetchSnapshot handles a FetchSnapshot request.
func (q *Quorum) FetchSnapshot(t *task.Task, body *kmsg.FetchSnapshotRequest) kmsg.Response {
	response := kmsg.NewPtrFetchSnapshotResponse()
	if code := q.check(body.ClusterID, len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 &&
		body.Topics[0].Topic == kafka.MetadataTopic &&
		body.Topics[0].Partitions[0].Partition == 0); code != kafka.None {
		response.ErrorCode = int16(code)
		return response
	}
	request := &body.Topics[0].Partitions[0]
	p := kmsg.NewFetchSnapshotResponseTopicPartition()
	p.SnapshotID.EndOffset, p.SnapshotID.Epoch = request.SnapshotID.EndOffset, request.SnapshotID.Epoch
	p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = int32(q.Leader()), int32(q.Epoch())
	p.Position = request.Position
	contents, err := q.Machine.ReadSnapshot(t, raft.Position{Epoch: kafka.LeaderEpoch(
		request.SnapshotID.Epoch), End: kafka.Offset(request.SnapshotID.EndOffset)})
	switch {
	case !q.Leads():
		p.ErrorCode = int16(kafka.ErrNotLeaderOrFollower)
	case err != nil:
		p.ErrorCode = int16(kafka.ErrSnapshotNotFound)
	case request.Position < 0 || request.Position >= int64(len(contents)):
		p.ErrorCode = int16(kafka.ErrPositionOutOfRange)
	default:
		p.Size = int64(len(contents))
		rest := contents[request.Position:]
		p.Bytes = rest[:min(len(rest), max(int(body.MaxBytes), 0), snapshotBytesMax)]
		q.events.Put(&raft.SnapshotPart{Peer: q.voter(body.ReplicaID, request.ReplicaDirectoryID),
			Epoch: kafka.LeaderEpoch(request.CurrentLeaderEpoch)})
	}
	if host, port, known := q.Endpoint(kafka.BrokerID(p.CurrentLeader.LeaderID)); known &&
		body.Version >= 1 {
		at := kmsg.NewFetchSnapshotResponseNodeEndpoint()
		at.NodeID, at.Host, at.Port = p.CurrentLeader.LeaderID, host, port
		response.NodeEndpoints = append(response.NodeEndpoints, at)
	}
	topic := kmsg.NewFetchSnapshotResponseTopic()
	topic.Topic = kafka.MetadataTopic
	topic.Partitions = append(topic.Partitions, p)
	response.Topics = append(response.Topics, topic)
	return response
}
