package gateway

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// End is the result of Admin.ConfirmEnd.
type End struct {
	TopicID [16]byte
	Offset  int64 // NoOffset if the responding broker does not know the partition
}

// Send sends a request to a broker, or to any broker if to is nil.
type Send func(to *kmsg.MetadataResponseBroker, request kmsg.Request) (kmsg.Response, error)

// ConfirmEnd is one attempt of Admin.ConfirmEnd.
//
// A deposed leader does not know its successor, but the successor knows its own epoch before it
// acknowledges a write. It comes from the ISR, so the old leader lists it as a live replica. The
// highest epoch that those replicas report is therefore that of every acknowledged write, or later.
// Each replica that has a write knows its epoch, so fewer than min.insync.replicas can be silent.
// That relies on the leader's copy of this config and of the replica list. If more are silent, the
// attempt fails until the controller has fenced them.
func ConfirmEnd(p TopicPartition, send Send) (End, error) {
	newest, err := describeLeader(p, nil, send)
	if err != nil || newest == nil {
		return End{Offset: NoOffset}, err
	}
	replicas := newest.liveReplicas(nil)
	if len(newest.brokers) == 1 && len(newest.Replicas) == 1 {
		replicas = nil // it has just responded
	}
	var responded []int32
	var silence error
	for i := 0; i < len(replicas); i++ {
		view, err := describeLeader(p, &replicas[i], send)
		switch {
		case err != nil:
			silence = fmt.Errorf("%s: replica %d: %w", p, replicas[i].NodeID, err)
			continue
		case view == nil || view.topicID != newest.topicID:
			return End{}, fmt.Errorf("%s: the replicas disagree on the topic ID", p)
		case view.LeaderEpoch >= newest.LeaderEpoch:
			newest = view
			replicas = view.liveReplicas(replicas)
		}
		responded = append(responded, replicas[i].NodeID)
	}
	if silence != nil && !newest.overlapsEveryWrite(p, responded, send) {
		return End{}, silence
	}
	offset, err := newest.lastStableOffset(p, send)
	if err != nil {
		return End{}, fmt.Errorf("%s: %w", p, err)
	}
	return End{newest.topicID, offset}, nil
}

// leaderView is one broker's metadata of a partition.
type leaderView struct {
	kmsg.MetadataResponseTopicPartition
	topicID [16]byte
	brokers brokerList
}

type brokerList []kmsg.MetadataResponseBroker

func (l brokerList) find(id int32) *kmsg.MetadataResponseBroker {
	for i := range l {
		if l[i].NodeID == id {
			return &l[i]
		}
	}
	return nil
}

// describeLeader returns nil if the broker does not know the partition.
func describeLeader(
	p TopicPartition, from *kmsg.MetadataResponseBroker, send Send,
) (*leaderView, error) {
	topics := []kmsg.MetadataRequestTopic{{Topic: &p.Topic}}
	response, err := send(from, &kmsg.MetadataRequest{Version: 12, Topics: topics})
	if err != nil {
		return nil, err
	}
	metadata := response.(*kmsg.MetadataResponse)
	for _, t := range metadata.Topics {
		if t.ErrorCode != 0 && t.ErrorCode != kerr.UnknownTopicOrPartition.Code {
			return nil, fmt.Errorf("%s: %w", p.Topic, CodeError(t.ErrorCode))
		}
		for _, partition := range t.Partitions {
			if partition.Partition == p.Partition {
				return &leaderView{partition, t.TopicID, metadata.Brokers}, nil
			}
		}
	}
	return nil, nil
}

// liveReplicas appends the unfenced replicas that known lacks.
func (v *leaderView) liveReplicas(known brokerList) brokerList {
	for _, b := range v.brokers {
		if slices.Contains(v.Replicas, b.NodeID) && known.find(b.NodeID) == nil {
			known = append(known, b)
		}
	}
	return known
}

// overlapsEveryWrite reports whether the brokers include the leader, and the other replicas are too
// few to acknowledge a write.
func (v *leaderView) overlapsEveryWrite(p TopicPartition, brokers []int32, send Send) bool {
	const name = "min.insync.replicas"
	if !slices.Contains(brokers, v.Leader) {
		return false
	}
	resources := []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic,
		ResourceName: p.Topic, ConfigNames: []string{name}}}
	response, err := send(v.brokers.find(v.Leader),
		&kmsg.DescribeConfigsRequest{Version: 4, Resources: resources})
	if err != nil {
		return false
	}
	others := slices.DeleteFunc(slices.Clone(v.Replicas),
		func(id int32) bool { return slices.Contains(brokers, id) })
	for _, resource := range response.(*kmsg.DescribeConfigsResponse).Resources {
		for _, config := range resource.Configs {
			if config.Name == name && config.Value != nil {
				required, err := strconv.Atoi(*config.Value)
				return err == nil && len(others) < min(required, v.replicationFactorMin())
			}
		}
	}
	return false
}

// replicationFactorMin is a lower bound of the replication factor, which caps min.insync.replicas.
// If the ISR is incomplete, a move may be adding up to half of the listed replicas. Only an
// operator's reassignment adds more, and that would have to coincide with a deposed leader.
func (v *leaderView) replicationFactorMin() int {
	if len(v.ISR) < len(v.Replicas) {
		return (len(v.Replicas) + 1) / 2
	}
	return len(v.Replicas)
}

func (v *leaderView) lastStableOffset(p TopicPartition, send Send) (int64, error) {
	const latestTimestamp, readCommitted = -1, 1
	leader := v.brokers.find(v.Leader)
	if leader == nil {
		return 0, kerr.LeaderNotAvailable
	}
	partitions := []kmsg.ListOffsetsRequestTopicPartition{
		{Partition: p.Partition, CurrentLeaderEpoch: v.LeaderEpoch, Timestamp: latestTimestamp}}
	response, err := send(leader, &kmsg.ListOffsetsRequest{
		Version: 7, ReplicaID: -1, IsolationLevel: readCommitted,
		Topics: []kmsg.ListOffsetsRequestTopic{{Topic: p.Topic, Partitions: partitions}}})
	if err != nil {
		return 0, err
	}
	topics := response.(*kmsg.ListOffsetsResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 {
		return 0, kerr.UnknownTopicOrPartition
	}
	result := topics[0].Partitions[0]
	if result.ErrorCode == kerr.FencedLeaderEpoch.Code {
		return 0, kerr.NotLeaderForPartition // the next attempt has the new epoch
	}
	return result.Offset, CodeError(result.ErrorCode)
}
