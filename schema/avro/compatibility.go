package avro

import (
	"fmt"
	"maps"
	"slices"

	"odradek/schema"
)

// The limits on the steps and the recursion of one check. Schemas that do not reuse short names or
// aliases need about two steps for each field, symbol and branch.
const (
	comparisonsMax = 1_000_000
	recursionMax   = 10_000
)

const tooComplex = "the reader and the writer are too complex to compare; " +
	"use fewer types, with distinct names"

// CanRead applies the specification's rules of schema resolution, as Java's SchemaCompatibility
// does. They ignore logical types, and the namespace of a name. A type that is used more than once
// is reported at its first path.
func (s *Schema) CanRead(writer schema.Schema) []schema.Incompatibility {
	return s.canRead(writer, false)
}

// CanReadLogical is like CanRead, but also reports a logical type or a scale that differs.
func (s *Schema) CanReadLogical(writer schema.Schema) []schema.Incompatibility {
	return s.canRead(writer, true)
}

func (s *Schema) canRead(writer schema.Schema, logical bool) []schema.Incompatibility {
	root := s.rootStep()
	w, ok := writer.(*Schema)
	if !ok {
		return []schema.Incompatibility{{Path: root, Reason: "the writer's schema is not Avro"}}
	}
	c := checker{verdicts: map[pair]verdict{}, unions: map[*Type]map[string][]*Type{},
		logical: logical}
	for again := true; again && c.steps <= comparisonsMax; again = c.refuted {
		c.refuted = false
		c.steps += len(c.verdicts)
		maps.DeleteFunc(c.verdicts, func(_ pair, v verdict) bool { return v != unreadable })
		c.reads(s.root, w.root)
	}
	if c.steps > comparisonsMax {
		return []schema.Incompatibility{{Path: root, Reason: tooComplex}}
	}
	c.explaining = true
	c.part(root, s.root, w.root)
	return c.found
}

type pair struct{ reader, writer *Type }

type verdict uint8

const (
	pending  verdict = iota + 1 // being compared
	assumed                     // pending, and taken to be readable by a recursive use
	readable                    // final, unless an assumption is refuted
	unreadable
	explained // unreadable, and reported
)

// checker first decides which pairs of types are readable, and then explains those that are not.
// The passes are separate because a mismatch with one branch of a union is not yet a failure.
type checker struct {
	verdicts map[pair]verdict
	refuted  bool                         // an assumed pair was unreadable
	unions   map[*Type]map[string][]*Type // see candidates
	steps    int
	depth    int
	logical  bool

	explaining bool
	path       []string
	found      []schema.Incompatibility
}

func (c *checker) reads(r, w *Type) bool {
	p := pair{r, w}
	switch c.verdicts[p] {
	case pending:
		c.verdicts[p] = assumed
		return true
	case assumed, readable:
		return true
	case unreadable, explained:
		return false
	}
	if c.steps > comparisonsMax && !c.explaining {
		return false
	}
	c.verdicts[p] = pending
	if c.compare(r, w) {
		c.verdicts[p] = readable
		return true
	}
	c.refuted = c.refuted || c.verdicts[p] == assumed
	c.verdicts[p] = unreadable
	return false
}

// part checks a pair on which the current one depends.
func (c *checker) part(step string, r, w *Type) bool {
	if !c.explaining {
		return c.reads(r, w)
	}
	p := pair{r, w}
	if c.verdicts[p] == unreadable {
		c.verdicts[p] = explained
		c.path = append(c.path, step)
		c.compare(r, w)
		c.path = c.path[:len(c.path)-1]
	}
	return c.verdicts[p] != explained
}

// fail reports an incompatibility, and returns false.
func (c *checker) fail(step, format string, args ...any) bool {
	if c.explaining && len(c.found) < schema.IncompatibilitiesMax {
		steps := slices.DeleteFunc(append(slices.Clone(c.path), step),
			func(s string) bool { return s == "" })
		c.found = append(c.found,
			schema.Incompatibility{Path: joinPath(steps), Reason: fmt.Sprintf(format, args...)})
	}
	return false
}

// promotions lists the other kinds that can read a kind.
var promotions = map[Kind][]Kind{
	Int: {Long, Float, Double}, Long: {Float, Double}, Float: {Double},
	String: {Bytes}, Bytes: {String},
}

func (c *checker) compare(r, w *Type) bool {
	if c.depth == recursionMax {
		c.steps += comparisonsMax
		return c.fail("", tooComplex)
	}
	c.depth++
	defer func() { c.depth-- }()
	c.steps += 1 + len(r.Fields) + len(r.Aliases) + len(w.Symbols) + len(w.Branches)
	ok := true
	switch {
	case w.Kind == Union:
		for _, branch := range w.Branches {
			ok = c.part("", r, branch) && ok
		}
		return ok
	case r.Kind == Union:
		return c.compareUnion(r, w)
	case c.logical && changesMeaning(r, w):
		return c.fail("", "the reader's %s has another unit or scale than the writer's %s; add a new "+
			"field instead", r, w)
	case r.Kind != w.Kind:
		return slices.Contains(promotions[w.Kind], r.Kind) ||
			c.fail("", "the reader's %s cannot read the writer's %s", r, w)
	case r.Items != nil:
		return c.part(itemsStep(r.Kind), r.Items, w.Items)
	case r.ShortName() != w.ShortName() && !slices.Contains(typeAliases(r), w.Name):
		ok = c.fail("", "the reader's %s has another name than the writer's %s; keep the name, "+
			"or add it to the reader's aliases", r, w)
	}
	switch r.Kind {
	case Record:
		for _, f := range r.Fields {
			ok = c.compareField(f, w) && ok
		}
	case Enum:
		missing := slices.DeleteFunc(slices.Clone(w.Symbols), func(symbol string) bool {
			_, known := r.index[symbol]
			return known
		})
		if len(missing) > 0 && r.Default == "" {
			ok = c.fail("", "the reader's %s lacks the writer's symbols %s; add them, or give the enum "+
				"a default", r, list(len(missing), func(i int) string { return missing[i] }))
		}
	case Fixed:
		if r.Size != w.Size {
			ok = c.fail("", "the reader's %s has %d bytes, and the writer's has %d", r, r.Size, w.Size)
		}
	}
	return ok
}

func changesMeaning(r, w *Type) bool {
	if r.Logical == "" || w.Logical == "" {
		return false
	}
	return r.Logical != w.Logical || r.Scale != w.Scale
}

// typeAliases returns the aliases that Java matches. It ignores those without a namespace if the
// type has one.
func typeAliases(t *Type) []string {
	return slices.DeleteFunc(slices.Clone(t.Aliases), func(alias string) bool {
		namespace, _ := splitName(alias)
		return namespace == "" && t.Name != t.ShortName()
	})
}

func (c *checker) compareField(f *Field, w *Type) bool {
	c.steps += len(f.Aliases)
	var match *Field
	for _, name := range append([]string{f.Name}, f.Aliases...) {
		i, ok := w.index[name]
		if ok && match != nil {
			return c.fail("."+f.Name, "the reader's field matches the writer's field %s, and through an "+
				"alias also %s; remove the alias", match.Name, name)
		}
		if ok {
			match = w.Fields[i]
		}
	}
	if match != nil {
		return c.part("."+f.Name, f.Type, match.Type)
	}
	return f.Default != nil ||
		c.fail("."+f.Name, "the writer lacks this field, and the reader has no default for it")
}

func (c *checker) compareUnion(r, w *Type) bool {
	candidates := c.candidates(r, w)
	c.steps += len(candidates)
	if slices.ContainsFunc(candidates, func(branch *Type) bool { return c.reads(branch, w) }) {
		return true
	}
	if len(candidates) == 0 {
		return c.fail("", "the reader's %s has no branch for the writer's %s", r, w)
	}
	if i, ok := r.index[w.tag()]; ok && slices.Contains(candidates, r.Branches[i]) {
		return c.part("", r.Branches[i], w)
	}
	return c.part("", candidates[0], w)
}

// candidates returns the branches of a reader's union whose kind and name suit a writer's type.
func (c *checker) candidates(r, w *Type) []*Type {
	index := c.unions[r]
	if index == nil {
		index = map[string][]*Type{}
		for _, branch := range r.Branches {
			keys := []string{string(branch.Kind) + " " + branch.ShortName()}
			for _, alias := range typeAliases(branch) {
				keys = append(keys, string(branch.Kind)+"="+alias)
			}
			for _, key := range keys {
				index[key] = append(index[key], branch)
			}
		}
		c.unions[r] = index
	}
	found := slices.Concat(index[string(w.Kind)+" "+w.ShortName()], index[string(w.Kind)+"="+w.Name])
	for _, kind := range promotions[w.Kind] {
		found = append(found, index[string(kind)+" "]...)
	}
	return found
}
