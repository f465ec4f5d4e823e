package checks

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/internal/disturbance"
)

// scope is what a request depends on, besides the broker and the client's link to it.
type scope struct {
	// partitions are those whose replicas must acknowledge a write.
	partitions []degradationPartition
	// controller is set if the broker may forward the request.
	controller bool
	// cluster is set if the request may wait for any node.
	cluster bool
}

// degradationPartition is a partition and its partition epoch when a request was sent.
type degradationPartition struct {
	id    kafka.TopicPartition
	epoch kafka.PartitionEpoch
}

// scopeOf returns the scope of a request that is sent now.
func scopeOf(n *harness.Node, request kmsg.Request) (s scope) {
	if len(n.Run.Cluster.All) == 1 {
		return s
	}
	if len(n.Shards()) == 0 {
		return scope{cluster: true} // a node starts only once it has reached the controller
	}
	metadata := n.Shards()[0].Metadata()
	switch request := request.(type) {
	case *kmsg.ApiVersionsRequest, *kmsg.SASLHandshakeRequest, *kmsg.SASLAuthenticateRequest,
		*kmsg.FetchRequest, *kmsg.OffsetForLeaderEpochRequest,
		*kmsg.DescribeConfigsRequest, *kmsg.DescribeProducersRequest, *kmsg.DescribeLogDirsRequest,
		*kmsg.DescribeTopicPartitionsRequest, *kmsg.DescribeClusterRequest:
	case *kmsg.ListOffsetsRequest:
		for _, t := range request.Topics {
			for _, p := range t.Partitions {
				s.awaitsMetadata(n, metadata.Topic(t.Topic), p.Partition)
			}
		}
	case *kmsg.MetadataRequest:
		creates := request.AllowAutoTopicCreation || request.Version < 4
		s.controller = creates && len(request.Topics) > 0
	case *kmsg.FindCoordinatorRequest:
		// The first request creates the coordinator's topic.
		s.controller = request.CoordinatorType != 0 || metadata.Topic(kafka.ConsumerOffsetsTopic) == nil
	case *kmsg.CreateTopicsRequest, *kmsg.DeleteTopicsRequest, *kmsg.CreatePartitionsRequest,
		*kmsg.AlterConfigsRequest, *kmsg.IncrementalAlterConfigsRequest, *kmsg.ElectLeadersRequest,
		*kmsg.AlterPartitionAssignmentsRequest, *kmsg.ListPartitionReassignmentsRequest,
		*kmsg.CreateACLsRequest, *kmsg.DeleteACLsRequest, *kmsg.AlterClientQuotasRequest,
		*kmsg.AlterUserSCRAMCredentialsRequest, *kmsg.DescribeQuorumRequest:
		s.controller = true
	case *kmsg.ProduceRequest:
		s.addProduce(n, metadata, request)
	default:
		offsets := metadata.Topic(kafka.ConsumerOffsetsTopic)
		id, ok := groupOf(request)
		if s.cluster = !ok || offsets == nil; !s.cluster {
			s.add(n.Run, offsets, harness.GroupPartition(id, int32(offsets.PartitionCount())))
		}
	}
	return s
}

// groupOf returns the group of a request that only involves the group's coordinator.
func groupOf(request kmsg.Request) (id string, ok bool) {
	switch request := request.(type) {
	case *kmsg.JoinGroupRequest:
		return request.Group, true
	case *kmsg.SyncGroupRequest:
		return request.Group, true
	case *kmsg.HeartbeatRequest:
		return request.Group, true
	case *kmsg.LeaveGroupRequest:
		return request.Group, true
	case *kmsg.OffsetCommitRequest:
		return request.Group, true
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return request.Group, true
	case *kmsg.ShareGroupHeartbeatRequest:
		return request.GroupID, true
	}
	return "", false
}

// awaitsMetadata adds the controller if the node may not know a partition when the request arrives.
// It then waits until the metadata that it has received is committed. topic may be nil.
func (s *scope) awaitsMetadata(n *harness.Node, topic *image.Topic, index int32) {
	if topic == nil {
		s.controller = true
		return
	}
	id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(index)}
	s.controller = s.controller || n.Run.NewestImage().Partition(id) == nil
	for _, shard := range n.Shards() {
		s.controller = s.controller || shard.Metadata().Partition(id) == nil
	}
}

func (s *scope) addProduce(n *harness.Node, metadata *image.Image, request *kmsg.ProduceRequest) {
	s.cluster = request.TransactionID != nil // the leader verifies it with the coordinator
	for _, t := range request.Topics {
		topic := metadata.Topic(t.Topic)
		if request.Version >= 13 {
			topic = metadata.TopicByID(t.TopicID)
		}
		for _, p := range t.Partitions {
			if s.awaitsMetadata(n, topic, p.Partition); request.Acks == -1 {
				s.add(n.Run, topic, p.Partition)
			}
		}
	}
}

// add adds a partition of a topic, which may be nil. A partition that is not settled may wait for
// the controller.
func (s *scope) add(r *harness.Run, topic *image.Topic, index int32) {
	if topic == nil || topic.Partition(kafka.Partition(index)) == nil {
		s.cluster = true
		return
	}
	p := degradationPartition{kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(index)},
		topic.Partition(kafka.Partition(index)).PartitionEpoch}
	s.partitions = append(s.partitions, p)
	s.cluster = s.cluster || p.settledReplicas(r) == nil
}

// settledReplicas returns the partition's replicas if all are in the ISR, serve, and know the
// partition at its epoch, and otherwise nil.
func (p degradationPartition) settledReplicas(r *harness.Run) []kafka.BrokerID {
	state := r.NewestImage().Partition(p.id)
	if state == nil || state.PartitionEpoch != p.epoch || len(state.ISR) < len(state.Replicas) {
		return nil
	}
	for _, id := range state.Replicas {
		n := r.Cluster.Node(id)
		if n == nil || len(n.Shards()) == 0 {
			return nil // only the controller can remove it from the ISR, or let it start
		}
		for _, shard := range n.Shards() {
			known := shard.Metadata().Partition(p.id)
			if known == nil || known.PartitionEpoch != p.epoch {
				return nil
			}
		}
	}
	return state.Replicas
}

// peers returns the other nodes and the links between nodes on which a request to n has depended
// until now, and whether it has depended on the controller.
func (s scope) peers(n *harness.Node) (subjects []disturbance.Subject, controller bool) {
	add := func(a, b *harness.Node) {
		if link := disturbance.Link(a.Index(), b.Index()); !slices.Contains(subjects, link) {
			subjects = append(subjects, link)
		}
	}
	for _, p := range s.partitions {
		replicas := p.settledReplicas(n.Run)
		s.cluster = s.cluster || replicas == nil
		for _, id := range replicas {
			if replica := n.Run.Cluster.Node(id); replica != n {
				add(replica, replica)
				add(replica, n)
			}
		}
	}
	if all := n.Run.Cluster.All; s.cluster {
		for i, a := range all {
			for _, b := range all[i:] {
				if a != n || b != n {
					add(a, b)
				}
			}
		}
	}
	return subjects, s.cluster || s.controller
}
