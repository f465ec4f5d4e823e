package requests

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

const (
	// unknownBroker is a nonexistent broker, and otherCluster the ID of a different cluster.
	unknownBroker = math.MaxInt32
	otherCluster  = "another-cluster-it-is"
)

// draw returns a request that a node must reject, or nil if none applies now.
func (f *fakePeer) draw(op *chance.Stream, to *harness.Node) kmsg.Request {
	switch op.Below(8) {
	case 0:
		return invalidVote(op)
	case 1:
		return staleEpoch(op)
	case 2:
		return invalidFetch(op)
	case 3:
		return invalidSnapshot(op)
	case 4:
		return invalidEnvelope(op)
	case 5:
		return f.invalidRegistration(op, to)
	case 6:
		return f.invalidVoter(op, to)
	}
	return f.invalidISRChange(op)
}

// drawMismatch returns the cluster ID and topic for a quorum request. If valid is true, both are
// acceptable. Otherwise one of the two is wrong.
func drawMismatch(op *chance.Stream) (cluster *string, topic string, valid bool) {
	switch op.Below(4) {
	case 0:
		return kmsg.StringPtr(otherCluster), kafka.MetadataTopic, false
	case 1:
		return nil, "another-topic", false
	}
	return nil, kafka.MetadataTopic, true
}

func invalidVote(op *chance.Stream) kmsg.Request {
	q := kmsg.NewPtrVoteRequest()
	q.SetVersion(harness.DrawVersion(op, 0, 2))
	var valid bool
	topic, p := kmsg.NewVoteRequestTopic(), kmsg.NewVoteRequestTopicPartition()
	q.ClusterID, topic.Topic, valid = drawMismatch(op)
	p.CandidateID, p.CandidateEpoch = unknownBroker, 1
	if valid && q.Version > 0 && op.OneIn(2) {
		q.VoterID = unknownBroker // addressed to the wrong voter
	} else if valid {
		p.LastOffsetEpoch = 2 // later than the candidate's own epoch
	}
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	return q
}

// staleEpoch returns a request from the leader of a stale epoch.
func staleEpoch(op *chance.Stream) kmsg.Request {
	if op.OneIn(2) {
		q := kmsg.NewPtrBeginQuorumEpochRequest()
		q.SetVersion(harness.DrawVersion(op, 0, 1))
		topic := kmsg.NewBeginQuorumEpochRequestTopic()
		p := kmsg.NewBeginQuorumEpochRequestTopicPartition()
		q.ClusterID, topic.Topic, _ = drawMismatch(op)
		p.LeaderID = unknownBroker
		at := kmsg.NewBeginQuorumEpochRequestLeaderEndpoint()
		at.Name, at.Host, at.Port = "CONTROLLER", "nowhere", 1
		q.LeaderEndpoints = append(q.LeaderEndpoints, at)
		topic.Partitions = append(topic.Partitions, p)
		q.Topics = append(q.Topics, topic)
		return q
	}
	q := kmsg.NewPtrEndQuorumEpochRequest()
	q.SetVersion(harness.DrawVersion(op, 0, 1))
	topic, p := kmsg.NewEndQuorumEpochRequestTopic(), kmsg.NewEndQuorumEpochRequestTopicPartition()
	q.ClusterID, topic.Topic, _ = drawMismatch(op)
	p.LeaderID, p.PreferredSuccessors = unknownBroker, []int32{unknownBroker}
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	return q
}

// invalidFetch returns an invalid fetch of the metadata log.
func invalidFetch(op *chance.Stream) kmsg.Request {
	q := kmsg.NewPtrFetchRequest()
	q.SetVersion(harness.DrawVersion(op, 13, 17))
	topic, p := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	topic.TopicID = kafka.MetadataTopicID()
	switch op.Below(3) {
	case 0:
		q.ClusterID = kmsg.StringPtr(otherCluster)
	case 1:
		p.FetchOffset = -1
	default:
		return q // an empty fetch
	}
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	return q
}

func invalidSnapshot(op *chance.Stream) kmsg.Request {
	q := kmsg.NewPtrFetchSnapshotRequest()
	q.SetVersion(harness.DrawVersion(op, 0, 1))
	topic, p := kmsg.NewFetchSnapshotRequestTopic(), kmsg.NewFetchSnapshotRequestTopicPartition()
	q.ClusterID, topic.Topic, _ = drawMismatch(op)
	p.SnapshotID.Epoch, p.SnapshotID.EndOffset = 1, math.MaxInt64
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	return q
}

// invalidEnvelope wraps a request that brokers never forward.
func invalidEnvelope(op *chance.Stream) kmsg.Request {
	q := kmsg.NewPtrEnvelopeRequest()
	q.RequestPrincipal = []byte("\x00\x00\x05User\x02a\x00\x00")
	q.ClientHostAddress = []byte{127, 0, 0, 1}
	inner := kmsg.Request(&kmsg.FetchRequest{Version: 11})
	if op.OneIn(2) {
		inner = kmsg.NewPtrCreateTopicsRequest()
	}
	q.RequestData = harness.Frame(inner)[4:]
	switch {
	case inner.Key() == 1:
	case op.OneIn(2):
		q.RequestData = q.RequestData[:op.Below(uint64(len(q.RequestData)))]
	default:
		q.RequestPrincipal = q.RequestPrincipal[:op.Below(uint64(len(q.RequestPrincipal)-1))]
	}
	return q
}

// invalidRegistration returns a BrokerRegistration that must be rejected, or a BrokerHeartbeat or
// AllocateProducerIds request with an invalid broker epoch.
func (f *fakePeer) invalidRegistration(op *chance.Stream, to *harness.Node) kmsg.Request {
	quorum := to.Quorum()
	if quorum == nil {
		return nil
	}
	switch op.Below(4) {
	case 0:
		q := kmsg.NewPtrBrokerHeartbeatRequest()
		q.BrokerID, q.BrokerEpoch = 1, -7
		return q
	case 1:
		q := kmsg.NewPtrAllocateProducerIDsRequest()
		q.BrokerID, q.BrokerEpoch = 1, -7
		return q
	}
	q := kmsg.NewPtrBrokerRegistrationRequest()
	q.SetVersion(harness.DrawVersion(op, 2, 4))
	q.BrokerID, q.IncarnationID, q.ClusterID = unknownBroker, [16]byte{1}, quorum.ClusterID
	switch one := [16]byte{7}; op.Below(5) { // q lists no features, so every case is invalid
	case 0:
		q.ClusterID = otherCluster
	case 1:
		q.LogDirs = [][16]byte{{}}
	case 2:
		q.LogDirs = [][16]byte{one, one}
	case 3:
		q.LogDirs = [][16]byte{one}
		for broker := range f.metadata().Brokers() {
			q.LogDirs[0] = broker.LogDirs[0]
		}
	}
	return q
}

// invalidVoter returns a voter request with an invalid voter or epoch.
func (f *fakePeer) invalidVoter(op *chance.Stream, to *harness.Node) kmsg.Request {
	quorum := to.Quorum()
	if quorum == nil {
		return nil
	}
	if op.OneIn(3) {
		q := kmsg.NewPtrAddRaftVoterRequest()
		q.VoterID, q.VoterDirectoryID = unknownBroker, [16]byte{1}
		q.TimeoutMillis = harness.AdminTimeoutMillis
		return q // invalid because it has no listeners
	}
	q := kmsg.NewPtrUpdateRaftVoterRequest()
	q.VoterID, q.VoterDirectoryID = unknownBroker, [16]byte{1}
	q.CurrentLeaderEpoch = int32(quorum.Epoch())
	q.KRaftVersionFeature.MaxSupportedVersion = 1
	switch op.Below(6) {
	case 0:
		q.ClusterID = kmsg.StringPtr(otherCluster)
	case 1:
		q.CurrentLeaderEpoch--
	case 2:
		q.CurrentLeaderEpoch += 1000
	case 3:
		q.VoterID = -1
	default:
		at := kmsg.NewUpdateRaftVoterRequestListener()
		at.Name, at.Host, at.Port = to.Controllers()
		q.Listeners = append(q.Listeners, at)
	}
	return q
}

// invalidISRChange returns an invalid AlterPartition request.
func (f *fakePeer) invalidISRChange(op *chance.Stream) kmsg.Request {
	q := kmsg.NewPtrAlterPartitionRequest()
	q.SetVersion(harness.DrawVersion(op, 2, 3))
	for topic := range f.metadata().Topics() {
		for number, p := range topic.Partitions() {
			leader := f.metadata().Broker(p.Leader)
			if leader == nil {
				continue
			}
			q.BrokerID, q.BrokerEpoch = int32(leader.ID), int64(leader.Epoch)
			requested, change := kmsg.NewAlterPartitionRequestTopic(),
				kmsg.NewAlterPartitionRequestTopicPartition()
			requested.TopicID, change.Partition = topic.ID, int32(number)
			change.LeaderEpoch, change.PartitionEpoch = int32(p.LeaderEpoch), int32(p.PartitionEpoch)
			invalidateChange(op, q, &requested, &change)
			requested.Partitions = append(requested.Partitions, change)
			q.Topics = append(q.Topics, requested)
			return q
		}
	}
	return nil
}

// invalidateChange usually makes one field of an AlterPartition request invalid. Otherwise the
// request is invalid only because its ISR is empty.
func invalidateChange(op *chance.Stream, q *kmsg.AlterPartitionRequest,
	topic *kmsg.AlterPartitionRequestTopic, change *kmsg.AlterPartitionRequestTopicPartition) {
	switch op.Below(7) {
	case 0:
		q.BrokerEpoch = -7
	case 1:
		topic.TopicID = [16]byte{1}
	case 2:
		change.Partition = math.MaxInt32
	case 3:
		change.LeaderEpoch += 1000
	case 4:
		change.LeaderEpoch, change.LeaderRecoveryState = -1, 1
	case 5:
		change.NewISR = []int32{unknownBroker}
		member := kmsg.NewAlterPartitionRequestTopicPartitionNewEpochISR()
		member.BrokerID = unknownBroker
		change.NewEpochISR = append(change.NewEpochISR, member)
	}
}

// metadata returns a node's newest metadata image.
func (f *fakePeer) metadata() *image.Image { return f.Run.Commits.LatestImage() }
