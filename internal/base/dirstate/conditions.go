package dirstate

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Conditions is a set of storage faults of a whole node. Only DescribeLogDirs responses have it.
type Conditions uint64

// The conditions. Their values are part of the protocol.
const (
	// OutOfInodes: a directory is Full for lack of inodes.
	OutOfInodes Conditions = 1 << iota
	// OutOfDescriptors: a file could not be opened in the last seconds.
	OutOfDescriptors
	// HistoryConflict: a peer with another metadata history was rejected in the last seconds.
	HistoryConflict
	// RecoveringMetadata: the node has yet to replace its corrupt metadata log or quorum-state.
	RecoveringMetadata
	// CorruptReplicas await repair.
	CorruptReplicas
	// UnverifiedReplacements: logs are kept until the leader's is verified.
	UnverifiedReplacements
	// StrayLogs were set aside, and await an operator.
	StrayLogs
)

// conditionsTag is the number of the field, a uvarint.
const conditionsTag = 10_002

// AddIf adds a condition if it holds.
func (c *Conditions) AddIf(condition Conditions, holds bool) {
	if holds {
		*c |= condition
	}
}

// Write adds the conditions to the tagged fields of a message, unless there are none.
func (c Conditions) Write(tags *kmsg.Tags) {
	if c != 0 {
		tags.Set(conditionsTag, binary.AppendUvarint(nil, uint64(c)))
	}
}

// ReadConditions returns the conditions in the tagged fields of a message.
func ReadConditions(tags *kmsg.Tags) (c Conditions) {
	tags.Each(func(number uint32, field []byte) {
		if value, _ := binary.Uvarint(field); number == conditionsTag { // 0 if it is malformed
			c = Conditions(value)
		}
	})
	return c
}
