package model

import (
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kafka is one state that a cluster of one broker may be in, as one client can tell. All fields
// are exported and hold values, pointers and slices only, so that a state can be copied.
type Kafka struct {
	// Prefix begins the names of all that is the client's own.
	Prefix string
	// Broker is the only one.
	Broker Broker
	// Topics are the client's own, in the order in which they were made.
	Topics []*Topic
	// Groups are the client's own.
	Groups []*Group
	// GroupSettings are those of single groups.
	GroupSettings []GroupSettings
	// Quotas are those that the client has set, in order.
	Quotas []Quota
	// Credentials are those of the client's own users.
	Credentials []Credential
	// Unfollowed are names of groups that the client has lost track of: a member of them may have an
	// id that nobody was told.
	Unfollowed []string
	// Now is the latest time of the broker's clock that the client has heard of. Peak is the latest
	// that the clock has said, also between two requests.
	Now, Peak kafka.Timestamp
	// Sessions are the client's fetch sessions. SessionsLost is set when there may be others, as an
	// answer was lost.
	Sessions     []*Session
	SessionsLost bool
	// ProducerIDs are those that the client was given.
	ProducerIDs []int64
	// Transactions are the transactional ids that a producer has.
	Transactions []*Transaction
	// OtherIDs are transactional ids that the client has used and that are not its own.
	OtherIDs []string
	// Late are requests that were sent and may be done at any time.
	Late []*Exchange
	// Told are answers that were given, and that the client has not taken in yet.
	Told []Told
	// Broken is the rule that the last answer breaks where Kafka is free within a rule.
	Broken string
	// GaveUp: the last answer is of something that is not followed any more, and any would be right.
	GaveUp bool
	// KeepsOwed: end markers that are owed after the next answer stay so for one more.
	KeepsOwed bool
}

// breaks takes note of a rule that an answer breaks, "" for none. The first one counts.
func (k *Kafka) breaks(rule string) {
	if k.Broken == "" {
		k.Broken = rule
	}
}

// New is the state of a broker that has nothing which begins with prefix.
func New(prefix string, broker Broker) *Kafka { return &Kafka{Prefix: prefix, Broker: broker} }

// Answer returns the right answer to a request in this state, and changes the state as the request
// does. It is nil for an API that the model does not know, and later for a request that waits.
func (k *Kafka) Answer(x *Exchange) kmsg.Response {
	k.Broken, k.Now = "", max(k.Now, x.WallUntil)
	k.ages(x.WallUntil)
	defer k.isAnswered()
	for _, part := range []func(*Exchange) kmsg.Response{k.answerTopics, k.answerRecords,
		k.answerGroups} {
		if answer := part(x); answer != nil {
			return answer
		}
	}
	return nil
}

// isAnswered ends what has happened while a request was answered.
func (k *Kafka) isAnswered() {
	if k.KeepsOwed {
		k.KeepsOwed = false
		return
	}
	for _, t := range k.Transactions {
		for _, p := range t.Owed {
			k.told(t, p)
		}
		t.Meanwhile, t.Owed = false, nil
	}
}

// Setting is the value of a setting of the broker that is a whole number.
func (k *Kafka) Setting(name string) int64 { return k.Broker.number(name) }

// Owns reports whether a name is one that only this client uses.
func (k *Kafka) Owns(name string) bool { return strings.HasPrefix(name, k.Prefix) }

// changes reports whether a request may change something.
func changes(request kmsg.Request) bool {
	switch request.(type) {
	case *kmsg.ApiVersionsRequest, *kmsg.MetadataRequest, *kmsg.FetchRequest,
		*kmsg.ListOffsetsRequest, *kmsg.DescribeConfigsRequest, *kmsg.DescribeClusterRequest,
		*kmsg.DescribeTopicPartitionsRequest, *kmsg.DescribeLogDirsRequest,
		*kmsg.DescribeProducersRequest, *kmsg.OffsetForLeaderEpochRequest,
		*kmsg.FindCoordinatorRequest, *kmsg.DescribeGroupsRequest, *kmsg.ListGroupsRequest,
		*kmsg.ConsumerGroupDescribeRequest, *kmsg.OffsetFetchRequest,
		*kmsg.ListConfigResourcesRequest, *kmsg.DescribeQuorumRequest,
		*kmsg.ListPartitionReassignmentsRequest, *kmsg.DescribeTransactionsRequest,
		*kmsg.ListTransactionsRequest:
		return false
	}
	return true
}
