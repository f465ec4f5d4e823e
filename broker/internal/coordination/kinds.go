package coordination

import (
	"unicode/utf16"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/controller"
	"odradek/core/base/budget"
	"odradek/core/kafka"
)

// Kind describes one type of coordinator: how to locate it by key and how to run it.
type Kind struct {
	// ValidKey reports whether a version of FindCoordinator accepts a key. If nil, all are valid.
	ValidKey func(key string, version int16) bool

	// Topic is the internal topic that stores the state. The key's hash selects a partition, whose
	// leader is the coordinator.
	Topic string
	// Creation returns the request that creates Topic.
	Creation func(controller.View) *kmsg.CreateTopicsRequest
	// Options returns the runtime options. The router fills in the partition and its log.
	Options func() coordinators.Options
	// Reject builds the response that fails a request with an error code, such as NOT_COORDINATOR. The
	// Router uses it in Send, SendEach and Call.
	Reject func(kmsg.Request, kafka.ErrorCode) kmsg.Response
}

// shareKeyType is the FindCoordinator key type of share partitions.
const shareKeyType = 2

// Kinds holds all types of coordinator.
type Kinds struct{ Group, Transaction, Share Kind }

// byKeyType returns the kind for a FindCoordinator key type, or nil.
func (k *Kinds) byKeyType(keyType int8) *Kind {
	switch keyType {
	case 0:
		return &k.Group
	case 1:
		return &k.Transaction
	case shareKeyType:
		return &k.Share
	}
	return nil
}

// ofTopic returns the kind that stores its state in a topic, or nil.
func (k *Kinds) ofTopic(name string) *Kind {
	for keyType := int8(0); ; keyType++ {
		if kind := k.byKeyType(keyType); kind == nil || kind.Topic == name {
			return kind
		}
	}
}

// budgetKind returns the kind of client state that a type of coordinator holds.
func (k *Kinds) budgetKind(kind *Kind) budget.Kind {
	switch kind {
	case &k.Transaction:
		return budget.Transactions
	case &k.Share:
		return budget.ShareState
	}
	return budget.Groups
}

// coordinatorPartition maps a key to its partition. It uses Java's string hash, so that the topic
// is compatible with Apache Kafka.
func coordinatorPartition(key string, partitions int) kafka.Partition {
	hash := int32(0)
	for _, r := range key {
		if high, low := utf16.EncodeRune(r); high != utf8.RuneError {
			hash, r = 31*hash+high, low
		}
		hash = 31*hash + r
	}
	switch {
	case hash == -1<<31:
		hash = 0 // negating math.MinInt32 would overflow
	case hash < 0:
		hash = -hash
	}
	return kafka.Partition(hash % int32(partitions))
}
