package jsonschema

import (
	"cmp"
	"math"
	"slices"
)

// item returns the term of the item at an index.
func (c *checker) item(t term, index int) term {
	var nodes []node
	for _, n := range t.nodes {
		switch prefix, rest := n.PrefixItems, n.Items; {
		case index < len(prefix):
			nodes = append(nodes, prefix[index])
		case rest != nil:
			nodes = append(nodes, rest)
		case n.UnevaluatedItems != nil && n.Contains == nil && n.remote == "" &&
			!slices.ContainsFunc(n.edges, func(e edge) bool { return e.inPlace }):
			nodes = append(nodes, n.UnevaluatedItems)
		}
	}
	c.charge(len(t.nodes))
	return c.and(everything, nodes...)
}

// longestPrefix returns the index from which all items have the same schemas.
func longestPrefix(nodes ...node) (length int) {
	for _, n := range nodes {
		length = max(length, len(n.PrefixItems))
	}
	return length
}

func (c *checker) itemCount(t term) counts {
	count := sizeRange(t, itemKeywords)
	for i := range longestPrefix(t.nodes...) + 1 {
		if c.item(t, i).kinds == 0 {
			return count.within(nil, &i)
		}
	}
	return count
}

func (c *checker) checkArray(found *problems, t term, r node) {
	count := c.itemCount(t)
	c.checkCounts(found, count, r, itemKeywords)
	if r.UniqueItems && count.high > 1 &&
		!slices.ContainsFunc(t.nodes, func(w node) bool { return w.UniqueItems }) {
		c.addf(found, r, "uniqueItems", "the reader requires unique items, but the writer does not")
	}
	prefix, rest := r.PrefixItems, r.Items
	for i := range min(count.high, max(longestPrefix(t.nodes...), len(prefix))+1) {
		target := cmp.Or(rest, r.UnevaluatedItems)
		if i < len(prefix) {
			target = prefix[i]
		}
		if inner := c.check(c.item(t, i), target); inner != nil && target == nothing {
			c.addf(found, r, "additionalItems", "the writer allows more than %d items, but the reader's "+
				"additionalItems is false", len(prefix))
		} else if inner != nil && i >= len(prefix) && rest == nil {
			c.addf(found, r, "unevaluatedItems", "it cannot be proved that the writer's items are "+
				"evaluated, or match the reader's unevaluatedItems")
		} else {
			found.add(inner)
		}
	}
	if r.Contains != nil && !c.contains(t, r) {
		c.addf(found, r, "contains", "it cannot be proved that the writer's arrays have the items that "+
			"the reader's contains requires")
	}
}

func (c *checker) contains(t term, r node) bool {
	matches := func(n node) counts {
		return counts{*cmp.Or(n.MinContains, new(1)), *cmp.Or(n.MaxContains, new(math.MaxInt))}
	}
	want := matches(r)
	return want == counts{0, math.MaxInt} || slices.ContainsFunc(t.nodes, func(w node) bool {
		if have := matches(w); w.Contains == nil || have.low < want.low || have.high > want.high {
			return false
		}
		return c.classes[w.Contains] == c.classes[r.Contains] ||
			want.high == math.MaxInt && c.check(c.and(everything, w.Contains), r.Contains) == nil
	})
}
