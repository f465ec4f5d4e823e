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

// Vote answers a Vote request.
func (q *Quorum) Vote(t *task.Task, body *kmsg.VoteRequest) kmsg.Response {
	response := kmsg.NewPtrVoteResponse()
	if len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 {
		q.noteAddressee(body.VoterID, body.Topics[0].Partitions[0].VoterDirectoryID)
	}
	if code := q.check(body.ClusterID, len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 &&
		body.Topics[0].Topic == kafka.MetadataTopic &&
		body.Topics[0].Partitions[0].Partition == 0); code != kafka.None {
		response.ErrorCode = int16(code)
		return response
	}
	asked := &body.Topics[0].Partitions[0]
	if q.rejectsElection(asked.CandidateID, asked.CandidateEpoch) {
		response.ErrorCode = int16(kafka.ErrInconsistentClusterID)
		return response
	}
	p := kmsg.NewVoteResponseTopicPartition()
	p.LeaderID, p.LeaderEpoch = int32(q.Leader()), int32(q.Epoch())
	if !isPossible(asked) {
		p.ErrorCode = int16(kafka.ErrInvalidRequest)
	} else if !q.isAddressed(body.VoterID, asked.VoterDirectoryID) {
		p.ErrorCode = int16(kafka.ErrInvalidVoterKey)
	} else {
		answer := q.ask(t, &raft.Vote{Epoch: kafka.LeaderEpoch(asked.CandidateEpoch),
			Candidate: q.voter(asked.CandidateID, asked.CandidateDirectoryID), Pre: asked.PreVote,
			Last: raft.Position{Epoch: kafka.LeaderEpoch(asked.LastOffsetEpoch),
				End: kafka.Offset(asked.LastOffset)}})
		p.ErrorCode, p.VoteGranted = int16(answer.Code), answer.Granted
		p.LeaderID, p.LeaderEpoch = int32(answer.Leader), int32(answer.Epoch)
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

// isPossible reports whether a candidate can be as it says: it stands in an epoch that it has just
// begun, or only asks whether to.
func isPossible(asked *kmsg.VoteRequestTopicPartition) bool {
	return asked.LastOffset >= 0 && asked.LastOffsetEpoch >= 0 && asked.CandidateID >= 0 &&
		(asked.LastOffsetEpoch < asked.CandidateEpoch ||
			asked.PreVote && asked.LastOffsetEpoch == asked.CandidateEpoch)
}

// voter is who sends a request. Where the settings say who votes, directories do not count.
func (q *Quorum) voter(id int32, directory [16]byte) raft.Voter {
	if !q.Dynamic() {
		directory = [16]byte{}
	}
	return raft.Voter{ID: kafka.BrokerID(id), Directory: directory}
}

// isAddressed reports whether a request is for this node, with the log that it has: one whose disk
// was replaced must not speak for the one that it was. That holds whatever its settings say of
// voters: its new log does not know yet that the cluster has got kraft.version 1.
func (q *Quorum) isAddressed(id int32, directory [16]byte) bool {
	return (id < 0 || kafka.BrokerID(id) == q.Self.ID) &&
		q.Self.Is(raft.Voter{ID: q.Self.ID, Directory: directory})
}

// check refuses what is about another cluster or another log.
func (q *Quorum) check(cluster *string, valid bool) kafka.ErrorCode {
	switch {
	case q.foreign(cluster):
		return kafka.ErrInconsistentClusterID
	case !valid:
		return kafka.ErrInvalidRequest
	}
	return kafka.None
}

// BeginEpoch answers a BeginQuorumEpoch request.
func (q *Quorum) BeginEpoch(t *task.Task, body *kmsg.BeginQuorumEpochRequest) kmsg.Response {
	response := kmsg.NewPtrBeginQuorumEpochResponse()
	if len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 {
		q.noteAddressee(body.VoterID, body.Topics[0].Partitions[0].VoterDirectoryID)
	}
	if code := q.check(body.ClusterID, len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 &&
		body.Topics[0].Topic == kafka.MetadataTopic &&
		body.Topics[0].Partitions[0].Partition == 0); code != kafka.None {
		response.ErrorCode = int16(code)
		return response
	}
	asked := &body.Topics[0].Partitions[0]
	if q.rejectsElection(asked.LeaderID, asked.LeaderEpoch) {
		response.ErrorCode = int16(kafka.ErrInconsistentClusterID)
		return response
	}
	heard := q.hearsay
	// The leader may have become a voter by a record that this node has yet to fetch from it.
	for i := range body.LeaderEndpoints {
		at := &body.LeaderEndpoints[i]
		if i == 0 || at.Name == q.Cluster.Controllers.Name {
			q.hear(config.Voter{ID: kafka.BrokerID(asked.LeaderID), Host: at.Host, Port: at.Port},
				kafka.LeaderEpoch(asked.LeaderEpoch), true)
		}
	}
	if q.rejectsLeader(t, kafka.BrokerID(asked.LeaderID), kafka.LeaderEpoch(asked.LeaderEpoch)) {
		q.hearsay, response.ErrorCode = heard, int16(kafka.ErrInconsistentClusterID)
		return response
	}
	answer := q.ask(t, &raft.Begin{Epoch: kafka.LeaderEpoch(asked.LeaderEpoch),
		Leader: kafka.BrokerID(asked.LeaderID)})
	p := kmsg.NewBeginQuorumEpochResponseTopicPartition()
	p.ErrorCode = int16(answer.Code)
	p.LeaderID, p.LeaderEpoch = int32(answer.Leader), int32(answer.Epoch)
	if host, port, known := q.Endpoint(answer.Leader); known && body.Version >= 1 {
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

// EndEpoch answers an EndQuorumEpoch request.
func (q *Quorum) EndEpoch(t *task.Task, body *kmsg.EndQuorumEpochRequest) kmsg.Response {
	response := kmsg.NewPtrEndQuorumEpochResponse()
	if code := q.check(body.ClusterID, len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 &&
		body.Topics[0].Topic == kafka.MetadataTopic &&
		body.Topics[0].Partitions[0].Partition == 0); code != kafka.None {
		response.ErrorCode = int16(code)
		return response
	}
	asked := &body.Topics[0].Partitions[0]
	if q.rejectsElection(asked.LeaderID, asked.LeaderEpoch) ||
		q.rejectsLeader(t, kafka.BrokerID(asked.LeaderID), kafka.LeaderEpoch(asked.LeaderEpoch)) {
		response.ErrorCode = int16(kafka.ErrInconsistentClusterID)
		return response
	}
	end := &raft.End{Epoch: kafka.LeaderEpoch(asked.LeaderEpoch),
		Leader: kafka.BrokerID(asked.LeaderID)}
	for _, id := range asked.PreferredSuccessors {
		end.Successors = append(end.Successors, kafka.BrokerID(id))
	}
	for i := range asked.PreferredCandidates {
		end.Successors = append(end.Successors, kafka.BrokerID(asked.PreferredCandidates[i].CandidateID))
	}
	answer := q.ask(t, end)
	p := kmsg.NewEndQuorumEpochResponseTopicPartition()
	p.ErrorCode = int16(answer.Code)
	p.LeaderID, p.LeaderEpoch = int32(answer.Leader), int32(answer.Epoch)
	if host, port, known := q.Endpoint(answer.Leader); known && body.Version >= 1 {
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

// Fetch answers a Fetch of the metadata log, which it may keep for a while.
func (q *Quorum) Fetch(t *task.Task, asked *wire.FetchRequest) kmsg.Response {
	response := kmsg.NewPtrFetchResponse()
	if asked.ClusterID != nil && q.foreign(kmsg.StringPtr(string(asked.ClusterID))) {
		response.ErrorCode = int16(kafka.ErrInconsistentClusterID)
		return response
	}
	if len(asked.Topics) != 1 || len(asked.Topics[0].Partitions) != 1 || asked.MaxWaitMillis < 0 ||
		asked.Topics[0].Partitions[0].FetchOffset < 0 {
		response.ErrorCode = int16(kafka.ErrInvalidRequest)
		return response
	}
	from := &asked.Topics[0].Partitions[0]
	if (from.FetchOffset > 0 || from.CurrentLeaderEpoch > q.Epoch()) &&
		q.rejectsFork(asked.ReplicaID, from.CurrentLeaderEpoch) {
		response.ErrorCode = int16(kafka.ErrInconsistentClusterID)
		return response
	}
	q.hearDirectory(asked.ReplicaID, from.ReplicaDirectoryID)
	answer := q.ask(t, &raft.Fetch{Epoch: from.CurrentLeaderEpoch,
		From:          q.voter(int32(asked.ReplicaID), from.ReplicaDirectoryID),
		Last:          raft.Position{Epoch: max(from.LastFetchedEpoch, 0), End: from.FetchOffset},
		HighWatermark: from.HighWatermark, MaxWait: kafka.Milliseconds(int64(asked.MaxWaitMillis))})
	p := kmsg.NewFetchResponseTopicPartition()
	p.ErrorCode, p.HighWatermark = int16(answer.Code), int64(answer.HighWatermark)
	p.LogStartOffset = int64(q.Log.LogStartOffset())
	p.CurrentLeader.LeaderID = int32(answer.Leader)
	p.CurrentLeader.LeaderEpoch = int32(answer.Epoch)
	switch {
	case answer.Code != kafka.None:
	case answer.Diverging != nil:
		p.DivergingEpoch.Epoch = int32(answer.Diverging.Epoch)
		p.DivergingEpoch.EndOffset = int64(answer.Diverging.End)
	case answer.Snapshot != nil:
		p.SnapshotID.Epoch, p.SnapshotID.EndOffset = int32(answer.Snapshot.Epoch),
			int64(answer.Snapshot.End)
	default:
		// Apache Kafka sets only the limit of the whole request.
		bytesMax := cmp.Or(int(from.MaxBytes), int(asked.MaxBytes))
		records, err := q.read(t, from.FetchOffset, min(bytesMax, fetchBytesMax))
		if err != nil || q.Epoch() != answer.Epoch {
			// What was read may be of another log than the one that was spoken of.
			p.ErrorCode, records = int16(kafka.ErrNotLeaderOrFollower), nil
		}
		p.RecordBatches = records
	}
	if at, known := q.leaderEndpoint(answer.Leader); known {
		response.Brokers = append(response.Brokers, at)
	}
	topic := kmsg.NewFetchResponseTopic()
	topic.Topic, topic.TopicID = kafka.MetadataTopic, kafka.MetadataTopicID()
	topic.Partitions = append(topic.Partitions, p)
	response.Topics = append(response.Topics, topic)
	// A voter that has lost its vote also has no replica ID, but names its directory.
	if asked.ReplicaID < 0 && from.ReplicaDirectoryID == [16]byte{} {
		q.completeProbe(response)
	}
	return response
}

// leaderEndpoint is where the leader is, for nodes that do not know all voters.
func (q *Quorum) leaderEndpoint(leader kafka.BrokerID) (at kmsg.FetchResponseBroker, ok bool) {
	at = kmsg.NewFetchResponseBroker()
	host, port, known := q.Endpoint(leader)
	at.NodeID, at.Host, at.Port = int32(leader), host, int32(port)
	return at, known
}

// Endpoint is where the controller of a voter listens.
func (q *Quorum) Endpoint(id kafka.BrokerID) (host string, port uint16, known bool) {
	if h := &q.hearsay; q.holds(id) && h.own {
		return h.at.Host, h.at.Port, true
	}
	for _, v := range q.Voters() {
		if v.ID == id && len(v.Endpoints) > 0 {
			return v.Endpoints[0].Host, v.Endpoints[0].Port, true
		}
	}
	return "", 0, false
}

// read returns whole batches from an offset on.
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
		err = log.ErrOutOfRange // it was cut off meanwhile
	}
	return bytes, err
}

// FetchSnapshot answers a FetchSnapshot request.
func (q *Quorum) FetchSnapshot(t *task.Task, body *kmsg.FetchSnapshotRequest) kmsg.Response {
	response := kmsg.NewPtrFetchSnapshotResponse()
	if code := q.check(body.ClusterID, len(body.Topics) == 1 && len(body.Topics[0].Partitions) == 1 &&
		body.Topics[0].Topic == kafka.MetadataTopic &&
		body.Topics[0].Partitions[0].Partition == 0); code != kafka.None {
		response.ErrorCode = int16(code)
		return response
	}
	asked := &body.Topics[0].Partitions[0]
	p := kmsg.NewFetchSnapshotResponseTopicPartition()
	p.SnapshotID.EndOffset, p.SnapshotID.Epoch = asked.SnapshotID.EndOffset, asked.SnapshotID.Epoch
	p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = int32(q.Leader()), int32(q.Epoch())
	p.Position = asked.Position
	contents, err := q.Machine.ReadSnapshot(t, raft.Position{Epoch: kafka.LeaderEpoch(
		asked.SnapshotID.Epoch), End: kafka.Offset(asked.SnapshotID.EndOffset)})
	switch {
	case !q.Leads():
		p.ErrorCode = int16(kafka.ErrNotLeaderOrFollower)
	case err != nil:
		p.ErrorCode = int16(kafka.ErrSnapshotNotFound)
	case asked.Position < 0 || asked.Position >= int64(len(contents)):
		p.ErrorCode = int16(kafka.ErrPositionOutOfRange)
	default:
		p.Size = int64(len(contents))
		rest := contents[asked.Position:]
		p.Bytes = rest[:min(len(rest), max(int(body.MaxBytes), 0), snapshotBytesMax)]
		q.events.Put(&raft.SnapshotPart{Peer: q.voter(body.ReplicaID, asked.ReplicaDirectoryID),
			Epoch: kafka.LeaderEpoch(asked.CurrentLeaderEpoch)})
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
