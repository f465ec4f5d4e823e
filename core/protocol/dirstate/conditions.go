package dirstate

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

// Conditions is a set of faults of a whole node. It is sent in DescribeLogDirs responses,
// or by a dedicated controller in those of DescribeQuorum.
type Conditions uint64

// The conditions. Their values are part of the protocol.
const (
	// OutOfInodes means that a directory is Full because it has no free inodes.
	OutOfInodes Conditions = 1 << iota
	// OutOfDescriptors means that a file could not be opened in the last few seconds for lack of
	// descriptors.
	OutOfDescriptors
	// HistoryConflict means that a peer with a different metadata history was rejected in the last few
	// seconds.
	HistoryConflict
	// RecoveringMetadata means that the node has not yet replaced its corrupt metadata log or
	// quorum-state file.
	RecoveringMetadata
	// CorruptReplicas means that some replicas are corrupt and await repair.
	CorruptReplicas
	// UnverifiedReplacements means that the node is keeping some local logs until it has verified the
	// leader's logs that would replace them.
	UnverifiedReplacements
	// StrayLogs means that logs were renamed to *-stray directories, and await an operator.
	StrayLogs
	// RemoteStorageFailing means that tiered storage cannot upload, delete or read some records.
	RemoteStorageFailing
	// LossWindowExceeded means that some records have stayed only local for longer than
	// remote.storage.loss.window.ms.
	LossWindowExceeded
	// ClientStateFull means that the node has recently rejected new client state for lack of memory.
	ClientStateFull
	// ClockDisagrees means that the system clock differs from those of other nodes.
	ClockDisagrees
	// ClockUnconfirmed means that the system clock is on probation, or awaits other nodes.
	ClockUnconfirmed
	// ClockBehindProducers means that the node rejects timestamps in the future, and that no other
	// node confirms its clock.
	ClockBehindProducers
	// ClockFarOff accompanies ClockDisagrees and WrongClocks. Without it, the commands of release 0.6
	// report those only as warnings.
	ClockFarOff
)

// AddIf adds a condition if it holds.
func (c *Conditions) AddIf(condition Conditions, holds bool) {
	if holds {
		*c |= condition
	}
}

// Write adds the conditions to the tagged fields of a message, unless there are none.
func (c Conditions) Write(tags *kmsg.Tags) {
	if c != 0 {
		tags.Set(wiretag.Conditions, binary.AppendUvarint(nil, uint64(c)))
	}
}

// ReadConditions returns the conditions in the tagged fields of a message.
func ReadConditions(tags *kmsg.Tags) (c Conditions) {
	tags.Each(func(number uint32, field []byte) {
		if value, _ := binary.Uvarint(field); number == wiretag.Conditions { // 0 if it is malformed
			c = Conditions(value)
		}
	})
	return c
}
