package jsonschema

import (
	"encoding/json"
	"fmt"
	"slices"

	"odradek/internal/schema"
)

// checkStepsMax bounds one check, in a meter's steps.
const checkStepsMax = 5_000_000

// CanRead returns nil only if it proves that s accepts every document that writer accepts. There
// are two exceptions, for evolutions that Confluent's registry allows:
//
//   - The reader may require a property for which it has a default.
//   - Two object alternatives of a oneOf count as exclusive if their declared properties tell them
//     apart, although a document with undeclared properties, or with few, could match both.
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
		return problems{{Path: "#", Reason: "compatibility cannot be proved for a changed schema " +
			"that uses $dynamicRef or $recursiveRef; use $ref, or the level NONE"}}
	}
	c := &checker{reader: s.graph, writer: w.graph, strict: strict, meter: meter{steps: checkStepsMax},
		kinds: map[node]kinds{}, empties: map[string]bool{}, results: map[goal]problems{}}
	if catch(func() {
		c.classify()
		found = c.check(c.and(everything, w.graph.root), s.graph.root)
	}) != nil {
		return problems{{Path: "#", Reason: "compatibility cannot be proved, because the schemas " +
			"are too complex; change less at once, or use the level NONE"}}
	}
	return found
}

// checker proves that a term, which describes the writer's values, implies a node of the reader.
type checker struct {
	reader, writer *graph
	strict         bool // disables the exceptions of CanRead
	meter

	classes map[node]int
	kinds   map[node]kinds
	empties map[string]bool
	results map[goal]problems
	// trail lists the goals that are being proved, and those proved on that assumption.
	trail []goal
}

type goal struct {
	term   string
	reader node
}

type problems []schema.Incompatibility

func (p *problems) add(more problems) {
	for _, problem := range more {
		if len(*p) < schema.IncompatibilitiesMax && !slices.Contains(*p, problem) {
			*p = append(*p, problem)
		}
	}
}

// addf adds a problem at a keyword of the reader's node, or at the node if that is empty.
func (p *problems) addf(r node, keyword, format string, args ...any) {
	if len(*p) == schema.IncompatibilitiesMax {
		return
	}
	path := locate(r)
	if keyword != "" {
		path += fmt.Sprintf("/%.200s", keyword)
	}
	p.add(problems{{Path: path, Reason: fmt.Sprintf(format, args...)}})
}

// show returns a value as JSON, for a message.
func show(v any) string {
	text, _ := json.Marshal(v)
	return fmt.Sprintf("%.200s", text)
}

func (c *checker) graphOf(n node) *graph {
	if _, ok := c.reader.edges[n]; ok {
		return c.reader
	}
	return c.writer
}

func (c *checker) edges(n node) []edge { return c.graphOf(n).edges[n] }

// run calls f, which validates with n or matches its patterns, at the checker's expense.
func (c *checker) run(n node, f func() bool) (result bool) {
	steps := min(c.steps, explainSteps)
	remaining, err := c.graphOf(n).metered(steps, func() { result = f() })
	if err != nil {
		panic(abort{err})
	}
	c.charge(1 + steps - remaining)
	return result
}

func (c *checker) accepts(n node, v any) bool {
	c.charge(entryCost(n))
	return c.run(n, func() bool { return n.Validate(v) == nil })
}

// check returns why r, which can be nil, may reject a value of t. A goal that recurs below itself
// is about a smaller document, so it can be assumed.
func (c *checker) check(t term, r node) problems {
	if r == nil || t.kinds == 0 || c.has(t, r) {
		return nil
	}
	g := goal{c.keyOf(t), r}
	found, known := c.results[g]
	if !known {
		defer c.descend()()
		mark := len(c.trail)
		c.results[g], c.trail = nil, append(c.trail, g)
		if found = c.decide(t, r); found != nil {
			for _, assumed := range c.trail[mark:] {
				delete(c.results, assumed)
			}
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
				found.addf(r, "", "the writer allows the value %s, but the reader does not", show(v))
			}
		}
		return found
	}
	c.charge(8 * (1 + len(t.nodes)))
	c.checkType(&found, t, r)
	if t.kinds&typeOf(r)&numbers != 0 {
		checkNumber(&found, t, r)
	}
	if t.kinds&typeOf(r)&texts != 0 {
		checkString(&found, t, r)
	}
	if t.kinds&typeOf(r)&arrays != 0 {
		c.checkArray(&found, t.only(arrays), r)
	}
	if t.kinds&typeOf(r)&objects != 0 {
		c.checkObject(&found, t.only(objects), r)
	}
	c.checkLogic(&found, t, r)
	if found == nil || c.empty(t) {
		return nil
	}
	branches := c.undecided(t)
	if branches == nil {
		return found
	}
	for _, branch := range branches { // each alternative of the writer may be readable
		if found := c.check(c.and(t, branch), r); found != nil {
			return found
		}
	}
	return nil
}

func (c *checker) checkType(found *problems, t term, r node) {
	var rejected kinds
	for k := range (t.kinds &^ typeOf(r)).each {
		if !c.empty(t.only(k)) {
			rejected |= k
		}
	}
	values, listed := valuesOf(r)
	switch {
	case r.Bool != nil && !*r.Bool:
		found.addf(r, "", "the writer allows a value here, but the reader allows none")
	case rejected != 0:
		found.addf(r, "type", "the writer allows the type %s, but the reader only %s",
			rejected, typeOf(r))
	case listed:
		found.addf(r, "", "the reader allows only %s, but the writer has no such enum or const",
			show(values[:min(len(values), 20)]))
	}
}
