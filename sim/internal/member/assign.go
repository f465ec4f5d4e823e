package member

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/task"
	"odradek/jepsen/check/groups"
	"odradek/sim/chance"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// PartitionCount is a topic's number of partitions.
type PartitionCount struct {
	Topic string
	Count int32
}

func sameCounts(a, b []PartitionCount) bool { return slices.Equal(a, b) }

// CountPartitions fetches the partition counts of the group's topics, sorted by name. It returns
// nil if the request fails.
func (m *Member) CountPartitions(t *task.Task, op *chance.Stream) []PartitionCount {
	if !m.connect(t, op) {
		return nil
	}
	request := kmsg.NewPtrMetadataRequest()
	request.SetVersion(9)
	request.AllowAutoTopicCreation = false
	for _, topic := range m.All {
		one := kmsg.NewMetadataRequestTopic()
		one.Topic = kmsg.StringPtr(topic.Name)
		request.Topics = append(request.Topics, one)
	}
	_, response := m.send(t, request)
	result, ok := response.(*kmsg.MetadataResponse)
	if !ok {
		return nil
	}
	var counts []PartitionCount
	for i := range result.Topics {
		if one := &result.Topics[i]; one.ErrorCode == 0 && one.Topic != nil {
			counts = append(counts, PartitionCount{*one.Topic, int32(len(one.Partitions))})
		}
	}
	order.Sort(counts, func(a, b PartitionCount) int { return cmp.Compare(a.Topic, b.Topic) })
	return counts
}

// namedPartition identifies a partition by topic name, as classic assignments do.
type namedPartition struct {
	topic     string
	partition kafka.Partition
}

// peer is the leader's view of a member.
type peer struct {
	id         string
	topics     []string
	owned      []namedPartition
	generation groups.Epoch
	assigned   []namedPartition
}

// assign computes the group's assignment on the leader.
func (m *Member) assign(joined *kmsg.JoinGroupResponse) []kmsg.SyncGroupRequestGroupAssignment {
	var peers []*peer
	for i := range joined.Members {
		one := &joined.Members[i]
		metadata := kmsg.NewConsumerMemberMetadata()
		if err := metadata.ReadFrom(one.ProtocolMetadata); err != nil {
			m.Complain("JoinGroup returned a malformed subscription to the group leader: %v", err)
			return nil
		}
		p := &peer{id: one.MemberID, topics: metadata.Topics,
			generation: groups.Epoch(metadata.Generation)}
		for _, owned := range metadata.OwnedPartitions {
			for _, partition := range owned.Partitions {
				p.owned = append(p.owned, namedPartition{owned.Topic, kafka.Partition(partition)})
			}
		}
		peers = append(peers, p)
	}
	slices.SortFunc(peers, func(a, b *peer) int { return cmp.Compare(a.id, b.id) })
	var all []namedPartition
	for _, topic := range m.classic.counts {
		for partition := range topic.Count {
			all = append(all, namedPartition{topic.Topic, kafka.Partition(partition)})
		}
	}
	if m.classic.protocol == protocolCooperative {
		assignCooperatively(all, peers)
	} else {
		assignEagerly(all, peers)
	}
	var list []kmsg.SyncGroupRequestGroupAssignment
	for _, p := range peers {
		one := kmsg.NewSyncGroupRequestGroupAssignment()
		one.MemberID, one.MemberAssignment = p.id, appendAssignment(p.assigned)
		list = append(list, one)
	}
	return list
}

// assignEagerly distributes the partitions round-robin among the subscribers of their topics.
func assignEagerly(all []namedPartition, peers []*peer) {
	for i, one := range all {
		wanting := subscribers(one.topic, peers)
		if len(wanting) > 0 {
			p := wanting[i%len(wanting)]
			p.assigned = append(p.assigned, one)
		}
	}
}

func subscribers(topic string, peers []*peer) []*peer {
	var all []*peer
	for _, p := range peers {
		if slices.Contains(p.topics, topic) {
			all = append(all, p)
		}
	}
	return all
}

// assignCooperatively keeps each partition with its owner, unless another subscriber has at least
// two fewer partitions. A partition that must move stays unassigned in this round, so that its
// owner revokes it first. Only ownership claims from the newest generation count.
func assignCooperatively(all []namedPartition, peers []*peer) {
	newest := groups.Epoch(0)
	for _, p := range peers {
		newest = max(newest, p.generation)
	}
	var free []namedPartition
	for _, one := range all {
		holder := holderOf(one, newest, peers)
		if holder == nil {
			free = append(free, one)
			continue
		}
		if slices.Contains(holder.topics, one.topic) {
			holder.assigned = append(holder.assigned, one)
		}
	}
	give := func(one namedPartition) bool {
		wanting := subscribers(one.topic, peers)
		if len(wanting) == 0 {
			return false
		}
		least := slices.MinFunc(wanting, func(a, b *peer) int {
			return cmp.Compare(len(a.assigned), len(b.assigned))
		})
		least.assigned = append(least.assigned, one)
		return true
	}
	for _, one := range free {
		give(one)
	}
	for _, p := range peers {
		for i := 0; i < len(p.assigned); i++ {
			one := p.assigned[i]
			poorer := slices.ContainsFunc(subscribers(one.topic, peers), func(other *peer) bool {
				return len(other.assigned)+1 < len(p.assigned)
			})
			if poorer && slices.Contains(p.owned, one) {
				p.assigned = slices.Delete(p.assigned, i, i+1)
				i--
			}
		}
	}
}

// holderOf returns the member of the newest generation that owns a partition, or nil.
func holderOf(one namedPartition, newest groups.Epoch, peers []*peer) *peer {
	for _, p := range peers {
		if p.generation == newest && slices.Contains(p.owned, one) {
			return p
		}
	}
	return nil
}

// appendAssignment encodes an assignment.
func appendAssignment(given []namedPartition) []byte {
	assignment := kmsg.NewConsumerMemberAssignment()
	assignment.Version = 1
	for _, one := range given {
		last := len(assignment.Topics) - 1
		if last < 0 || assignment.Topics[last].Topic != one.topic {
			topic := kmsg.NewConsumerMemberAssignmentTopic()
			topic.Topic = one.topic
			assignment.Topics = append(assignment.Topics, topic)
			last++
		}
		topic := &assignment.Topics[last]
		topic.Partitions = append(topic.Partitions, int32(one.partition))
	}
	return assignment.AppendTo(nil)
}

// parseAssignment decodes an assignment. Empty input is an empty assignment.
func parseAssignment(bytes []byte) ([]namedPartition, error) {
	if len(bytes) == 0 {
		return nil, nil
	}
	assignment := kmsg.NewConsumerMemberAssignment()
	if err := assignment.ReadFrom(bytes); err != nil {
		return nil, err
	}
	var given []namedPartition
	for _, topic := range assignment.Topics {
		for _, partition := range topic.Partitions {
			given = append(given, namedPartition{topic.Topic, kafka.Partition(partition)})
		}
	}
	return given, nil
}
