package jsonschema

import "slices"

// checkLogic checks the reader's subschemas that apply to the value itself.
func (c *checker) checkLogic(found *problems, t term, r node) {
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
	if r.Not != nil && !c.empty(c.and(t, r.Not)) {
		found.addf(r, "not", "it cannot be proved that the writer excludes what the reader's "+
			`"not" excludes`)
	}
	if r.If != nil {
		c.checkCondition(found, t, r)
	}
}

// checkAlternatives checks a term of one kind against an anyOf or oneOf.
func (c *checker) checkAlternatives(
	found *problems, t term, r node, keyword string, branches []node,
) {
	if branches == nil {
		return
	}
	c.charge(len(branches) / 8)
	match := slices.IndexFunc(branches, func(b node) bool { return c.has(t, b) })
	var closest problems
	for i := 0; match < 0 && i < len(branches); i++ {
		if c.empty(c.and(t, branches[i])) {
			continue
		}
		if inner := c.check(t, branches[i]); inner == nil {
			match = i
		} else if closest == nil || len(inner) < len(closest) {
			closest = inner
		}
	}
	if match < 0 {
		found.addf(r, keyword, "no alternative of the reader is known to accept every %s that the "+
			"writer allows", t.kinds)
		found.add(closest)
		return
	}
	for i, other := range branches {
		if keyword == "oneOf" && i != match && !c.empty(c.and(t, other)) && !c.toldApart(t, other) {
			found.addf(r, keyword, "it cannot be proved that no %s of the writer matches both of the "+
				"reader's alternatives %d and %d; use anyOf, or tell them apart by a required "+
				"property with a const", t.kinds, min(i, match), max(i, match))
			return
		}
	}
}

// toldApart reports whether other requires a property that t does not declare, or forbids one that
// it does.
func (c *checker) toldApart(t term, other node) bool {
	if c.strict || t.kinds != objects {
		return false
	}
	writer, reader := c.objectOf(t), c.objectOf(c.and(everything, other))
	return slices.ContainsFunc(reader.required, func(name string) bool {
		return !writer.declares(name) && !writer.requires(name)
	}) || slices.ContainsFunc(writer.declared, func(name string) bool {
		return c.property(reader, name).kinds == 0 && c.property(writer, name).kinds != 0
	})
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
	if r.Else != nil && c.check(t, r.If) != nil {
		inner.add(c.check(fails, r.Else))
	}
	if inner != nil {
		found.addf(r, "if", "it cannot be proved that the writer's values meet the reader's "+
			"if, then and else")
		found.add(inner)
	}
}
