package record

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire/schema"
)

// StreamsGroupTopology holds the topology that the group's first member sent.
type StreamsGroupTopology struct {
	GroupID string
	Value   *StreamsGroupTopologyValue
}

// StreamsGroupTopologyValue is the value of the record.
type StreamsGroupTopologyValue kmsg.StreamsGroupHeartbeatRequestTopology

// AppendKey implements Record.
func (r *StreamsGroupTopology) AppendKey(dst []byte) []byte {
	return appendKey(dst, kindStreamsGroupTopology, r)
}

// AppendValue implements Record.
func (r *StreamsGroupTopology) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	return appendValue(dst, 0, r.Value)
}

// StreamsGroup implements Streams.
func (r *StreamsGroupTopology) StreamsGroup() (id string, tombstone bool) {
	return r.GroupID, r.Value == nil
}

func (r *StreamsGroupTopology) keyFields(c *schema.Coder) { c.Text(&r.GroupID) }

func (r *StreamsGroupTopology) newValue() valued {
	r.Value = &StreamsGroupTopologyValue{}
	return r.Value
}

func (v *StreamsGroupTopologyValue) fields(c *schema.Coder, _ int16) {
	c.Compact = true
	schema.Int32(c, &v.Epoch)
	schema.Array(c, &v.Subtopologies, 8, subtopology)
	c.Tags()
}

func subtopology(c *schema.Coder, s *kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) {
	c.Text(&s.SubtopologyID)
	c.Texts(&s.SourceTopics)
	c.Texts(&s.SourceTopicRegex)
	schema.Array(c, &s.StateChangelogTopics, 9, topicInfo)
	c.Texts(&s.RepartitionSinkTopics)
	schema.Array(c, &s.RepartitionSourceTopics, 9, topicInfo)
	schema.Array(c, &s.CopartitionGroups, 4, copartitionGroup)
	c.Tags()
}

func copartitionGroup(c *schema.Coder,
	g *kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup) {
	schema.Array(c, &g.SourceTopics, 2, schema.Int16)
	schema.Array(c, &g.SourceTopicRegex, 2, schema.Int16)
	schema.Array(c, &g.RepartitionSourceTopics, 2, schema.Int16)
	c.Tags()
}

func topicInfo(c *schema.Coder, t *kmsg.TopicInfo) {
	c.Text(&t.Topic)
	schema.Int32(c, &t.NumPartitions)
	schema.Int16(c, &t.ReplicationFactor)
	schema.Array(c, &t.Configs, 3, func(c *schema.Coder, config *kmsg.TopicInfoConfig) {
		c.Text(&config.Key)
		c.Text(&config.Value)
		c.Tags()
	})
	c.Tags()
}
