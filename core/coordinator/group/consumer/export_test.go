package consumer

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Internals dumps the persistent state that responses do not expose.
func (g *Group) Internals() string {
	var out strings.Builder
	fmt.Fprintln(&out, g.metadataHash, g.assignmentTimestamp, g.extra.epoch, g.extra.assignment,
		g.extra.partitionMetadata, g.extra.orphans.Len(), g.counts.classic, g.counts.owners)
	for id, m := range g.members.Entries() {
		fmt.Fprintln(&out, id, m.previousEpoch, m.state, m.assigned, m.revoking, m.RebalanceTimeoutMs)
	}
	for name, count := range g.counts.names.Entries() {
		fmt.Fprintln(&out, name, count)
	}
	for regex, value := range g.regexes.Entries() {
		fmt.Fprintln(&out, regex, g.countRegex(regex), *value)
	}
	for assignor, count := range g.counts.assignors.Entries() {
		fmt.Fprintln(&out, assignor, count)
	}
	for id, set := range g.targets.Entries() {
		fmt.Fprintln(&out, id, set)
	}
	for _, instance := range slices.Sorted(maps.Keys(g.counts.instances)) {
		fmt.Fprintln(&out, instance, g.counts.instances[instance])
	}
	return out.String()
}
