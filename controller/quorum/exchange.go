package quorum

import (
	"errors"
	"time"

	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/peer"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Requests to other nodes use the latest API versions.
const (
	voteVersion          = 2
	quorumEpochVersion   = 1
	fetchVersion         = 18
	fetchSnapshotVersion = 1
)

const (
	// fetchBytesMax is the size limit of a Fetch, as in Kafka.
	fetchBytesMax = 1 << 20
	// snapshotBytesMax is the size limit of a snapshot chunk.
	snapshotBytesMax = 1 << 20
)

var errUnexpectedResponse = errors.New("the response does not match the request")

// exchange sends a request to another node and converts its response.
func (q *Quorum) exchange(t *task.Task, to *peer.Peer, e *raft.Send, deadline kafka.Instant) (
	*raft.Response, error) {
	request := q.message(e.To, e.Request)
	if fetch, is := request.(*kmsg.FetchRequest); is {
		fetch.MaxBytes = int32(to.ResponseBytes(int(fetch.MaxBytes)))
		fetch.Topics[0].Partitions[0].PartitionMaxBytes = fetch.MaxBytes
	}
	q.expireProbe(e.To, to)
	response, err := to.Request(t, request, deadline)
	if vote, is := e.Request.(*raft.Vote); is && vote.Pre && errors.Is(err, peer.ErrUnsupported) {
		return q.emulatePreVote(t, to, e.To, vote, deadline)
	}
	if err != nil {
		return nil, err
	}
	result := &raft.Response{Epoch: kafka.NoLeaderEpoch, Leader: kafka.NoBroker}
	switch r := response.(type) {
	case *kmsg.VoteResponse:
		result.Code = kafka.ErrorCode(r.ErrorCode)
		if len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			p := &r.Topics[0].Partitions[0]
			fill(result, p.ErrorCode, p.LeaderID, p.LeaderEpoch)
			result.Granted = p.VoteGranted
			return result, nil
		}
	case *kmsg.BeginQuorumEpochResponse:
		result.Code = kafka.ErrorCode(r.ErrorCode)
		if len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			p := &r.Topics[0].Partitions[0]
			fill(result, p.ErrorCode, p.LeaderID, p.LeaderEpoch)
			return result, nil
		}
	case *kmsg.EndQuorumEpochResponse:
		result.Code = kafka.ErrorCode(r.ErrorCode)
		if len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			p := &r.Topics[0].Partitions[0]
			fill(result, p.ErrorCode, p.LeaderID, p.LeaderEpoch)
			return result, nil
		}
	case *kmsg.FetchResponse:
		result.Code = kafka.ErrorCode(r.ErrorCode)
		for i := range r.Brokers {
			if q.isFork(leaderEpochIn(r)) && !q.isOrphan() {
				break
			}
			b := &r.Brokers[i]
			q.updateHint(config.Voter{ID: kafka.BrokerID(b.NodeID), Host: b.Host, Port: uint16(b.Port)},
				leaderEpochIn(r), false)
		}
		if len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			if err = parseFetched(result, &r.Topics[0].Partitions[0]); err == nil {
				err = checkBatches(e.Request, result)
			}
			if err != nil {
				q.logRejected(e.To, err)
			}
			return result, err
		}
	}
	if result.Code == kafka.None {
		return nil, errUnexpectedResponse
	}
	return result, nil
}

// leaderEpochIn returns the current leader epoch in a Fetch response.
func leaderEpochIn(r *kmsg.FetchResponse) kafka.LeaderEpoch {
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return kafka.NoLeaderEpoch
	}
	return kafka.LeaderEpoch(r.Topics[0].Partitions[0].CurrentLeader.LeaderEpoch)
}

func fill(result *raft.Response, code int16, leader, epoch int32) {
	if result.Code == kafka.None {
		result.Code = kafka.ErrorCode(code)
	}
	result.Leader, result.Epoch = kafka.BrokerID(leader), kafka.LeaderEpoch(epoch)
}

// parseFetched converts a partition of a Fetch response. It validates each batch, so that data
// corrupted in transit never enters the log.
func parseFetched(result *raft.Response, p *kmsg.FetchResponseTopicPartition) error {
	fill(result, p.ErrorCode, p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch)
	result.HighWatermark = kafka.Offset(p.HighWatermark)
	if p.DivergingEpoch.Epoch >= 0 {
		result.Diverging = &raft.Position{Epoch: kafka.LeaderEpoch(p.DivergingEpoch.Epoch),
			End: kafka.Offset(p.DivergingEpoch.EndOffset)}
	}
	if p.SnapshotID.EndOffset >= 0 {
		result.Snapshot = &raft.Position{Epoch: kafka.LeaderEpoch(p.SnapshotID.Epoch),
			End: kafka.Offset(p.SnapshotID.EndOffset)}
	}
	result.Records = p.RecordBatches
	for rest := result.Records; len(rest) > 0; {
		b, more, err := batch.Next(rest)
		if errors.Is(err, batch.ErrShort) {
			return nil // the size limit cut off the last batch
		}
		if err == nil {
			err = b.Check()
		}
		if err != nil {
			return err
		}
		result.Batches = append(result.Batches,
			raft.Position{Epoch: b.LeaderEpoch(), End: b.NextOffset()})
		rest = more
	}
	return nil
}

// directoryOf returns a voter's directory ID, or zero, which matches any directory.
func (q *Quorum) directoryOf(id kafka.BrokerID) [16]byte {
	for _, v := range q.Voters() {
		if v.ID == id {
			return v.DirectoryID
		}
	}
	return [16]byte{}
}

// message converts a Raft request to its Kafka protocol message.
func (q *Quorum) message(to kafka.BrokerID, request raft.Request) kmsg.Request {
	switch r := request.(type) {
	case *raft.Vote:
		m := kmsg.NewPtrVoteRequest()
		m.Version, m.ClusterID, m.VoterID = voteVersion, &q.ClusterID, int32(to)
		p := kmsg.NewVoteRequestTopicPartition()
		p.CandidateEpoch, p.CandidateID = int32(r.Epoch), int32(r.Candidate.ID)
		p.CandidateDirectoryID, p.VoterDirectoryID = r.Candidate.Directory, q.directoryOf(to)
		p.LastOffsetEpoch, p.LastOffset, p.PreVote = int32(r.Last.Epoch), int64(r.Last.End), r.Pre
		topic := kmsg.NewVoteRequestTopic()
		topic.Topic, topic.Partitions = kafka.MetadataTopic, []kmsg.VoteRequestTopicPartition{p}
		m.Topics = append(m.Topics, topic)
		return m
	case *raft.Begin:
		m := kmsg.NewPtrBeginQuorumEpochRequest()
		m.Version, m.ClusterID, m.VoterID = quorumEpochVersion, &q.ClusterID, int32(to)
		p := kmsg.NewBeginQuorumEpochRequestTopicPartition()
		p.LeaderID, p.LeaderEpoch = int32(r.Leader), int32(r.Epoch)
		p.VoterDirectoryID = q.directoryOf(to)
		topic := kmsg.NewBeginQuorumEpochRequestTopic()
		topic.Topic = kafka.MetadataTopic
		topic.Partitions = []kmsg.BeginQuorumEpochRequestTopicPartition{p}
		m.Topics = append(m.Topics, topic)
		at := kmsg.NewBeginQuorumEpochRequestLeaderEndpoint()
		at.Name, at.Host, at.Port = q.endpoint()
		m.LeaderEndpoints = append(m.LeaderEndpoints, at)
		return m
	case *raft.End:
		m := kmsg.NewPtrEndQuorumEpochRequest()
		m.Version, m.ClusterID = quorumEpochVersion, &q.ClusterID
		p := kmsg.NewEndQuorumEpochRequestTopicPartition()
		p.LeaderID, p.LeaderEpoch = int32(r.Leader), int32(r.Epoch)
		for _, id := range r.Successors {
			next := kmsg.NewEndQuorumEpochRequestTopicPartitionPreferredCandidate()
			next.CandidateID = int32(id)
			p.PreferredCandidates = append(p.PreferredCandidates, next)
		}
		topic := kmsg.NewEndQuorumEpochRequestTopic()
		topic.Topic = kafka.MetadataTopic
		topic.Partitions = []kmsg.EndQuorumEpochRequestTopicPartition{p}
		m.Topics = append(m.Topics, topic)
		at := kmsg.NewEndQuorumEpochRequestLeaderEndpoint()
		at.Name, at.Host, at.Port = q.endpoint()
		m.LeaderEndpoints = append(m.LeaderEndpoints, at)
		return m
	}
	return q.fetchMessage(request.(*raft.Fetch))
}

func (q *Quorum) fetchMessage(r *raft.Fetch) kmsg.Request {
	m := kmsg.NewPtrFetchRequest()
	m.Version, m.ClusterID = fetchVersion, &q.ClusterID
	m.ReplicaState.ID, m.ReplicaState.Epoch = int32(r.From.ID), -1
	limit := int32(q.World.Limit("fetched bytes of metadata", 1, fetchBytesMax))
	if r == q.flushing {
		limit = 1 // a keep-alive Fetch, whose records are discarded
	}
	m.MaxWaitMillis, m.MaxBytes = int32(r.MaxWait/time.Millisecond), limit
	m.SessionEpoch = -1
	p := kmsg.NewFetchRequestTopicPartition()
	p.CurrentLeaderEpoch, p.LastFetchedEpoch = int32(r.Epoch), int32(r.Last.Epoch)
	p.FetchOffset, p.PartitionMaxBytes = int64(r.Last.End), limit
	p.HighWatermark, p.ReplicaDirectoryID = int64(r.HighWatermark), r.From.Directory
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic, topic.TopicID = kafka.MetadataTopic, kafka.MetadataTopicID()
	topic.Partitions = append(topic.Partitions, p)
	m.Topics = append(m.Topics, topic)
	return m
}

// endpoint returns this node's controller listener.
func (q *Quorum) endpoint() (name, host string, port uint16) {
	l := &q.Cluster.Controllers
	for _, v := range q.Cluster.Voters {
		if v.ID == q.Self.ID {
			return l.Name, v.Host, v.Port
		}
	}
	return l.Name, l.AdvertisedHost, l.AdvertisedPort
}

// fetchSnapshot downloads a snapshot from the leader in chunks.
func (q *Quorum) fetchSnapshot(t *task.Task, e *raft.Install) (contents []byte, err error) {
	from := q.contact(e.Leader)
	if from == nil {
		return nil, errUnexpectedResponse
	}
	for {
		m := kmsg.NewPtrFetchSnapshotRequest()
		m.Version, m.ClusterID = fetchSnapshotVersion, &q.ClusterID
		m.ReplicaID = int32(q.Self.ID)
		limit := q.World.Limit("bytes of a part of a snapshot", 256, snapshotBytesMax)
		m.MaxBytes = int32(from.ResponseBytes(limit))
		p := kmsg.NewFetchSnapshotRequestTopicPartition()
		p.CurrentLeaderEpoch, p.Position = int32(q.Epoch()), int64(len(contents))
		p.ReplicaDirectoryID = q.Self.Directory
		p.SnapshotID.EndOffset, p.SnapshotID.Epoch = int64(e.Snapshot.End), int32(e.Snapshot.Epoch)
		topic := kmsg.NewFetchSnapshotRequestTopic()
		topic.Topic = kafka.MetadataTopic
		topic.Partitions = append(topic.Partitions, p)
		m.Topics = append(m.Topics, topic)
		q.expireProbe(e.Leader, from)
		response, err := from.Request(t, m, t.Now().Plus(kafka.Milliseconds(q.Cluster.FetchMs)))
		if err != nil {
			return nil, err
		}
		r := response.(*kmsg.FetchSnapshotResponse)
		if r.ErrorCode != 0 || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
			return nil, errUnexpectedResponse
		}
		chunk := &r.Topics[0].Partitions[0]
		if chunk.ErrorCode != 0 || chunk.Position != int64(len(contents)) || len(chunk.Bytes) == 0 {
			return nil, errUnexpectedResponse
		}
		q.events.Put(&raft.SnapshotPart{Peer: raft.Voter{ID: e.Leader},
			Epoch: kafka.LeaderEpoch(p.CurrentLeaderEpoch)})
		if contents = append(contents, chunk.Bytes...); int64(len(contents)) >= chunk.Size {
			return contents, nil
		}
	}
}
