package mutate

import (
	"go/ast"
	"go/token"
	"go/types"
	"strings"
)

// statements mutates a statement list by dropping or swapping statements and by inserting early
// exits.
func (w *walker) statements(list []ast.Stmt) {
	for i, s := range list {
		if w.isExcluded(s) {
			continue
		}
		w.drop(s)
		if i+1 < len(list) && !w.isExcluded(list[i+1]) && w.orderMatters(s, list[i+1]) {
			next := list[i+1]
			w.replace(SwapNext, s.Pos(), s.Pos(), next.End(),
				w.text(next)+w.between(s.End(), next.Pos())+w.text(s))
		}
		if i > 0 || len(w.stack) > 2 {
			w.leaveBefore(s)
		}
	}
}

// drop deletes a statement that declares nothing.
func (w *walker) drop(s ast.Stmt) {
	switch s := s.(type) {
	case *ast.ExprStmt, *ast.DeferStmt:
		w.replaceNode(DropCall, s, "")
	case *ast.AssignStmt:
		if s.Tok != token.DEFINE && !isBlank(s.Lhs) {
			w.replaceNode(KeepOld, s, "")
		}
	case *ast.IncDecStmt:
		w.replaceNode(KeepOld, s, "")
	}
}

func isBlank(targets []ast.Expr) bool {
	for _, e := range targets {
		if name, ok := e.(*ast.Ident); !ok || name.Name != "_" {
			return false
		}
	}
	return true
}

// orderMatters reports whether swapping two adjacent calls or assignments may change behaviour.
// That is the case if one is a call statement, both contain calls, or one reads a value that the
// other assigns.
func (w *walker) orderMatters(a, b ast.Stmt) bool {
	if !isSimple(a) || !isSimple(b) {
		return false
	}
	_, effect := a.(*ast.ExprStmt)
	_, otherEffect := b.(*ast.ExprStmt)
	return effect || otherEffect || w.calls(a) && w.calls(b) || w.sets(a, b) || w.sets(b, a)
}

func isSimple(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.ExprStmt, *ast.IncDecStmt:
		return true
	case *ast.AssignStmt:
		return s.Tok != token.DEFINE
	}
	return false
}

// calls reports whether a statement contains a call other than a conversion or a builtin.
func (w *walker) calls(s ast.Stmt) (found bool) {
	ast.Inspect(s, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && !w.info.Types[call.Fun].IsType() {
			_, builtin := w.callee(call).(*types.Builtin)
			found = found || !builtin
		}
		return !found
	})
	return found
}

// sets reports whether statement b mentions an expression that statement a assigns to.
func (w *walker) sets(a, b ast.Stmt) bool {
	var targets []ast.Expr
	switch a := a.(type) {
	case *ast.AssignStmt:
		targets = a.Lhs
	case *ast.IncDecStmt:
		targets = []ast.Expr{a.X}
	}
	for _, target := range targets {
		if strings.Contains(w.text(b), w.text(target)) {
			return true
		}
	}
	return false
}

// leaveBefore inserts a return before a statement, and in a loop also a break or a continue.
func (w *walker) leaveBefore(s ast.Stmt) {
	switch s.(type) {
	case *ast.ReturnStmt, *ast.BranchStmt, *ast.LabeledStmt, *ast.CaseClause:
		return
	}
	w.replace(LeaveEarly, s.Pos(), s.Pos(), s.Pos(), w.zeroReturn()+"; ")
	if w.inLoop() {
		w.replace(LeaveEarly, s.Pos(), s.Pos(), s.Pos(), "break; ")
		w.replace(LeaveEarly, s.Pos(), s.Pos(), s.Pos(), "continue; ")
	}
}

// zeroReturn returns the source of a return statement for the current function: a bare return if
// its results are named, and otherwise a return of zero values.
func (w *walker) zeroReturn() string {
	results := w.signature().Results
	if results == nil || len(results.List) == 0 || len(results.List[0].Names) > 0 {
		return "return"
	}
	var values []string
	for _, result := range results.List {
		values = append(values, w.zero(result.Type))
	}
	return "return " + strings.Join(values, ", ")
}

func (w *walker) zero(typ ast.Expr) string {
	known := w.info.Types[typ].Type
	if _, generic := known.(*types.TypeParam); !generic {
		switch u := known.Underlying().(type) {
		case *types.Pointer, *types.Slice, *types.Map, *types.Interface, *types.Signature:
			return "nil"
		case *types.Basic:
			switch {
			case u.Info()&types.IsBoolean != 0:
				return "false"
			case u.Info()&types.IsString != 0:
				return `""`
			}
			return "0"
		}
	}
	return "*new(" + w.text(typ) + ")"
}
