package mutate

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
)

// Change describes how a modified version of a file differs from the original.
type Change struct {
	// bodies holds at most one mutation per function body.
	bodies []*Mutation
	// imports holds the source text of the added imports.
	imports []string
}

// Change returns the mutation as a Change.
func (m *Mutation) Change() Change { return Change{bodies: []*Mutation{m}} }

// Compare returns the difference between a file of the package and a modified version. It returns
// false if that version does not compile, or changes more than imports and function bodies.
func (p *Package) Compare(name string, other []byte) (c Change, ok bool) {
	old := p.walkerOf(name)
	syntax, err := parser.ParseFile(p.fset, name, other, parser.SkipObjectResolution)
	whole := &Mutation{File: name, To: len(old.file.source), Text: string(other)}
	if err != nil || !p.Compiles(whole) {
		return Change{}, false
	}
	next := &walker{Package: p, file: &file{name: name, source: other, syntax: syntax}}
	before, after := old.declarations(), next.declarations()
	if len(before) != len(after) {
		return Change{}, false
	}
	for i := range before {
		if old.text(before[i]) == next.text(after[i]) {
			continue
		}
		f, _ := before[i].(*ast.FuncDecl)
		g, _ := after[i].(*ast.FuncDecl)
		if f == nil || g == nil ||
			old.between(f.Pos(), f.Type.End()) != next.between(g.Pos(), g.Type.End()) {
			return Change{}, false
		}
		c.bodies = append(c.bodies, &Mutation{File: name, From: old.offset(f.Type.End()),
			To: old.offset(f.End()), Text: next.between(g.Type.End(), g.End()),
			FunctionFrom: p.fset.Position(f.Pos())})
	}
	had := old.imports()
	c.imports = slices.DeleteFunc(next.imports(),
		func(s string) bool { return slices.Contains(had, s) })
	return c, true
}

// declarations returns the file's declarations other than imports.
func (w *walker) declarations() []ast.Decl {
	return slices.DeleteFunc(slices.Clone(w.file.syntax.Decls), func(d ast.Decl) bool {
		general, ok := d.(*ast.GenDecl)
		return ok && general.Tok == token.IMPORT
	})
}

func (w *walker) imports() (all []string) {
	for _, spec := range w.file.syntax.Imports {
		all = append(all, w.text(spec))
	}
	return all
}
