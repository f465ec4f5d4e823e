package mapping

import (
	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/temporal"
)

// unitDepthMax ends the search in schemas that contain themselves.
const unitDepthMax = 8

// Count is a number that a projection makes of a count of time.
type Count struct {
	// Path has a dot before the name of each field in the target. It passes through arrays and maps.
	Path string
	// Unit is the source's schema if the number is Plain, and otherwise the target's.
	Unit *data.Schema
	// Plain is set if the target does not show the unit, and Hidden if sinks ignore the one it shows.
	Plain, Hidden bool
}

// Counts returns what the counts of time in the schema from become in the schema to.
func (p *Projector) Counts(from, to *data.Schema) []Count {
	p.limitPlans()
	return p.counts(nil, from, to, "", 0)
}

func (p *Projector) counts(
	found []Count, from, to *data.Schema, path string, depth int,
) []Count {
	switch {
	case from == nil || to == nil || depth > unitDepthMax:
	case temporal.UnitOf(from).Length > 0:
		if temporal.UnitOf(to).Length > 0 {
			hidden := to.Parameter(exact.TypeName) != ""
			found = append(found, Count{Path: path, Unit: to, Hidden: hidden})
		} else if to.Type <= data.TypeFloat64 {
			found = append(found, Count{Path: path, Unit: from, Plain: true})
		}
	case from.Type == data.TypeStruct:
		for _, f := range from.Fields {
			if i := p.index(to, f.Name); i >= 0 {
				target := to.Fields[i]
				found = p.counts(found, f.Schema, target.Schema, path+"."+target.Name, depth+1)
			}
		}
	default:
		found = p.counts(found, from.Value, to.Value, path, depth+1)
	}
	return found
}
