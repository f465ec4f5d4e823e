package group

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// listGroups handles a ListGroups, optionally filtered by state (version 4, KIP-518) and type
// (version 5, KIP-848). Filters are case-insensitive, and an unknown name matches no group.
func (c *Coordinator) listGroups(s *Step, q *kmsg.ListGroupsRequest) {
	states := make(map[string]bool, len(q.StatesFilter))
	for _, state := range q.StatesFilter {
		states[strings.ToLower(strings.TrimSpace(state))] = true
	}
	if states["not_ready"] { // Kafka's filter name for the NotReady state of streams groups
		states["notready"] = true
	}
	types := make(map[string]bool, len(q.TypesFilter))
	for _, name := range q.TypesFilter {
		types[strings.ToLower(name)] = true
	}
	response := kmsg.NewPtrListGroupsResponse()
	response.Version = q.Version
	for id, g := range c.groups.Entries() {
		c.options.Pace.Work(1)
		if len(states) > 0 && !states[strings.ToLower(g.State())] ||
			len(types) > 0 && !types[string(g.Type())] {
			continue
		}
		group := kmsg.NewListGroupsResponseGroup()
		group.Group, group.ProtocolType = id, g.ProtocolType()
		group.GroupState, group.GroupType = g.State(), string(g.Type())
		response.Groups = append(response.Groups, group)
	}
	s.respond(response)
}
