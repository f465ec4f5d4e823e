package jsonschema

import "slices"

// checkLogic checks the reader's subschemas that apply to the value itself.
func (c *checker) checkLogic(found *problems, t term, r node) {
	sameRemote := func(w node) bool { return w.remote == r.remote }
	if r.remote != "" && !slices.ContainsFunc(t.nodes, sameRemote) {
		c.addf(found, r, "$ref", "the reader refers to %.200q, which is not among its references",
			r.remote)
	}
	for _, inner := range conjuncts(r) {
		found.add(c.check(t, inner))
	}
	for k := range t.kinds.each {
		switch {
		case r.AnyOf == nil && r.OneOf == nil:
		case k != t.kinds: // each type may have its own alternative
			found.add(c.check(t.only(k), r))
		default:
			c.checkAlternatives(found, t, r, "anyOf", r.AnyOf)
			c.checkAlternatives(found, t, r, "oneOf", r.OneOf)
		}
	}
	if r.Not != nil && !c.disjoint(t, r.Not) {
		c.addf(found, r, "not", "it cannot be proved that the writer excludes what the reader's "+
			`"not" excludes`)
	}
	if r.If != nil {
		c.checkCondition(found, t, r)
	}
}

// negated reports whether t has no value, because each would match a "not" of t.
func (c *checker) negated(t term) bool {
	return slices.ContainsFunc(t.nodes, func(n node) bool {
		return n.Not != nil && c.implies(t, n.Not)
	})
}

// disjoint reports whether provably no value of t matches n.
func (c *checker) disjoint(t term, n node) bool {
	both := c.and(t, n)
	return c.empty(both) || c.excluded(both, nil)
}

// checkCondition checks if, then and else, with what the writer says under the same condition.
func (c *checker) checkCondition(found *problems, t term, r node) {
	holds, fails := c.and(t, r.If), t
	for _, w := range t.nodes {
		if w.If != nil && c.classes[w.If] == c.classes[r.If] {
			holds, fails = c.and(holds, w.Then), c.and(fails, w.Else)
		}
	}
	inner := slices.Clone(c.check(holds, r.Then))
	if r.Else != nil && !c.implies(t, r.If) {
		inner.add(c.check(fails, r.Else))
	}
	if inner != nil {
		c.addf(found, r, "if", "it cannot be proved that the writer's values meet the reader's "+
			"if, then and else")
		found.add(inner)
	}
}
