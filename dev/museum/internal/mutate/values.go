package mutate

import (
	"go/ast"
	"go/types"
)

// arguments swaps adjacent arguments of the same type.
func (w *walker) arguments(call *ast.CallExpr) {
	if w.info.Types[call.Fun].IsType() {
		return
	}
	last := len(call.Args)
	if format := w.formatIndex(call); format >= 0 {
		last = format
	}
	for i := 1; i < last; i++ {
		a, b := call.Args[i-1], call.Args[i]
		typ := w.info.Types[a].Type
		if typ != nil && types.Identical(typ, w.info.Types[b].Type) && w.text(a) != w.text(b) &&
			!w.commutes(call) {
			w.replace(SwapSameType, a.Pos(), a.Pos(), b.End(),
				w.text(b)+w.between(a.End(), b.Pos())+w.text(a))
		}
	}
}

// commutes reports whether the callee's result is independent of the argument order.
func (w *walker) commutes(call *ast.CallExpr) bool {
	switch callee := w.callee(call).(type) {
	case *types.Builtin:
		return callee.Name() == "min" || callee.Name() == "max"
	case *types.Func:
		return callee.FullName() == "slices.Equal" || callee.FullName() == "bytes.Equal"
	}
	return false
}

// fields drops a field from a struct literal, leaving its zero value.
func (w *walker) fields(n *ast.CompositeLit) {
	typ := w.info.Types[n].Type
	if pointer, ok := typ.Underlying().(*types.Pointer); ok {
		typ = pointer.Elem() // in []*T{{...}}, the inner literal has type *T
	}
	if _, ok := typ.Underlying().(*types.Struct); !ok {
		return
	}
	for i, e := range n.Elts {
		if _, ok := e.(*ast.KeyValueExpr); !ok {
			return
		}
		to := n.Rbrace
		if i+1 < len(n.Elts) {
			to = n.Elts[i+1].Pos()
		}
		w.replace(KeepOld, n.Pos(), e.Pos(), to, "")
	}
}

// returned replaces a returned error with nil, and adds 1 to a returned integer of a defined type.
func (w *walker) returned(n *ast.ReturnStmt) {
	for _, e := range n.Results {
		_, isName := e.(*ast.Ident)
		switch {
		case w.isError(e) && isName:
			w.replaceNode(IgnoreError, e, "nil")
		case w.isInteger(e) && isDefined(w.info.Types[e].Type):
			w.replaceNode(ShiftBound, e, w.text(e)+" + 1")
		}
	}
}

// isDefined reports whether a type is declared in a package, like kafka.Offset.
func isDefined(typ types.Type) bool {
	named, ok := typ.(*types.Named)
	return ok && named.Obj().Pkg() != nil
}
