package streams

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams/internal/topology"
)

// The status codes that package topology does not define.
const (
	staleTopology       topology.Status = 0
	shutdownApplication topology.Status = 4
	assignmentDelayed   topology.Status = 5
	missingClientTags   topology.Status = 6
)

// MissingTopics is a heartbeat response with the internal topics that the broker must create on the
// member's behalf.
type MissingTopics struct {
	*kmsg.StreamsGroupHeartbeatResponse
	// Topics is shared and must not be modified.
	Topics []kmsg.CreateTopicsRequestTopic
}

// Explain appends the reason why the topics were not created to the MISSING_INTERNAL_TOPICS status.
func (r *MissingTopics) Explain(reason string) {
	for i := range r.Status {
		if s := &r.Status[i]; s.StatusCode == int8(topology.MissingInternalTopics) {
			s.StatusDetail = truncate(s.StatusDetail + "; " + reason)
		}
	}
}

func newResponse() *kmsg.StreamsGroupHeartbeatResponse {
	response := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	response.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{} // null would mean unchanged
	return response
}

func (s *step) addStatus(response *kmsg.StreamsGroupHeartbeatResponse,
	q *kmsg.StreamsGroupHeartbeatRequest, m *member, delay string) {
	add := func(status topology.Status, format string, arguments ...any) {
		response.Status = append(response.Status, kmsg.StreamsGroupHeartbeatResponseStatus{
			StatusCode: int8(status), StatusDetail: truncate(fmt.Sprintf(format, arguments...))})
	}
	if m.metadata.TopologyEpoch < s.topology.Epoch {
		add(staleTopology, "The member's topology epoch %d is behind the group's topology epoch %d.",
			m.metadata.TopologyEpoch, s.topology.Epoch)
	}
	if delay != "" {
		add(assignmentDelayed, "Assignment delayed due to the configured %s.", delay)
	}
	if p := s.layout.Problem; p != nil {
		add(p.Status, "%s", p.Detail)
	}
	if s.g.shutdownBy != "" || q.ShutdownApplication {
		add(shutdownApplication, "Streams group member %s encountered a fatal error and requested "+
			"a shutdown for the entire application.", cmp.Or(s.g.shutdownBy, m.id))
	}
	// A client that sends version 0 fails on this status.
	if missing := m.missingTags(s.Settings.RackAwareTags); missing != nil && q.Version >= 1 {
		add(missingClientTags, "Missing required client tags for rack-aware standby assignment: [%s]."+
			" Configure them via 'client.tag.<tagKey>' in your Streams config.",
			strings.Join(missing, ", "))
	}
}

// missingTags returns the keys in a comma-separated list for which the member has no client tag.
func (m *member) missingTags(required string) (missing []string) {
	for key := range strings.SplitSeq(required, ",") {
		matches := func(tag record.KeyValue) bool { return tag.Key == key }
		if key != "" && !slices.ContainsFunc(m.metadata.ClientTags, matches) {
			missing = append(missing, key)
		}
	}
	return missing
}
