package mutate

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"maps"
	"slices"
	"strings"
)

// Chosen is the name of the variable that enables a package's mutations: an array of bool, indexed
// by mutation number. If two mutations in one function are enabled, only the lower number takes
// effect.
const Chosen = "MuseumMutation"

// Reached is the name of another array of bool, indexed by mutation number. An enabled mutation
// sets its element when it reaches the first statement that it changes.
const Reached = "MuseumReached"

// edit replaces the bytes [from, to) of a source.
type edit struct {
	from, to int
	text     string
}

// Together returns a source file that contains all the numbered changes, selected at run time
// through Chosen. Each change gets its own copy of the functions that it modifies, and the original
// forwards to the copy when the change is enabled. One build thus serves a whole sample.
func (p *Package) Together(name string, numbered map[int]Change) []byte {
	w := p.walkerOf(name)
	numbers := slices.Sorted(maps.Keys(numbered))
	var edits []edit
	for _, number := range numbers {
		for _, spec := range numbered[number].imports {
			at := w.offset(w.file.syntax.Name.End())
			if e := (edit{at, at, "; import " + spec}); !slices.Contains(edits, e) {
				edits = append(edits, e)
			}
		}
	}
	var copies strings.Builder
	for _, d := range w.file.syntax.Decls {
		function, ok := d.(*ast.FuncDecl)
		if !ok {
			continue
		}
		from, to := w.offset(function.Pos()), w.offset(function.End())
		var cases strings.Builder
		for _, number := range numbers {
			bodies := numbered[number].bodies
			i := slices.IndexFunc(bodies,
				func(m *Mutation) bool { return m.File == name && from <= m.From && m.To <= to })
			if i < 0 {
				continue
			}
			m := bodies[i]
			if cases.Len() == 0 {
				edits = append(edits, w.nameParameters(function)...)
			}
			fmt.Fprintf(&cases, " case %s[%d]: %s;", Chosen, number, w.forwardingCall(function, number))
			copies.WriteString("\n" + w.mutatedCopy(function, m, number) + "\n")
		}
		if cases.Len() > 0 {
			open := w.offset(function.Body.Lbrace) + 1
			edits = append(edits, edit{open, open, " switch {" + cases.String() + " };"})
		}
	}
	return append(applyEdits(w.file.source, edits), copies.String()...)
}

func (p *Package) walkerOf(name string) *walker {
	i := slices.IndexFunc(p.files, func(f *file) bool { return f.name == name })
	return &walker{Package: p, file: p.files[i]}
}

func (w *walker) offset(at token.Pos) int { return w.fset.Position(at).Offset }

func applyEdits(source []byte, edits []edit) []byte {
	slices.SortStableFunc(edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	var out []byte
	done := 0
	for _, e := range edits {
		out = append(append(out, source[done:e.from]...), e.text...)
		done = e.to
	}
	return append(out, source[done:]...)
}

// mutatedCopy returns the source of a renamed copy of a function, with the mutation applied.
func (w *walker) mutatedCopy(function *ast.FuncDecl, m *Mutation, number int) string {
	from, to := w.offset(function.Pos()), w.offset(function.End())
	name := w.offset(function.Name.End())
	mutated := m.Apply(w.file.source[:to])
	changed := m.From
	for changed < min(to, len(mutated)) && mutated[changed] == w.file.source[changed] {
		changed++
	}
	marker := w.statementAt(function, changed)
	return string(applyEdits(mutated, []edit{
		{0, from, ""},
		{name, name, suffix(number)},
		{marker, marker, fmt.Sprintf("%s[%d] = true; ", Reached, number)},
	}))
}

// statementAt returns the offset of the innermost statement of a function that contains the given
// offset and before which another can be inserted. Between statements it returns the start of the
// enclosing block.
func (w *walker) statementAt(function *ast.FuncDecl, offset int) int {
	at := function.Body.Lbrace + 1
	contains := func(n ast.Node) bool {
		return w.offset(n.Pos()) <= offset && offset < w.offset(n.End())
	}
	ast.Inspect(function.Body, func(n ast.Node) bool {
		if n == nil || !contains(n) {
			return false
		}
		var start token.Pos
		var list []ast.Stmt
		switch n := n.(type) {
		case *ast.BlockStmt:
			start, list = n.Lbrace+1, n.List
		case *ast.CaseClause:
			start, list = n.Colon+1, n.Body
		}
		if len(list) == 0 || w.offset(start) > offset {
			return true
		}
		switch list[0].(type) {
		case *ast.CaseClause, *ast.CommClause:
		default:
			if i := slices.IndexFunc(list, func(s ast.Stmt) bool { return contains(s) }); i >= 0 {
				start = list[i].Pos()
			}
			at = start
		}
		return true
	})
	return w.offset(at)
}

func suffix(number int) string { return fmt.Sprintf("Mutation%d", number) }

// nameParameters returns edits that name a function's unnamed or blank receiver and parameters.
func (w *walker) nameParameters(function *ast.FuncDecl) (edits []edit) {
	unnamed := 0
	for _, field := range w.receiverAndParams(function) {
		if len(field.Names) == 0 {
			at := w.offset(field.Type.Pos())
			edits = append(edits, edit{at, at, unnamedParameter(unnamed) + " "})
			unnamed++
		}
		for _, name := range field.Names {
			if name.Name == "_" {
				edits = append(edits, edit{w.offset(name.Pos()), w.offset(name.End()),
					unnamedParameter(unnamed)})
				unnamed++
			}
		}
	}
	return edits
}

func unnamedParameter(i int) string { return fmt.Sprintf("museumParameter%d", i) }

// receiverAndParams returns a function's receiver, if any, followed by its parameters.
func (w *walker) receiverAndParams(function *ast.FuncDecl) []*ast.Field {
	if function.Recv == nil {
		return function.Type.Params.List
	}
	return slices.Concat(function.Recv.List, function.Type.Params.List)
}

// forwardingCall returns a statement that calls a function's mutated copy and returns its results.
func (w *walker) forwardingCall(function *ast.FuncDecl, number int) string {
	var names []string
	unnamed := 0
	for _, field := range w.receiverAndParams(function) {
		given := field.Names
		if len(given) == 0 {
			given = []*ast.Ident{{Name: "_"}}
		}
		for _, name := range given {
			text := name.Name
			if text == "_" {
				text = unnamedParameter(unnamed)
				unnamed++
			}
			if _, variadic := field.Type.(*ast.Ellipsis); variadic {
				text += "..."
			}
			names = append(names, text)
		}
	}
	callee := function.Name.Name + suffix(number)
	if function.Recv != nil {
		callee = names[0] + "." + callee
		names = names[1:]
	}
	if parameters := function.Type.TypeParams; parameters != nil {
		var types []string
		for _, field := range parameters.List {
			for _, name := range field.Names {
				types = append(types, name.Name)
			}
		}
		callee += "[" + strings.Join(types, ", ") + "]"
	}
	call := callee + "(" + strings.Join(names, ", ") + ")"
	if function.Type.Results == nil || len(function.Type.Results.List) == 0 {
		return call + "; return"
	}
	return "return " + call
}
