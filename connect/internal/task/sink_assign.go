package task

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
)

// A subscription and an assignment are in the consumer protocol's format, so that tools show the
// group's lag. A subscription's user data is the partition count of each topic, then a nonce. An
// assignment's user data is the member's subscription, with a nonce of 0.
const (
	assignorName = "odradek-connect"
	// partitionsMax bounds the partition count that the leader accepts from a member.
	partitionsMax = 1 << 17
)

func encodeSubscription(topics []gateway.Topic, nonce uint32) []byte {
	var m kmsg.ConsumerMemberMetadata
	for _, t := range topics {
		m.Topics = append(m.Topics, t.Name)
		m.UserData = binary.BigEndian.AppendUint32(m.UserData, uint32(t.Partitions))
	}
	m.UserData = binary.BigEndian.AppendUint32(m.UserData, nonce)
	return m.AppendTo(nil)
}

// decodeSubscription returns no topics for malformed metadata.
func decodeSubscription(metadata []byte) (topics []gateway.Topic) {
	var m kmsg.ConsumerMemberMetadata
	if m.ReadFrom(metadata) != nil || len(m.UserData) < 4*len(m.Topics) {
		return nil
	}
	for i, name := range m.Topics {
		count := min(binary.BigEndian.Uint32(m.UserData[4*i:]), partitionsMax)
		topics = append(topics, gateway.Topic{Name: name, Partitions: int32(count)})
	}
	return topics
}

// assign gives each partition to the least loaded member whose subscription includes it. Instance
// IDs break ties, so restarting a member does not change the assignment.
func assign(members []gateway.MemberMetadata) ([][]byte, error) {
	type share struct {
		kmsg.ConsumerMemberAssignment
		known map[string]int32
		load  int
	}
	shares, counts := make([]share, len(members)), map[string]int32{}
	for i, m := range members {
		topics := decodeSubscription(m.Metadata)
		shares[i].UserData, shares[i].known = encodeSubscription(topics, 0), map[string]int32{}
		for _, t := range topics {
			shares[i].known[t.Name] = max(shares[i].known[t.Name], t.Partitions)
			counts[t.Name] = max(counts[t.Name], t.Partitions)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(counts)) {
		for partition := range counts[topic] {
			best := -1
			for i, s := range shares {
				if partition < s.known[topic] && (best < 0 || cmp.Or(s.load-shares[best].load,
					cmp.Compare(members[i].InstanceID, members[best].InstanceID)) < 0) {
					best = i
				}
			}
			s := &shares[best]
			if s.load++; s.load == 1 || s.Topics[len(s.Topics)-1].Topic != topic {
				s.Topics = append(s.Topics, kmsg.ConsumerMemberAssignmentTopic{Topic: topic})
			}
			last := &s.Topics[len(s.Topics)-1]
			last.Partitions = append(last.Partitions, partition)
		}
	}
	assignments := make([][]byte, len(shares))
	for i := range shares {
		assignments[i] = shares[i].AppendTo(nil)
	}
	return assignments, nil
}
