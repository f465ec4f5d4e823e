package jsonschema

import (
	"encoding/binary"
	"slices"
)

// term is the set of values that are of its kinds and match all its nodes. With a node, it has the
// targets of the node's $ref and allOf. Ignoring a keyword of a term only enlarges it, so a proof
// about all its values stays valid.
type term struct {
	nodes []node // ordered by class, one of each
	kinds kinds
}

var everything = term{kinds: allKinds}

func (t term) only(k kinds) term { return term{t.nodes, t.kinds & k} }

// and returns the intersection of t and the nodes that are not nil.
func (c *checker) and(t term, nodes ...node) term {
	t.nodes, nodes = slices.Clone(t.nodes), slices.Clone(nodes)
	for i := 0; i < len(nodes); i++ {
		c.charge(1 + len(t.nodes)/64)
		if n := nodes[i]; n != nil {
			if at, found := c.find(t, n); !found {
				t.nodes, t.kinds = slices.Insert(t.nodes, at, n), t.kinds&c.kindsOf(n)
				nodes = append(nodes, conjuncts(n)...)
			}
		}
	}
	return t
}

func (c *checker) find(t term, n node) (int, bool) {
	return slices.BinarySearchFunc(t.nodes, c.classes[n],
		func(n node, class int) int { return c.classes[n] - class })
}

// has reports whether t has a node like n, which can be nil.
func (c *checker) has(t term, n node) bool {
	if n == nil {
		return false
	}
	_, found := c.find(t, n)
	return found
}

func (c *checker) keyOf(t term) string {
	c.charge(1 + len(t.nodes))
	key := []byte{byte(t.kinds)}
	for _, n := range t.nodes {
		key = binary.AppendUvarint(key, uint64(c.classes[n]))
	}
	return string(key)
}

// undecided returns the branches of an anyOf or oneOf of which t has none yet.
func (c *checker) undecided(t term) []node {
	for _, n := range t.nodes {
		for _, u := range []*union{n.AnyOf, n.OneOf} {
			if u != nil && len(c.held(t, u)) == 0 {
				return u.branches
			}
		}
	}
	return nil
}

// values returns all values of t as canonical JSON, if they can be listed.
func (c *checker) values(t term) ([]string, bool) {
	candidates, finite := []string{"null", "false", "true"}, t.kinds&^(nulls|booleans) == 0
	for _, n := range t.nodes {
		if n.Enum != nil && (!finite || len(n.Enum.values) < len(candidates)) {
			candidates, finite = n.Enum.values, true
		}
	}
	if !finite {
		return nil, false
	}
	c.charge(len(candidates) / 4)
	return slices.DeleteFunc(slices.Clone(candidates), func(v string) bool {
		return kindOf(v)&t.kinds == 0 ||
			slices.ContainsFunc(t.nodes, func(n node) bool { return !c.accepts(n, v) })
	}), true
}

// empty reports whether t provably has no value.
func (c *checker) empty(t term) bool {
	key := c.keyOf(t)
	result, known := c.empties[key]
	if !known {
		c.descend()
		defer c.ascend()
		c.hold(entryBytes + len(key) + 8*len(t.nodes))
		c.empties[key] = false // for a cycle
		result = c.contradicts(t)
		c.empties[key] = result
	}
	return result
}

func (c *checker) contradicts(t term) bool {
	if t.kinds == 0 || slices.ContainsFunc(t.nodes, func(n node) bool {
		return c.has(t, n.Not) || len(c.held(t, n.OneOf)) > 1
	}) {
		return true
	}
	if values, finite := c.values(t); finite {
		return len(values) == 0
	}
	if t.kinds&(nulls|booleans) == 0 &&
		(t.kinds&numbers == 0 || c.rangeOf(t).empty()) &&
		(t.kinds&texts == 0 || sizeRange(t, lengthKeywords).empty()) &&
		(t.kinds&arrays == 0 || c.itemCount(t).empty()) &&
		(t.kinds&objects == 0 || c.noObject(t)) {
		return true
	}
	branches := c.undecided(t)
	return branches != nil &&
		!slices.ContainsFunc(branches, func(b node) bool { return !c.empty(c.and(t, b)) })
}
