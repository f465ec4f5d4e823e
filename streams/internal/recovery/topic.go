package recovery

import (
	"fmt"
	"slices"

	"odradek/internal/client/gateway"
	"odradek/internal/protocol/ancestry"
)

// topic is a topic as the restore has left it. A missing one is zero.
type topic struct {
	ancestry.Topic
	// starts and ends are the boundaries of its partitions.
	starts, ends []int64
}

// describe adds a topic to the comparison.
func (c *comparison) describe(name string) error {
	if _, known := c.topics[name]; known {
		return nil
	}
	a, declared := c.Ancestry[name]
	found := gateway.Topic{Name: name, Partitions: c.Partitions[name]}
	if !declared {
		described, err := c.Gateway.DescribeTopics([]string{name})
		if err != nil {
			return err
		}
		report, err := c.Gateway.DescribeAncestry([]string{name})
		if err != nil {
			return err
		}
		found, a = described[0], report.Topics[0]
		if found.ID != a.ID {
			return fmt.Errorf("topic %q has not reached all brokers yet", name)
		}
	}
	if found.Partitions == 0 {
		return nil
	}
	starts, err := c.Gateway.ListOffsets(gateway.LogStartOffset, found.All())
	if err != nil {
		return err
	}
	ends, err := c.Gateway.ListOffsets(gateway.HighWatermark, found.All())
	if err != nil {
		return err
	}
	t := topic{Topic: a, starts: starts, ends: ends}
	for p := range found.Partitions {
		if ends[p] < t.restoredEnd(p) {
			return fmt.Errorf("%s-%d does not serve its restored records yet", name, p)
		}
	}
	c.topics[name] = t
	return nil
}

func (t topic) start(partition int32) int64 { return at(t.starts, partition) }

func (t topic) end(partition int32) int64 { return at(t.ends, partition) }

// restoredEnd returns the offset at which the records from after the last restore begin.
func (t topic) restoredEnd(partition int32) int64 {
	if len(t.Ancestors) == 0 {
		return t.end(partition)
	}
	return t.Ancestors[len(t.Ancestors)-1].End(partition)
}

// shared returns the offset up to which the records of the topic with an ID have survived.
func (t topic) shared(id [16]byte, partition int32) int64 {
	end, _ := t.Shared(id, partition)
	return end
}

// identify returns the current or earlier ID of a topic that matches, or zero.
func identify(t ancestry.Topic, matches func(id [16]byte) bool) [16]byte {
	if matches(t.ID) {
		return t.ID
	}
	for _, a := range t.Ancestors {
		if matches(a.ID) {
			return a.ID
		}
	}
	return [16]byte{}
}

// restoresSince counts the restores of a topic since it had an ID. It is 0 for an unrelated ID.
func restoresSince(t ancestry.Topic, id [16]byte) int {
	i := slices.IndexFunc(t.Ancestors, func(a ancestry.Ancestor) bool { return a.ID == id })
	if i < 0 || id == [16]byte{} {
		return 0
	}
	return len(t.Ancestors) - i
}

func (o Output) idIn(t ancestry.Topic) [16]byte {
	return identify(t, func(id [16]byte) bool { return checksum(id) == o.ID })
}

func at(offsets []int64, partition int32) int64 {
	if int(partition) >= len(offsets) {
		return 0
	}
	return offsets[partition]
}
