package groups

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/sim/chance"
)

// profile describes how the members of a group behave.
type profile struct {
	// protocolType is the protocol type of the classic members.
	protocolType string
	// heavy makes the metadata and group ID so large that the group barely fits in a batch. Only one
	// member uses the consumer protocol, so the group becomes a classic group when that member leaves.
	heavy bool
	// custom makes the leader add user data to assignments.
	custom bool
	// slow selects expensive regular expressions.
	slow bool
}

// drawProfile chooses the next group's profile.
func (f *fuzzer) drawProfile(op *chance.Stream) {
	f.profile, f.simple = profile{protocolType: classicConsumers}, nil
	switch op.Below(12) {
	case 0, 1, 2:
		f.name, f.simple = f.longGroupName(5), &simpleGroup{
			offsets: map[kafka.TopicPartition]*simpleOffset{}}
	case 3:
		f.profile.protocolType = "connect"
	case 4, 5:
		f.name, f.profile.heavy = f.longGroupName(16), true
	case 6:
		f.profile.slow = true
	case 7:
		f.profile.custom = true
	}
}

// slowRegex returns a regular expression that is expensive to evaluate and matches no topic.
func slowRegex(op *chance.Stream) string { return fmt.Sprintf("(.?){%d}\\n", 700+op.Below(200)) }
