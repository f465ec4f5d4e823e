package groups

import (
	"slices"
	"time"

	"odradek/broker/internal/persister"
	"odradek/core/kafka"
	"odradek/core/stats"
	"odradek/core/task"
)

// shareMetricsTimeout leaves time for the lag of other groups if a share coordinator is
// unavailable.
const shareMetricsTimeout = 4 * time.Second

// readShareOffsets reads the start offsets of the share groups from their share coordinators.
func (c *Collector) readShareOffsets(t *task.Task, all []*candidate) {
	groups := slices.DeleteFunc(slices.Clone(all), func(g *candidate) bool { return !g.isShare })
	if len(groups) == 0 {
		return
	}
	var finished task.Signal
	late := false
	c.World.Loop.Spawn("read share offsets", func(t *task.Task) {
		task.Each(t, "read share offsets", len(groups), shareGroupsAtOnceMax, func(t *task.Task, i int) {
			if late {
				return
			}
			g := groups[i]
			offsets, ok := c.startOffsets(t, g.ID, g.Offsets)
			if !late {
				g.Offsets, g.read = offsets, ok
			}
		})
		finished.Notify()
	})
	// Unread groups are omitted.
	_ = finished.Wait(t, t.Now().Plus(shareMetricsTimeout), "share offsets")
	late = true
}

// startOffsets returns those of a group's partitions that have a start offset. It overwrites its
// argument.
func (c *Collector) startOffsets(t *task.Task, id string, partitions []stats.GroupOffset) (
	started []stats.GroupOffset, ok bool) {
	keys := make([]persister.Key, len(partitions))
	for i, p := range partitions {
		t.Pace(1)
		keys[i] = persister.Key{Group: id, Partition: kafka.TopicPartition{Partition: p.Partition}}
		if topic := c.Image.Topic(p.Topic); topic != nil {
			keys[i].Partition.Topic = topic.ID
		}
	}
	started = partitions[:0]
	for i, summary := range c.Persister.Summary(t, keys) {
		if summary.Code != kafka.None && summary.Code != kafka.ErrUnknownTopicOrPartition {
			return nil, false
		}
		if summary.StartOffset >= 0 {
			p := partitions[i]
			p.Offset, p.Finished = summary.StartOffset, summary.DeliveryCompleteCount
			started = append(started, p)
		}
	}
	return started, true
}
