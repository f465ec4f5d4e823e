package jsonschema

import (
	"errors"
	"fmt"
	"slices"

	"odradek/schema"
)

const (
	// checkStepsMax bounds one check, in a meter's steps.
	checkStepsMax = 10_000_000
	// levelsMax bounds the nesting of the proofs that checker.implies begins.
	levelsMax = 4
	// smallUnionMax is the size up to which the writer's union is first checked as a whole.
	smallUnionMax = 16
)

// CanRead returns nil only if it proves that s accepts every document that writer accepts. There
// are two exceptions, for evolutions that Confluent's registry allows:
//
//   - The reader may require a property for which it has a default.
//   - Two object alternatives of a oneOf count as exclusive if their declared properties tell them
//     apart, although a document with undeclared properties, or with few, could match both.
//
// So a new optional property is compatible only if the writer's additionalProperties restricts its
// values, and a new oneOf alternative only if no old value matches two. Nothing can be proved about
// a new or changed pattern, about a schema that extends another with $dynamicRef or $recursiveRef,
// or about a subschema that refers to itself without a property or an item in between.
//
// A closed alternative of a oneOf can gain an optional property, unless an old document without a
// tag would then match two alternatives. Requiring the tag rules that out.
func (s *Schema) CanRead(writer schema.Schema) []schema.Incompatibility {
	w, ok := writer.(*Schema)
	if !ok {
		return problems{{Path: "#", Reason: "the writer's schema is not a JSON Schema"}}
	}
	return s.canRead(w, false)
}

func (s *Schema) canRead(w *Schema, strict bool) (found problems) {
	if slices.Equal(s.imports, w.imports) && (s.text == w.text || s.Normalized() == w.Normalized()) {
		return nil
	}
	if s.graph.dynamic || w.graph.dynamic {
		return unproved("a changed schema uses $dynamicRef or $recursiveRef; use $ref")
	}
	if s.graph.circular || w.graph.circular {
		return unproved("a subschema refers to itself without a property or an item in between; " +
			"use a new subject")
	}
	err := catchTimed(func() {
		c := &checker{facts: newFacts(&s.graph, &w.graph), strict: strict, results: map[goal]problems{}}
		found = c.check(c.and(everything, w.graph.root), s.graph.root)
	})
	if errors.Is(err, errUndecided) {
		return unproved(err.Error())
	}
	if err != nil {
		return unproved("the schemas are too complex; change less at once")
	}
	return found
}

func unproved(cause string) problems {
	reason := "compatibility cannot be proved, because " + cause + ", or use the level NONE"
	return problems{{Path: "#", Reason: reason}}
}

// facts is what all checkers of two schemas share. Nothing in it depends on an assumption.
type facts struct {
	meter
	classes     map[node]int
	kinds       map[node]kinds
	empties     map[string]bool
	branches    map[*union]map[int][]int
	differences map[[2]*union][]int
}

func newFacts(reader, writer *graph) *facts {
	f := &facts{
		meter:       meter{steps: checkStepsMax},
		kinds:       map[node]kinds{},
		empties:     map[string]bool{},
		branches:    map[*union]map[int][]int{},
		differences: map[[2]*union][]int{},
	}
	f.classes = classify(&f.meter, reader, writer)
	return f
}

// checker proves that a term, which describes the writer's values, implies a node of the reader.
type checker struct {
	*facts
	strict bool // disables the exceptions of CanRead
	level  int
	inner  *checker // of the next level

	results map[goal]problems
	// trail lists the goals that are being proved, and those proved on that assumption.
	trail []goal
}

type goal struct {
	term   string
	reader node
}

type problems []schema.Incompatibility

func (p *problems) full() bool { return len(*p) == schema.IncompatibilitiesMax }

func (p *problems) add(more problems) {
	for _, problem := range more {
		if !p.full() && !slices.Contains(*p, problem) {
			*p = append(*p, problem)
		}
	}
}

// addf adds a problem at a keyword of the reader's node, or at the node if that is empty.
func (c *checker) addf(p *problems, r node, keyword, format string, args ...any) {
	if p.full() {
		return
	}
	if c.level > 0 { // only the verdict is used
		p.add(problems{{}})
		return
	}
	path := locate(r)
	if keyword != "" {
		path += fmt.Sprintf("/%.200s", keyword)
	}
	reason := fmt.Sprintf(format, args...)
	c.charge(8 + len(path)/4)
	c.hold(entryBytes + len(path) + len(reason))
	p.add(problems{{Path: path, Reason: reason}})
}

// accepts reports whether n accepts a value in canonical JSON.
func (c *checker) accepts(n node, value string) bool {
	x := parseInstance(&c.meter, value)
	defer c.release(len(x) * tokenBytes)
	c.charge(len(x) + len(value)/64)
	v := validator{meter: &c.meter}
	return v.matches(n, x, nil)
}

func (c *checker) acceptsName(n node, name string) bool {
	return c.accepts(n, string(appendQuoted(nil, name)))
}

// implies reports whether n provably accepts every value of t. The result can be used to rule
// values out, so the proof has neither the exceptions of CanRead nor the assumptions of c.
func (c *checker) implies(t term, n node) bool {
	c.charge(1)
	if c.level == levelsMax {
		return false
	}
	if c.inner == nil {
		c.inner = &checker{facts: c.facts, strict: true, results: map[goal]problems{}}
		c.inner.level = c.level + 1
	}
	return c.inner.check(t, n) == nil
}

// check returns why r, which can be nil, may reject a value of t. A goal that recurs below itself
// is about a smaller document, so it can be assumed.
func (c *checker) check(t term, r node) problems {
	if r == nil || t.kinds == 0 {
		return nil
	}
	r = follow(&c.meter, r)
	if r == anything || c.has(t, r) {
		return nil
	}
	g := goal{c.keyOf(t), r}
	found, known := c.results[g]
	if !known {
		c.descend()
		defer c.ascend()
		c.hold(3*entryBytes + len(g.term) + 8*len(t.nodes))
		mark := len(c.trail)
		c.results[g], c.trail = nil, append(c.trail, g)
		if found = c.decide(t, r); found != nil {
			for _, assumed := range c.trail[mark:] {
				delete(c.results, assumed)
			}
			c.hold(entryBytes * len(found))
			c.results[g], c.trail = found, c.trail[:mark]
		}
	}
	c.charge(8 * len(found))
	return found
}

func (c *checker) decide(t term, r node) (found problems) {
	if values, finite := c.values(t); finite {
		for _, v := range values {
			if !c.accepts(r, v) {
				c.addf(&found, r, "", "the writer allows the value %.200s, but the reader does not", v)
			}
		}
		return found
	}
	c.charge(8 * (1 + len(t.nodes)))
	branches := c.undecided(t)
	if len(branches) > smallUnionMax && (r.AnyOf != nil || r.OneOf != nil) {
		return c.checkEach(t, branches, r)
	}
	c.checkType(&found, t, r)
	if t.kinds&r.Type&numbers != 0 {
		c.checkNumber(&found, t, r)
	}
	if t.kinds&r.Type&texts != 0 {
		c.checkString(&found, t, r)
	}
	if t.kinds&r.Type&arrays != 0 {
		c.checkArray(&found, t.only(arrays), r)
	}
	if t.kinds&r.Type&objects != 0 {
		c.checkObject(&found, t.only(objects), r)
	}
	c.checkLogic(&found, t, r)
	if found == nil || c.empty(t) {
		return nil
	}
	if branches == nil {
		return found
	}
	return c.checkEach(t, branches, r)
}

// checkEach checks the alternatives of the writer one by one.
func (c *checker) checkEach(t term, branches []node, r node) problems {
	for _, branch := range branches {
		if found := c.check(c.and(t, branch), r); found != nil {
			return found
		}
	}
	return nil
}

func (c *checker) checkType(found *problems, t term, r node) {
	var rejected kinds
	for k := range (t.kinds &^ r.Type).each {
		if !c.empty(t.only(k)) && !c.negated(t.only(k)) {
			rejected |= k
		}
	}
	switch {
	case r.Type == 0:
		c.addf(found, r, "", "the writer allows a value here, but the reader allows none")
	case rejected != 0:
		c.addf(found, r, "type", "the writer allows the type %s, but the reader only %s",
			rejected, r.Type)
	case r.Enum != nil:
		c.addf(found, r, "", "the reader allows only %s, but the writer has no such enum or const",
			r.Enum)
	}
}
