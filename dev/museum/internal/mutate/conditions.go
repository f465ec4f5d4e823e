package mutate

import (
	"go/ast"
	"go/token"
	"go/types"
)

// guard mutates the condition of an if statement.
func (w *walker) guard(n *ast.IfStmt) {
	condition := w.text(n.Cond)
	if comparison, ok := n.Cond.(*ast.BinaryExpr); ok && comparison.Op == token.NEQ &&
		w.isError(comparison.X) {
		// For `err != nil`, only generate the mutation that ignores the error. The other mutations would
		// treat success as an error, which fails every run.
		w.replaceNode(IgnoreError, n.Cond, "false && "+condition)
		return
	}
	w.replaceNode(Negate, n.Cond, "!("+condition+")")
	w.replaceNode(DropGuard, n.Cond, "false && ("+condition+")")
	w.replaceNode(DropGuard, n.Cond, "true || ("+condition+")")
}

// binary mutates comparisons, the operands of && and ||, and additions or subtractions of 1.
func (w *walker) binary(n *ast.BinaryExpr) {
	shifted := map[token.Token]string{token.LSS: "<=", token.LEQ: "<", token.GTR: ">=",
		token.GEQ: ">"}
	switch n.Op {
	case token.LAND, token.LOR:
		w.replace(DropGuard, n.Y.Pos(), n.Pos(), n.End(), w.text(n.X))
		w.replace(DropGuard, n.X.Pos(), n.Pos(), n.End(), w.text(n.Y))
	case token.LSS, token.LEQ, token.GTR, token.GEQ:
		if w.isInteger(n.X) || w.isInteger(n.Y) {
			w.replace(ShiftBound, n.X.Pos(), n.OpPos, n.OpPos+token.Pos(len(n.Op.String())),
				shifted[n.Op])
		}
		w.otherValues(n.X, n.Y)
		w.otherValues(n.Y, n.X)
	case token.EQL, token.NEQ:
		w.otherValues(n.X, n.Y)
		w.otherValues(n.Y, n.X)
	case token.ADD, token.SUB:
		if one, ok := n.Y.(*ast.BasicLit); ok && one.Value == "1" && w.isInteger(n.X) {
			w.replaceNode(ShiftBound, n, w.text(n.X))
		}
	}
}

// otherValues mutates side, one operand of an integer comparison whose other operand is against. It
// replaces a variable with other variables in scope, and x.a or x.a() with other fields or getters
// of x. Each replacement has the same type as side.
func (w *walker) otherValues(side, against ast.Expr) {
	if !w.isInteger(side) {
		return
	}
	other := func(text string) {
		if text != w.text(side) && text != w.text(against) {
			w.replaceNode(WrongValue, side, text)
		}
	}
	switch n := ast.Unparen(side).(type) {
	case *ast.Ident:
		for _, name := range w.variablesLike(n) {
			other(name)
		}
	case *ast.SelectorExpr:
		for _, name := range w.siblings(n) {
			other(w.text(n.X) + "." + name)
		}
	case *ast.CallExpr:
		if getter, ok := n.Fun.(*ast.SelectorExpr); ok && len(n.Args) == 0 {
			for _, name := range w.siblings(getter) {
				other(w.text(getter.X) + "." + name + "()")
			}
		}
	}
}

// variablesLike returns the other local variables in scope that have n's type.
func (w *walker) variablesLike(n *ast.Ident) []string {
	object, ok := w.info.Uses[n].(*types.Var)
	if !ok {
		return nil
	}
	var names []string
	for scope := w.types.Scope().Innermost(n.Pos()); scope != nil &&
		scope.Parent() != w.types.Scope(); scope = scope.Parent() {
		for _, name := range scope.Names() {
			v, ok := scope.Lookup(name).(*types.Var)
			if ok && v != object && v.Pos() < n.Pos() && types.Identical(v.Type(), object.Type()) {
				names = append(names, name)
			}
		}
	}
	return names
}

// siblings returns, for a selector x.a, the names of x's other fields or methods that have the same
// type as a.
func (w *walker) siblings(n *ast.SelectorExpr) []string {
	selection := w.info.Selections[n]
	if selection == nil {
		return nil
	}
	var names []string
	add := func(o types.Object) {
		if o != selection.Obj() && (o.Exported() || o.Pkg() == w.types) &&
			types.Identical(o.Type(), selection.Obj().Type()) {
			names = append(names, o.Name())
		}
	}
	if selection.Kind() == types.MethodVal {
		methods := types.NewMethodSet(selection.Recv())
		for i := range methods.Len() {
			add(methods.At(i).Obj())
		}
		return names
	}
	typ := selection.Recv()
	if pointer, ok := typ.Underlying().(*types.Pointer); ok {
		typ = pointer.Elem()
	}
	if fields, ok := typ.Underlying().(*types.Struct); ok {
		for i := range fields.NumFields() {
			add(fields.Field(i))
		}
	}
	return names
}
