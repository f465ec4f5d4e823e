package coordination

import (
	"unicode/utf16"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/controller"
	"odradek/core/kafka"
)

// Kind is what the broker knows of one type of coordinators: how a client finds the
// one for its key, and how that is run. What is common to all types is in coordinator_*.go and
// package coordinators.
type Kind struct {
	// versionMin is the first version of FindCoordinator that knows the type.
	versionMin int16
	// validKey tells whether a key can be one of this type's. Nil: any can.
	validKey func(key string, version int16) bool
	// unsupported says that this broker has no such coordinators; the fields below are unset then.
	unsupported func(version int16) foundCoordinator

	// Topic is the internal topic that keeps their records. The key's hash says in which
	// partition, and that partition's leader has the coordinator.
	Topic string
	// Creation asks the controller for the topic.
	Creation func(controller.View) *kmsg.CreateTopicsRequest
	// Options say how a coordinator is run on a partition of the topic, but for the partition.
	Options func() coordinators.Options
	// Reject answers a request that fails as a whole, with a code as coordinators.Caller is
	// refused with.
	Reject func(kmsg.Request, kafka.ErrorCode) kmsg.Response
}

// Kinds are all types of coordinators.
type Kinds struct{ Group, Transaction, share Kind }

// byKeyType finds a type by its number in FindCoordinator, or returns nil.
func (kinds *Kinds) byKeyType(number int8) *Kind {
	switch number {
	case 0:
		return &kinds.Group
	case 1:
		return &kinds.Transaction
	case 2:
		return &kinds.share
	}
	return nil
}

// ofTopic finds the type whose records a topic keeps. It returns nil if it keeps none.
func (kinds *Kinds) ofTopic(name string) *Kind {
	for number := int8(0); ; number++ {
		if kind := kinds.byKeyType(number); kind == nil || kind.Topic == name {
			return kind
		}
	}
}

// coordinatorPartition is the partition that keeps a key: Java's hash of the key, so that the
// topic can move to Kafka and back.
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
		hash = 0 // it has no absolute value
	case hash < 0:
		hash = -hash
	}
	return kafka.Partition(hash % int32(partitions))
}
