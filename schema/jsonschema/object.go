package jsonschema

import (
	"maps"
	"slices"
)

// object is what a term says about properties.
type object struct {
	rules              []rule
	declared, required []string // sorted
}

// rule is how one node assigns subschemas to properties.
type rule struct {
	node
	// rest applies to the properties that no evaluator declares or matches. It can be nil.
	rest    node
	keyword string // of rest
	// evaluators are the node and, for unevaluatedProperties, subschemas that apply in place.
	evaluators []node
	// patterns are those of all evaluators. Only the node's own have their subschemas.
	patterns []patternProperty
}

// ruleOf returns the rule of n for the values of t. For a writer it is no stricter than the truth,
// and for a reader no laxer.
func (c *checker) ruleOf(n node, t term, reader bool) rule {
	r := rule{node: n, rest: n.AdditionalProperties, keyword: "additionalProperties",
		evaluators: []node{n}}
	if r.rest == nil && n.UnevaluatedProperties != nil {
		r.rest, r.keyword = n.UnevaluatedProperties, "unevaluatedProperties"
		r.evaluators = c.evaluators(n, t, reader)
	}
	for _, e := range r.evaluators {
		c.charge(1 + len(e.Properties) + len(e.PatternProperties) + len(e.Required))
		if e != n && (e.AdditionalProperties != nil || e.UnevaluatedProperties != nil) {
			r.rest = nil
		}
		if e.remote != "" && !reader && n.AdditionalProperties == nil { // it may evaluate anything
			r.rest = nil
		}
		for _, p := range e.PatternProperties {
			if e != n {
				p.to = nil
			}
			r.patterns = append(r.patterns, p)
		}
	}
	return r
}

// evaluators returns n and its in-place subschemas that certainly, or else possibly, match t.
func (c *checker) evaluators(n node, t term, certainly bool) []node {
	nodes, seen := []node{n}, map[node]bool{}
	for i := 0; i < len(nodes); i++ {
		decided := len(c.held(t, nodes[i].OneOf)) > 0
		for _, e := range nodes[i].edges {
			c.charge(1)
			include := e.inPlace && !certainly
			switch e.keyword {
			case "allOf":
				include = true
			case "anyOf", "oneOf":
				include = c.has(t, e.to) || include && !(e.keyword == "oneOf" && decided)
			}
			if include && !seen[e.to] {
				nodes, seen[e.to] = append(nodes, e.to), true
			}
		}
	}
	return nodes
}

func (r rule) names() (names []string) {
	for _, e := range r.evaluators {
		names = slices.AppendSeq(names, maps.Keys(e.Properties))
	}
	return names
}

// applied returns the subschemas of a property, and whether that is the rule's rest.
func (c *checker) applied(r rule, name string) (nodes []node, rest bool) {
	c.charge(len(r.evaluators))
	rest = !slices.ContainsFunc(r.evaluators, func(e node) bool { return e.Properties[name] != nil })
	nodes = []node{r.Properties[name]}
	for _, p := range r.patterns {
		if p.matches(&c.meter, name) {
			nodes, rest = append(nodes, p.to), false
		}
	}
	if rest {
		return []node{r.rest}, true
	}
	return nodes, false
}

func (c *checker) objectOf(t term) (o object) {
	for _, n := range t.nodes {
		r := c.ruleOf(n, t, false)
		o.rules, o.declared = append(o.rules, r), append(o.declared, r.names()...)
		o.required = append(o.required, n.Required...)
	}
	o.declared, o.required = sortedSet(o.declared), sortedSet(o.required)
	return o
}

func (o object) declares(name string) bool { return inSet(o.declared, name) }
func (o object) requires(name string) bool { return inSet(o.required, name) }

// bytes estimates the memory of o, which a recursion holds at each level.
func (o object) bytes() int {
	bytes := 16 * (cap(o.declared) + cap(o.required))
	for _, r := range o.rules {
		bytes += r.bytes()
	}
	return bytes
}

func (r rule) bytes() int { return 2*entryBytes + 8*cap(r.evaluators) + 16*cap(r.patterns) }

// property returns the term of a property's value.
func (c *checker) property(o object, name string) term {
	var nodes []node
	for _, r := range o.rules {
		if r.PropertyNames != nil && !c.acceptsName(r.PropertyNames, name) {
			return term{}
		}
		applied, _ := c.applied(r, name)
		nodes = append(nodes, applied...)
	}
	return c.and(everything, nodes...)
}

// undeclared returns terms that cover the values of undeclared properties whose names match p,
// unless that is nil, and none of the exempt patterns.
func (c *checker) undeclared(o object, p *pattern, exempt []patternProperty) []term {
	terms := []term{everything}
	for _, r := range o.rules {
		c.charge(len(r.patterns) * (1 + len(exempt)) / 8)
		cases := []node{r.rest}
		for _, q := range r.patterns {
			if p != nil && p.text == q.text {
				cases = []node{q.to}
				break
			}
			if (p == nil || p.overlaps(q.pattern)) &&
				!slices.ContainsFunc(exempt, func(e patternProperty) bool { return e.text == q.text }) {
				cases = append(cases, q.to)
			}
		}
		var product []term
		for _, t := range terms {
			for _, n := range cases {
				if both := c.and(t, n); both.kinds != 0 {
					c.charge(8 + len(both.nodes))
					product = append(product, both)
				}
			}
		}
		terms = product
	}
	return terms
}

// noObject reports whether t provably has no object.
func (c *checker) noObject(t term) bool {
	o := c.objectOf(t)
	c.hold(o.bytes())
	defer c.release(o.bytes())
	return sizeRange(t, propertyKeywords).within(new(len(o.required)), nil).empty() ||
		slices.ContainsFunc(o.required, func(name string) bool { return c.empty(c.property(o, name)) })
}
