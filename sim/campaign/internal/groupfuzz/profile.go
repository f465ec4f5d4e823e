package groupfuzz

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/sim/chance"
)

// profile describes how the members of a group behave.
type profile struct {
	// protocolType is that of the classic ones.
	protocolType string
	// heavy makes the metadata and group ID so large that the group barely fits in a batch. One member
	// uses the consumer protocol, so its departure leaves a classic group.
	heavy bool
	// custom makes the leader add user data to assignments.
	custom bool
	// slow selects expensive regular expressions.
	slow bool
}

// drawProfile chooses the next group's profile.
func (j *fuzzer) drawProfile(op *chance.Stream) {
	j.profile, j.simple = profile{protocolType: classicConsumers}, nil
	switch op.Below(12) {
	case 0, 1, 2:
		j.name, j.simple = j.longGroupName(5), &simpleGroup{
			offsets: map[kafka.TopicPartition]*simpleOffset{}}
	case 3:
		j.profile.protocolType = "connect"
	case 4, 5:
		j.name, j.profile.heavy = j.longGroupName(16), true
	case 6:
		j.profile.slow = true
	case 7:
		j.profile.custom = true
	}
}

// slowRegex takes a while for every letter, and matches nothing.
func slowRegex(op *chance.Stream) string { return fmt.Sprintf("(.?){%d}\\n", 700+op.Below(200)) }
