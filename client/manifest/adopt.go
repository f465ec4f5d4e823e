package manifest

import (
	"slices"
	"strings"

	"odradek/client/gateway"
)

// Adopt infers the state of an application without a manifest from its committed offsets: they are
// in its repartition topics, and their stamps name its changelogs. A name alone proves nothing,
// since "shop-eu-x-changelog" may belong to "shop" or to "shop-eu".
//
// The argument topics is sorted by name. The result has no format version.
func Adopt(application string, topics []gateway.Topic, offsets []gateway.Offset) *Manifest {
	m := &Manifest{}
	for _, t := range topics {
		s := State{Name: originalName(application, t.Name), Topic: t.Name}
		owns := func(o gateway.Offset) bool {
			_, stamp := CutStamp(o.Metadata)
			end, _ := stamp.End(t.Name, t.ID)
			return end > 0 || !s.IsStore() && o.Topic == t.Name && o.Offset != gateway.NoOffset
		}
		if IsInternal(application, t.Name) && !strings.HasSuffix(t.Name, logSuffix) &&
			slices.ContainsFunc(offsets, owns) {
			m.Topology.States = append(m.Topology.States, s)
		}
	}
	return m
}
