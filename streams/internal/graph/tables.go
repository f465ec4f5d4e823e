package graph

import "slices"

// FillsTable reports whether the records of a user's topic become the rows of a table, through
// steps that keep no state of their own. The table then needs the topic from its first record.
func (g *Graph) FillsTable(topic string) bool {
	carries := map[*Node]bool{}
	carried := func(n *Node) bool { return carries[n] }
	partitioned := func(s *Store) bool { return !s.Global }
	for _, n := range g.nodes {
		switch {
		case n.Reads != nil && n.Reads.Repartition:
			carries[n] = slices.ContainsFunc(g.writers(n.Reads), carried)
		case n.Reads != nil:
			carries[n] = n.Reads.Matches(topic)
		case !slices.ContainsFunc(n.Parents, carried):
		case n.Kind == "ToTable":
			return true
		case n.isKind("JoinTable", "LeftJoinTable"): // their stores are those of the other table
			carries[n] = true
		default:
			carries[n] = !slices.ContainsFunc(n.Stores, partitioned)
		}
	}
	return false
}

// HoldsTable reports whether the application writes only the updates of tables to a topic, under
// their keys. Windowed tables do not count, since their keys never stop growing.
func (g *Graph) HoldsTable(topic string) bool {
	writers := filter(g.nodes, func(n *Node) bool { return n.Writes != nil && n.Writes.Name == topic })
	other := func(sink *Node) bool { return !sink.Parents[0].emitsRows() }
	return len(writers) > 0 && !slices.ContainsFunc(writers, other)
}

// FollowsTables reports whether the updates of several tables or views reach n within its task.
func (n *Node) FollowsTables() bool {
	precedes := func(m *Node) bool { return m.Kind == "ToStream" && n.follows(m) }
	return len(filter(n.Builder.nodes, precedes)) > 1
}

// MergesDelayedDeletes reports whether n merges views of one table under their keys, one of which
// has a filter and a Coalesce that another lacks. Its delete for a row that has moved to the other
// view can then follow that view's write, in a later step.
func (n *Node) MergesDelayedDeletes() bool {
	views := n.views()
	for _, view := range views {
		for _, other := range views {
			own := filter(view, func(m *Node) bool { return !slices.Contains(other, m) })
			has := func(kind string) bool {
				return slices.ContainsFunc(own, func(m *Node) bool { return m.Kind == kind })
			}
			if view[0] == other[0] && has("Filter") && has("Coalesce") {
				return true
			}
		}
	}
	return false
}

// views returns the views whose updates and deletes reach n under their keys. Each is the path from
// its table to the parent of its ToStream.
func (n *Node) views() (views [][]*Node) {
	switch {
	case n.Kind == "ToStream":
		path := []*Node{n.Parents[0]}
		for path[0].isKind("Filter", "MapTableValues", "Coalesce", "Materialize") {
			path = slices.Insert(path, 0, path[0].Parents[0])
		}
		return [][]*Node{path}
	case n.passesDeletes() && !n.isKind("MapKeys", "Map", "FlatMap", "SelectKey"):
		for _, parent := range n.Parents {
			views = append(views, parent.views()...)
		}
	}
	return views
}

func (n *Node) emitsRows() bool {
	for len(n.Parents) == 1 && (n.KeepsRecords() || n.isKind("MapValues", "TryMapValues")) {
		n = n.Parents[0]
	}
	return n.Kind == "ToStream" && !n.Windowed
}
