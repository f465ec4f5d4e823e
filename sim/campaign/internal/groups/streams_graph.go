package groups

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
)

// graphOf returns the topology description of a member. The processor is named after the member, as
// if every restart deployed a new program.
func graphOf(member string) []kmsg.TopologyDescriptionSubtopology {
	const source, processor, sink = 1, 2, 3
	return []kmsg.TopologyDescriptionSubtopology{{SubtopologyID: sourceTopic,
		Nodes: []kmsg.TopologyDescriptionNode{
			{Name: member, NodeType: processor, Stores: []string{"store"}, Successors: []string{"out"}},
			{Name: "in", NodeType: source, SourceTopics: []string{sourceTopic},
				Successors: []string{member}},
			{Name: "out", NodeType: sink, SinkTopic: new(repartitionTopic)}}}}
}

// authorOf returns the member whose topology description a group has, or "".
func authorOf(d *description) string {
	if d.TopologyDescription == nil {
		return ""
	}
	return d.TopologyDescription.Subtopologies[0].Nodes[0].Name
}

// sendGraph sends the thread's topology description once. If it is lost, the coordinator must ask
// again.
func (m *thread) sendGraph(t *task.Task) {
	m.shared.authors[m.id] = true
	q := &kmsg.StreamsGroupTopologyDescriptionUpdateRequest{Group: groupID, MemberID: m.id,
		TopologyDescription: kmsg.TopologyDescription{Subtopologies: graphOf(m.id)}}
	r, ok := m.call(t, q).(*kmsg.StreamsGroupTopologyDescriptionUpdateResponse)
	if !ok {
		return
	}
	switch code := kafka.ErrorCode(r.ErrorCode); code {
	case kafka.None, kafka.ErrUnknownMemberID, kafka.ErrGroupIDNotFound:
	default:
		m.Fail("the topology description of %s fails with %v", m.id, code)
	}
}

// checkGraph checks the topology description of a group and its status.
func (c *caller) checkGraph(d *description) {
	const available = 3
	author := authorOf(d)
	if (author != "") != (d.TopologyDescriptionStatus == available) || author != "" &&
		(!c.shared.authors[author] ||
			!reflect.DeepEqual(d.TopologyDescription.Subtopologies, graphOf(author))) {
		c.violates(faithful, "%+v with status %d", d.TopologyDescription, d.TopologyDescriptionStatus)
	}
}
