package record

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire/fields"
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

func (r *StreamsGroupTopology) keyFields(c *fields.Coder) { c.Text(&r.GroupID) }

func (r *StreamsGroupTopology) newValue() valued {
	r.Value = &StreamsGroupTopologyValue{}
	return r.Value
}

func (v *StreamsGroupTopologyValue) fields(c *fields.Coder, _ int16) {
	c.Compact = true
	fields.Int32(c, &v.Epoch)
	fields.Array(c, &v.Subtopologies, 8, subtopology)
	c.Tags()
}

func subtopology(c *fields.Coder, s *kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) {
	c.Text(&s.SubtopologyID)
	c.Texts(&s.SourceTopics)
	c.Texts(&s.SourceTopicRegex)
	fields.Array(c, &s.StateChangelogTopics, 9, topicInfo)
	c.Texts(&s.RepartitionSinkTopics)
	fields.Array(c, &s.RepartitionSourceTopics, 9, topicInfo)
	fields.Array(c, &s.CopartitionGroups, 4, copartitionGroup)
	c.Tags()
}

func copartitionGroup(c *fields.Coder,
	g *kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup) {
	fields.Array(c, &g.SourceTopics, 2, fields.Int16)
	fields.Array(c, &g.SourceTopicRegex, 2, fields.Int16)
	fields.Array(c, &g.RepartitionSourceTopics, 2, fields.Int16)
	c.Tags()
}

func topicInfo(c *fields.Coder, t *kmsg.TopicInfo) {
	c.Text(&t.Topic)
	fields.Int32(c, &t.NumPartitions)
	fields.Int16(c, &t.ReplicationFactor)
	fields.Array(c, &t.Configs, 3, func(c *fields.Coder, config *kmsg.TopicInfoConfig) {
		c.Text(&config.Key)
		c.Text(&config.Value)
		c.Tags()
	})
	c.Tags()
}
