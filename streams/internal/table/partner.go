package table

import (
	"slices"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
)

// partner returns the row with which a change of one side of a join is combined.
type partner[K, V, Other any] = func(Change[K, V]) Row[Other]

func partnerIn[K, V, Other any](lookup Lookup[K, Other]) partner[K, V, Other] {
	return func(c Change[K, V]) Row[Other] { return lookup(c.Key) }
}

// removal is the row that a join's latest change has removed without finding a partner.
type removal[V any] struct {
	encodedKey string
	row        Row[V]
}

// orRemoved serves an inner join whose sides can lose a row at once, as two views of a table do.
// Neither change then finds a partner, so the result would stay. The second one therefore gets the
// row that the first has removed. Nothing needs to be stored, since both occur in one step.
func orRemoved[K, V, Other any](
	find partner[K, V, Other], keys *flow.Coder[K], own *removal[V], other *removal[Other],
) partner[K, V, Other] {
	return func(c Change[K, V]) Row[Other] {
		previous := *other
		*own, *other = removal[V]{}, removal[Other]{}
		row := find(c)
		if row.Present || c.New.Present || !c.Old.Present {
			return row
		}
		key := string(keys.Encode(c.Key))
		if previous.row.Present && previous.encodedKey == key {
			return previous.row
		}
		*own = removal[V]{key, c.Old}
		return row
	}
}

func shareStore(left, right []*graph.Store) bool {
	return slices.ContainsFunc(left, func(s *graph.Store) bool { return slices.Contains(right, s) })
}
