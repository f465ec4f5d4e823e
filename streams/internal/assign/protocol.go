package assign

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
)

// The names of the group protocol. Messages have the consumer protocol's format, so that tools show
// the lag and brokers retain the offsets. Their user data field holds JSON. An incompatible change
// needs a new Protocol name.
const (
	ProtocolType = "consumer"
	Protocol     = "odradek-streams-v1"
)

// Layout is a fingerprint of a task list, which members send up to release 0.6. Such a member
// accepts only an assignment that repeats it.
type Layout struct {
	Topology   string `json:"topology"`
	Partitions string `json:"partitions"`
}

// echo returns the layout that its member expects, which lacks a mark that the member has appended.
func (l Layout) echo() Layout {
	l.Partitions = strings.TrimSuffix(l.Partitions, "+")
	return l
}

// Subscription is the metadata that a member sends to the group leader in JoinGroup. Task indexes
// in a subscription and in its assignment refer to the member's own task list.
type Subscription struct {
	Member
	Layout  Layout   `json:"layout,omitzero"`
	Version *Version `json:"version,omitempty"` // nil for a member of release 0.3
	Address string   `json:"address,omitempty"`
	// Continues is the member ID under which the member keeps running its active tasks during the
	// rebalance. It is empty if the member has stopped them.
	Continues string `json:"continues,omitempty"`
	// Incumbent is set if the member has received an assignment before. It makes a new leader of
	// release 0.3, which would give running tasks to other members, assign nothing and exit.
	Incumbent bool `json:"incumbent,omitempty"`
	// Ordered means that the member can keep time order across repartition topics, and wants to.
	Ordered bool `json:"ordered,omitempty"`
	// Nonce differs in every join, which makes the coordinator start a rebalance.
	Nonce string `json:"nonce"`
}

// Assignment is the data that the group leader sends to a member in SyncGroup.
type Assignment struct {
	Share
	Layout Layout `json:"layout,omitzero"`
	// Nonce and Address echo the subscription. They let a restarted static member detect that the
	// coordinator returned the assignment from before the restart.
	Nonce   string  `json:"nonce"`
	Address string  `json:"address,omitempty"`
	Owners  []Owner `json:"owners,omitempty"`
	// Digest echoes Version.Digest of the subscription. A leader of release 0.3 does not set it.
	Digest string `json:"digest,omitempty"`
	// AnyCurrent and AllCurrent tell how many members run the latest revision that any has read.
	AnyCurrent bool `json:"anyCurrent,omitempty"`
	AllCurrent bool `json:"allCurrent,omitempty"`
	// Legacy means that the leader, of release 0.6 or earlier, works with a member of release 0.3.
	Legacy bool `json:"legacy,omitempty"`
	// Rejected means that the leader has rejected such a member.
	Rejected bool `json:"rejected,omitempty"`
	// Ordered means that all subscriptions are Ordered. A leader of version 0.4 does not set it.
	Ordered bool `json:"ordered,omitempty"`
	// Moving means that some tasks are active nowhere until their owners have released them. Every
	// member rejoins to complete the move.
	Moving bool `json:"moving,omitempty"`
	// Unassigned names the tasks that no member may run.
	Unassigned []string `json:"unassigned,omitempty"`
}

// Owner lists the tasks of a member that advertises an address.
type Owner struct {
	Address string `json:"address"`
	Active  []int  `json:"active,omitempty"`
}

// Encode returns the member metadata. It names the inputs only in the consumer protocol's topic
// list, because a pattern can match thousands, and a broker stores a whole group in one record.
func (s Subscription) Encode() []byte {
	var topics []string
	for _, in := range s.Version.allInputs() {
		topics = append(topics, in.Topic)
	}
	data, _ := json.Marshal(s) // marshalling strings and numbers cannot fail
	return (&kmsg.ConsumerMemberMetadata{Topics: topics, UserData: data}).AppendTo(nil)
}

// DecodeSubscription is the inverse of Subscription.Encode.
func DecodeSubscription(data []byte) (s Subscription, err error) {
	var envelope kmsg.ConsumerMemberMetadata
	if err = envelope.ReadFrom(data); err == nil {
		err = json.Unmarshal(envelope.UserData, &s)
	}
	inputs := s.Version.allInputs()
	if s.Version != nil && len(inputs) != len(envelope.Topics) {
		err = errors.Join(err, errors.New("the inputs do not match the topic list"))
	}
	if err != nil {
		return Subscription{}, fmt.Errorf("decode subscription: %w", err)
	}
	for i, in := range inputs {
		in.Topic = envelope.Topics[i]
	}
	return s, nil
}

// Encode returns the member assignment. inputs are the active tasks' partitions, sorted by topic.
func (a Assignment) Encode(inputs []gateway.TopicPartition) []byte {
	var topics []kmsg.ConsumerMemberAssignmentTopic
	for i, p := range inputs {
		if i == 0 || inputs[i-1].Topic != p.Topic {
			topics = append(topics, kmsg.ConsumerMemberAssignmentTopic{Topic: p.Topic})
		}
		last := &topics[len(topics)-1]
		last.Partitions = append(last.Partitions, p.Partition)
	}
	data, _ := json.Marshal(a) // marshalling strings and numbers cannot fail
	return (&kmsg.ConsumerMemberAssignment{Topics: topics, UserData: data}).AppendTo(nil)
}

// DecodeAssignment is the inverse of Assignment.Encode.
func DecodeAssignment(data []byte) (a Assignment, err error) {
	var envelope kmsg.ConsumerMemberAssignment
	if err = envelope.ReadFrom(data); err == nil {
		err = json.Unmarshal(envelope.UserData, &a)
	}
	if err != nil {
		return Assignment{}, fmt.Errorf("decode assignment: %w", err)
	}
	return a, nil
}
