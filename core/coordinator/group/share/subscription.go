package share

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/internal/namelist"
)

// summary is what heartbeats derive from all subscribed topics. The group caches it, so that a
// member with a known subscription joins and leaves without work for each topic.
type summary struct {
	// version is that of the topic metadata.
	version    int64
	hash       int64
	assignable assign.Set
	// initializing is set if the group waits for the share coordinator.
	initializing bool
}

// cachedSummary returns the summary of the group's records, or nil.
func (g *Group) cachedSummary(topics consumer.Topics) *summary {
	if g.summary == nil || g.summary.version != topics.Version() {
		return nil
	}
	return g.summary
}

// summarize returns the summary after the heartbeat, and the states to write if they have changed.
func (h *heartbeat) summarize() (*summary, *states) {
	g := h.g
	leaving, entering := g.listChanges(h.names, h.memberID)
	sameLists := len(leaving)+len(entering) == 0
	if cached := g.cachedSummary(h.Topics); cached != nil && sameLists {
		return cached, &states{}
	}
	names := g.subscription(h.Pace, leaving, entering)
	result := &summary{version: h.Topics.Version(), hash: metadataHash(h.Call, names)}
	states := g.states(h.Topics)
	result.assignable = restrict(states.initialized, names, h.Topics)
	h.Pace.Work(len(names))
	subscribed := topicIDs(names, h.Topics)
	states.add(subscribed, h.Topics)
	h.Pace.Work(len(names))
	result.initializing = !states.work(subscribed, h.Topics).Empty()
	if sameLists && !states.changed {
		g.summary = result
	}
	return result, states
}

// hashWithout returns the metadata hash after the removal of members.
func (g *Group) hashWithout(c *Call, ids []string) int64 {
	leaving, _ := g.listChanges(nil, ids...)
	if cached := g.cachedSummary(c.Topics); cached != nil && len(leaving) == 0 {
		return cached.hash
	}
	return metadataHash(c, g.subscription(c.Pace, leaving, nil))
}

// listChanges returns the changes to the distinct subscriptions if the members with the given IDs
// are removed, and one that subscribes to names is added.
func (g *Group) listChanges(names []string, ids ...string) (leaving, entering [][]string) {
	var removed, added namelist.Pool
	for _, id := range ids {
		if m, ok := g.members.Get(id); ok {
			removed.Add(m.SubscribedTopicNames, 1)
		}
	}
	if len(names) > 0 {
		added.Add(names, 1)
	}
	return g.lists.Diff(&removed, &added)
}

// subscription returns the sorted union of the distinct subscriptions after the given changes.
func (g *Group) subscription(pace coordinator.Pace, leaving, entering [][]string) (names []string) {
	lists := slices.Clone(entering)
	for list := range g.lists.Lists() {
		if len(leaving) > 0 && namelist.Equal(list, leaving[0]) { // both are in the pool's order
			leaving = leaving[1:]
			continue
		}
		lists = append(lists, list)
	}
	if len(lists) == 1 {
		return lists[0]
	}
	seen := map[string]bool{}
	for _, list := range lists {
		for _, name := range list {
			if !seen[name] {
				seen[name] = true
				names = append(names, name)
			}
		}
		pace.Work(len(list))
	}
	slices.Sort(names)
	return names
}
