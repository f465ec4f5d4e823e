package streams

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/streams/internal/topology"
)

type (
	endpointPartitions = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint
	activePartitions   = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition
	standbyPartitions  = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointStandbyPartition
)

// addEndpoints adds the routing table for interactive queries if the sender's copy is outdated.
// changed is set if this heartbeat changes the table.
func (s *step) addEndpoints(response *kmsg.StreamsGroupHeartbeatResponse,
	q *kmsg.StreamsGroupHeartbeatRequest, sender *member, changed bool) {
	g := s.g
	if changed && g.Exists() { // no increase for the join that creates the group
		g.endpointEpoch++
	}
	response.EndpointInformationEpoch = g.endpointEpoch
	if !changed && q.EndpointInformationEpoch == g.endpointEpoch {
		return
	}
	table := []endpointPartitions{}
	for id, m := range g.members.Entries() {
		if id != sender.id && id != s.replaced {
			table = s.appendEndpoint(table, m)
		}
	}
	response.PartitionsByUserEndpoint = s.appendEndpoint(table, sender)
}

func (s *step) appendEndpoint(table []endpointPartitions, m *member) []endpointPartitions {
	endpoint := m.metadata.UserEndpoint
	if endpoint == nil {
		return table
	}
	s.Pace.Work(1 + len(m.assigned.Active))
	entry := endpointPartitions{UserEndpoint: kmsg.Endpoint{Host: endpoint.Host, Port: endpoint.Port},
		ActivePartitions: s.inputPartitions(m.assigned.Active)}
	for _, topic := range s.inputPartitions(m.assigned.Standby) {
		entry.StandbyPartitions = append(entry.StandbyPartitions, standbyPartitions(topic))
	}
	return append(table, entry)
}

// inputPartitions lists the partitions that the given tasks read. A topic can have fewer partitions
// than its subtopology has tasks, so task numbers beyond the topic's partition count are left out.
func (s *step) inputPartitions(set topology.TaskSet) (list []activePartitions) {
	for _, entry := range set.Wire() {
		for _, topic := range s.topology.Inputs[entry.SubtopologyID] {
			if n, _ := slices.BinarySearch(entry.Partitions, s.layout.Partitions[topic]); n > 0 {
				list = append(list, activePartitions{Topic: topic, Partitions: entry.Partitions[:n]})
			}
		}
	}
	return list
}
