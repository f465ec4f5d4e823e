package groupfuzz

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/sim/chance"
)

// profile is what is particular about the members of a group.
type profile struct {
	// protocolType is that of the classic ones.
	protocolType string
	// heavy: they tell so much, and the group's name is so long, that a batch of the log hardly has
	// room for what becomes of all. One speaks the consumer protocol, and the others would be left.
	heavy bool
	// custom: their leader adds something of its own to what it assigns.
	custom bool
	// slow: their regular expressions take long to match.
	slow bool
}

// drawManner draws what the next group is like.
func (j *fuzzer) drawManner(op *chance.Stream) {
	j.manner, j.nobody = profile{protocolType: classicConsumers}, nil
	switch op.Below(12) {
	case 0, 1, 2:
		j.name, j.nobody = j.longGroupName(5), &simpleGroup{
			offsets: map[kafka.TopicPartition]*simpleOffset{}}
	case 3:
		j.manner.protocolType = "connect"
	case 4, 5:
		j.name, j.manner.heavy = j.longGroupName(16), true
	case 6:
		j.manner.slow = true
	case 7:
		j.manner.custom = true
	}
}

// slowRegex takes a while for every letter, and matches nothing.
func slowRegex(op *chance.Stream) string { return fmt.Sprintf("(.?){%d}\\n", 700+op.Below(200)) }
