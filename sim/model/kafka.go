package model

import (
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kafka is one possible state of a single-broker cluster, as observable by one client. All fields
// are exported and hold only values, pointers and slices, so that a state can be copied.
type Kafka struct {
	// Prefix starts the names of all resources that the client owns.
	Prefix string
	// Broker is the only broker.
	Broker Broker
	// Topics holds the client's topics in creation order.
	Topics []*Topic
	// Groups holds the client's groups.
	Groups []*Group
	// GroupSettings holds the per-group config overrides.
	GroupSettings []GroupSettings
	// Quotas holds the quotas that the client has set, sorted.
	Quotas []Quota
	// Credentials holds the SCRAM credentials of the client's users.
	Credentials []Credential
	// Unfollowed names the groups that the model no longer tracks, for example because the group may
	// have a member whose ID the client does not know.
	Unfollowed []string
	// Now is the highest reading of the broker's wall clock during any request. Peak is the highest
	// reading at any time, including between requests.
	Now, Peak kafka.Timestamp
	// Trough is the lowest reading at any time.
	Trough kafka.Timestamp
	// Jumps holds the lower reading of each clock jump.
	Jumps []kafka.Timestamp
	// Sessions holds the client's fetch sessions. SessionsLost is set if a response was lost, so the
	// broker may have sessions that are not listed here.
	Sessions     []*Session
	SessionsLost bool
	// ProducerIDs holds the IDs assigned to the client's non-transactional producers.
	ProducerIDs []int64
	// Transactions holds the initialized transactional IDs.
	Transactions []*Transaction
	// OtherIDs holds transactional IDs that the client has used but does not own.
	OtherIDs []string
	// Late holds the requests that have been sent but not applied in this state. Each may be applied
	// at any time.
	Late []*Exchange
	// Delivered holds the responses to waiting requests, such as JoinGroup, that the broker has sent
	// in this state but that the checker has not yet compared with the observed ones.
	Delivered []Delivered
	// Broken describes a rule that the last response violates, such as a fetch size limit. It covers
	// the parts of a response for which there is no single expected value.
	Broken string
	// GaveUp is set if the last response concerns an untracked group, so that any response is
	// accepted.
	GaveUp bool
	// KeepsOwed makes finishRequest skip its next run, so that the transaction markers in
	// Transaction.Owed stay unwritten for one more response.
	KeepsOwed bool
}

// recordViolation records a rule that the response violates. It keeps the first and ignores "".
func (k *Kafka) recordViolation(rule string) {
	if k.Broken == "" {
		k.Broken = rule
	}
}

// New returns the state of a broker on which no name starts with prefix.
func New(prefix string, broker Broker) *Kafka { return &Kafka{Prefix: prefix, Broker: broker} }

// Respond applies a request and returns the expected response. It returns nil for an API that is
// not modelled, and a deferredResponse for a request that waits for other requests.
func (k *Kafka) Respond(x *Exchange) kmsg.Response {
	k.Broken, k.Now = "", max(k.Now, x.WallUntil)
	k.observeTrough(x.WallFrom)
	k.advanceClock(x.WallUntil)
	defer k.finishRequest()
	for _, part := range []func(*Exchange) kmsg.Response{k.handleTopics, k.handleRecords,
		k.handleGroups} {
		if response := part(x); response != nil {
			return response
		}
	}
	return nil
}

// finishRequest writes the transaction markers that are due by the end of a request.
func (k *Kafka) finishRequest() {
	if k.KeepsOwed {
		k.KeepsOwed = false
		return
	}
	for _, t := range k.Transactions {
		for _, p := range t.Owed {
			k.applyMarker(t, p)
		}
		t.Meanwhile, t.Owed = false, nil
	}
}

// Setting returns the value of an integer broker setting.
func (k *Kafka) Setting(name string) int64 { return k.Broker.number(name) }

// Owns reports whether a name is one that only this client uses.
func (k *Kafka) Owns(name string) bool { return strings.HasPrefix(name, k.Prefix) }

// mayModify reports whether a request may modify state.
func mayModify(request kmsg.Request) bool {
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
