package mutate

import (
	"go/ast"
	"go/token"
	"go/types"
)

// walker lists the mutations of one file.
type walker struct {
	*Package
	file *file
	// stack holds the nodes from the declaration down to the current one.
	stack []ast.Node
	found []*Mutation
}

// Mutations returns every mutation of a package, ordered by file name and position. Some may not
// compile.
func (p *Package) Mutations() []*Mutation {
	var all []*Mutation
	for _, f := range p.files {
		if ast.IsGenerated(f.syntax) {
			continue
		}
		w := &walker{Package: p, file: f}
		for _, d := range f.syntax.Decls {
			if function, ok := d.(*ast.FuncDecl); ok && function.Body != nil {
				ast.Inspect(function, w.visit)
			}
		}
		all = append(all, w.found...)
	}
	return all
}

// visit is called with each node by ast.Inspect, and with nil after a node's children.
func (w *walker) visit(n ast.Node) bool {
	if n == nil {
		w.stack = w.stack[:len(w.stack)-1]
		return false
	}
	if w.isExcluded(n) {
		return false
	}
	w.stack = append(w.stack, n)
	switch n := n.(type) {
	case *ast.IfStmt:
		w.guard(n)
	case *ast.BinaryExpr:
		w.binary(n)
	case *ast.BlockStmt:
		w.statements(n.List)
	case *ast.CaseClause:
		w.statements(n.Body)
	case *ast.CallExpr:
		w.arguments(n)
	case *ast.CompositeLit:
		w.fields(n)
	case *ast.ReturnStmt:
		w.returned(n)
	}
	return true
}

// replace adds a mutation that replaces [from, to) with text. at is the position of code that must
// execute for the mutation to have an effect.
func (w *walker) replace(kind Kind, at, from, to token.Pos, text string) {
	declaration := w.stack[0].(*ast.FuncDecl)
	w.found = append(w.found, &Mutation{
		Kind: kind, Package: w.Path, File: w.file.name, Function: functionName(declaration),
		At:           w.fset.Position(at),
		FunctionFrom: w.fset.Position(declaration.Pos()),
		FunctionTo:   w.fset.Position(declaration.End()),
		From:         w.fset.Position(from).Offset, To: w.fset.Position(to).Offset, Text: text,
	})
}

// replaceNode is replace for a whole node.
func (w *walker) replaceNode(kind Kind, n ast.Node, text string) {
	w.replace(kind, n.Pos(), n.Pos(), n.End(), text)
}

// text returns the source of a node.
func (w *walker) text(n ast.Node) string { return w.between(n.Pos(), n.End()) }

func (w *walker) between(from, to token.Pos) string {
	return string(w.file.source[w.fset.Position(from).Offset:w.fset.Position(to).Offset])
}

// functionName returns Name for a function and Type.Name for a method.
func functionName(d *ast.FuncDecl) string {
	if d.Recv == nil {
		return d.Name.Name
	}
	typ := d.Recv.List[0].Type
	if star, ok := typ.(*ast.StarExpr); ok {
		typ = star.X
	}
	switch generic := typ.(type) {
	case *ast.IndexExpr:
		typ = generic.X
	case *ast.IndexListExpr:
		typ = generic.X
	}
	return typ.(*ast.Ident).Name + "." + d.Name.Name
}

// signature returns the type of the innermost function or function literal around the current node.
func (w *walker) signature() *ast.FuncType {
	for i := len(w.stack) - 1; i > 0; i-- {
		if literal, ok := w.stack[i].(*ast.FuncLit); ok {
			return literal.Type
		}
	}
	return w.stack[0].(*ast.FuncDecl).Type
}

// inLoop reports whether a break at the current node would exit a loop, with no switch, select or
// function literal in between.
func (w *walker) inLoop() bool {
	for i := len(w.stack) - 1; i >= 0; i-- {
		switch w.stack[i].(type) {
		case *ast.ForStmt, *ast.RangeStmt:
			return true
		case *ast.FuncLit, *ast.SwitchStmt, *ast.TypeSwitchStmt, *ast.SelectStmt:
			return false
		}
	}
	return false
}

// isInteger reports whether an expression is a non-constant integer.
func (w *walker) isInteger(e ast.Expr) bool {
	known := w.info.Types[e]
	if known.Type == nil || known.Value != nil {
		return false
	}
	basic, ok := known.Type.Underlying().(*types.Basic)
	return ok && basic.Info()&types.IsInteger != 0
}

// isError reports whether an expression has the type error.
func (w *walker) isError(e ast.Expr) bool {
	known := w.info.Types[e].Type
	return known != nil && types.Identical(known, types.Universe.Lookup("error").Type())
}
