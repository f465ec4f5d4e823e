package jsonschema

import "slices"

// checkAlternatives checks a term of one kind against an anyOf or oneOf, which can be nil.
func (c *checker) checkAlternatives(found *problems, t term, r node, keyword string, u *union) {
	if u == nil {
		return
	}
	match, closest := c.findAlternative(t, u)
	if match < 0 {
		c.addf(found, r, keyword, "no alternative of the reader is known to accept every %s that "+
			"the writer allows", t.kinds)
		found.add(closest)
		return
	}
	if keyword != "oneOf" {
		return
	}
	for i := range c.rivals(t, u).each {
		if i == match {
			continue
		}
		both := c.and(t, u.branches[i])
		if !c.empty(both) && !c.isDistinguishable(t, u.branches[i]) && !c.excluded(both, u) {
			c.addf(found, r, keyword, "it cannot be proved that no %s of the writer matches both of "+
				"the reader's alternatives %d and %d; use anyOf, or tell them apart by a required "+
				"property with a const", t.kinds, min(i, match), max(i, match))
			return
		}
	}
}

// findAlternative returns the position of a branch that accepts all of t, or else -1 and the
// problems of the closest one.
func (c *checker) findAlternative(t term, u *union) (match int, closest problems) {
	if held := c.held(t, u); len(held) > 0 {
		return held[0], nil
	}
	candidates, _ := c.byTag(t, u)
	for i := range candidates.each {
		if c.empty(c.and(t, u.branches[i])) {
			continue
		}
		inner := c.check(t, u.branches[i])
		if inner == nil {
			return i, nil
		}
		if closest == nil || len(inner) < len(closest) {
			closest = inner
		}
	}
	return -1, closest
}

// byTag returns the branches that allow the tag of t, and whether every value of t has the tag.
func (c *checker) byTag(t term, u *union) (_ selection, required bool) {
	if u.tag != "" && t.kinds == objects {
		o := c.objectOf(t)
		if values, _ := c.values(c.property(o, u.tag)); len(values) == 1 {
			return selection{tagged: u.tagged[values[0]], untagged: u.untagged}, o.requires(u.tag)
		}
	}
	return selection{all: len(u.branches)}, false
}

// rivals returns the branches that a value of t may match. If t has one branch of a oneOf, its
// values match no other, so only the branches that this oneOf lacks remain.
func (c *checker) rivals(t term, u *union) selection {
	rivals, required := c.byTag(t, u)
	if !required {
		rivals = selection{all: len(u.branches)}
	}
	for _, n := range t.nodes {
		if len(c.held(t, n.OneOf)) == 0 {
			continue
		}
		remaining := selection{tagged: c.held(t, u), untagged: c.without(u, n.OneOf)}
		if remaining.size() < rivals.size() {
			rivals = remaining
		}
	}
	return rivals
}

// excluded reports whether t has no value, because each would match what t rules out: a "not", or
// a second branch of a oneOf. It first tries the branches that the reader's union, which can be
// nil, has changed.
func (c *checker) excluded(t term, reader *union) bool {
	if c.negated(t) {
		return true
	}
	for _, n := range t.nodes {
		held := c.held(t, n.OneOf)
		if len(held) == 0 {
			continue
		}
		second := func(i int) bool { return i != held[0] && c.implies(t, n.OneOf.branches[i]) }
		if reader != nil && slices.ContainsFunc(c.without(n.OneOf, reader), second) {
			return true
		}
		for i := range n.OneOf.branches {
			if second(i) {
				return true
			}
		}
	}
	return false
}

// held returns the positions of the branches that t has. The union can be nil.
func (c *checker) held(t term, u *union) (positions []int) {
	if u == nil {
		return nil
	}
	byClass := c.branchesByClass(u)
	for _, n := range t.nodes {
		positions = append(positions, byClass[c.classes[n]]...)
	}
	c.charge(1 + (len(t.nodes)+len(positions))/4)
	return positions
}

// without returns the positions of the branches of u that other lacks.
func (c *checker) without(u, other *union) []int {
	key := [2]*union{u, other}
	positions, known := c.differences[key]
	if known {
		return positions
	}
	byClass := c.branchesByClass(other)
	for i, branch := range u.branches {
		if byClass[c.classes[branch]] == nil {
			positions = append(positions, i)
		}
	}
	c.charge(len(u.branches) / 4)
	c.hold(2*entryBytes + 16*len(positions))
	c.differences[key] = positions
	return positions
}

func (c *checker) branchesByClass(u *union) map[int][]int {
	byClass := c.branches[u]
	if byClass != nil {
		return byClass
	}
	byClass = map[int][]int{}
	for i, branch := range u.branches {
		class := c.classes[branch]
		byClass[class] = append(byClass[class], i)
	}
	c.hold(mapBytes + entryBytes*len(byClass) + 16*len(u.branches))
	c.branches[u] = byClass
	return byClass
}

// isDistinguishable reports whether other requires a property that t does not declare, or forbids
// one that it does.
func (c *checker) isDistinguishable(t term, other node) bool {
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
