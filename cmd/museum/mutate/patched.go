package mutate

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
)

// Change is how another version of a file differs from it.
type Change struct {
	// bodies each lie in the body of another function.
	bodies []*Mutation
	// imports are those that only the other version has, as they are written.
	imports []string
}

// Change is the mutation as a change of its file.
func (m *Mutation) Change() Change { return Change{bodies: []*Mutation{m}} }

// Compare finds how another version differs from a file of the package. It reports false if that
// version does not compile, or differs in more than imports and the bodies of functions.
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
			To: old.offset(f.End()), Text: next.between(g.Type.End(), g.End())})
	}
	had := old.imports()
	c.imports = slices.DeleteFunc(next.imports(),
		func(s string) bool { return slices.Contains(had, s) })
	return c, true
}

// declarations are those of the file, without its imports.
func (w *walker) declarations() []ast.Decl {
	return slices.DeleteFunc(slices.Clone(w.file.syntax.Decls), func(d ast.Decl) bool {
		general, ok := d.(*ast.GenDecl)
		return ok && general.Tok == token.IMPORT
	})
}

func (w *walker) imports() (all []string) {
	for _, one := range w.file.syntax.Imports {
		all = append(all, w.text(one))
	}
	return all
}
