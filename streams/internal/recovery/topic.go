package recovery

import (
	"errors"
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/core/protocol/ancestry"
)

// topic is a topic as the restore has left it. A missing one is zero.
type topic struct {
	ancestry.Topic
	// starts and ends are the boundaries of its partitions.
	starts, ends []int64
	// live is set if lost commits may have used all of its records, and not only the restored ones.
	live bool
}

// Describe returns the ancestry of the cluster and of outputs that the topology does not name. One
// that is no longer accessible counts as missing.
func Describe(g gateway.Gateway, application string, names []string) (ancestry.Report, error) {
	if len(names) > 0 {
		report, err := g.DescribeAncestry(names)
		if !errors.Is(err, gateway.ErrAuthorization) {
			return report, err
		}
	}
	report, err := g.DescribeAncestry([]string{manifest.LogTopic(application)})
	if err != nil {
		return report, err
	}
	report.Topics = make([]ancestry.Topic, len(names))
	for i := range names {
		single, err := g.DescribeAncestry(names[i : i+1])
		if err == nil {
			report.Topics[i] = single.Topics[0]
		} else if !errors.Is(err, gateway.ErrAuthorization) {
			return report, err
		}
	}
	return report, nil
}

// completeAncestry adds the outputs that the topology does not name. It also confirms that
// OffsetLosses was current when the offsets were fetched.
func (c *comparison) completeAncestry() error {
	names, err := c.Log.OmittedTopics()
	if err != nil {
		return err
	}
	names = append(names, c.Routed...)
	for _, offset := range c.offsets {
		_, stamp := manifest.CutStamp(offset.Metadata)
		facts, _ := FactsOf([]manifest.Stamp{stamp})
		for _, o := range facts.Outputs {
			names = append(names, o.Topic)
		}
	}
	slices.Sort(names)
	names = slices.DeleteFunc(slices.Compact(names),
		func(name string) bool { return slices.Contains(c.Names, name) })
	report, err := Describe(c.Gateway, c.Graph.Application, names)
	if err != nil {
		return err
	}
	if len(report.Offsets.LossesOf(c.Graph.Application)) > len(c.OffsetLosses) {
		return errors.New("the group's offsets have just been recovered")
	}
	for i, name := range names {
		c.Ancestry[name] = report.Topics[i]
	}
	c.allNames = slices.Concat(c.Names, names)
	c.generation = report.Generation
	return nil
}

// describe adds a topic to the comparison.
func (c *comparison) describe(name string) error {
	a := c.Ancestry[name]
	found := gateway.Topic{Name: name, Partitions: c.Partitions[name]}
	if found.Partitions == 0 && a.ID != [16]byte{} {
		described, err := c.Gateway.DescribeTopics([]string{name})
		if err != nil {
			return err
		}
		found = described[0]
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
	t := topic{Topic: a, starts: starts, ends: ends, live: c.hasLostCommits()}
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
	if len(t.Ancestors) == 0 || t.live {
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

func at(offsets []int64, partition int32) int64 {
	if int(partition) >= len(offsets) {
		return 0
	}
	return offsets[partition]
}
