package mutate

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// Code whose effect cannot be observed from outside the program is not mutated:
//   - test support packages and core/assert (excludedPackages);
//   - methods that format human-readable text (textMethods);
//   - panics, and calls that assert, build an error or trace a run, including their arguments
//     (excludedCalls);
//   - the format string and subsequent arguments of other printf-like functions (formatIndex);
//   - an if statement whose body consists only of such calls, since it is a hand-written assertion;
//   - capacities: the third argument of make, and slices.Grow;
//   - generated files (see Package.Mutations).

// excludedPackages matches the import paths of packages that are not mutated.
var excludedPackages = regexp.MustCompile(`/core/assert(/|$)|test$|/golden$`)

// textMethods are the methods that format human-readable text.
var textMethods = map[string]bool{"String": true, "Error": true, "GoString": true, "Format": true}

// excludedCalls lists functions and methods by types.Func.FullName, without parentheses and
// asterisks. An entry that ends in a dot matches a whole package or type.
var excludedCalls = []string{
	"odradek/core/assert.",
	"odradek/core/env.Trace.",
	"errors.Join",
	"errors.New",
	"fmt.",
	"slices.Grow",
}

// isExcluded reports whether a node and its children are excluded from mutation.
func (w *walker) isExcluded(n ast.Node) bool {
	if len(w.stack) > 0 {
		if call, ok := w.stack[len(w.stack)-1].(*ast.CallExpr); ok {
			format := w.formatIndex(call)
			if format >= 0 && slices.Index(call.Args, n.(ast.Expr)) >= format {
				return true
			}
		}
	}
	switch n := n.(type) {
	case *ast.FuncDecl:
		return n.Recv != nil && textMethods[n.Name.Name]
	case *ast.ExprStmt:
		return w.isExcluded(n.X)
	case *ast.CallExpr:
		return w.isExcludedCall(n)
	case *ast.IfStmt:
		if n.Else != nil || len(n.Body.List) == 0 {
			return false
		}
		for _, s := range n.Body.List {
			if call, ok := s.(*ast.ExprStmt); !ok || !w.isExcluded(call) {
				return false
			}
		}
		return true
	}
	return false
}

func (w *walker) isExcludedCall(call *ast.CallExpr) bool {
	switch callee := w.callee(call).(type) {
	case *types.Builtin:
		return callee.Name() == "panic" || callee.Name() == "make" && len(call.Args) == 3
	case *types.Func:
		name := strings.NewReplacer("(", "", ")", "", "*", "").Replace(callee.FullName())
		for _, entry := range excludedCalls {
			if name == entry || strings.HasSuffix(entry, ".") && strings.HasPrefix(name, entry) {
				return true
			}
		}
	}
	return false
}

// formatIndex returns the index of the format argument of a printf-like call, or -1.
func (w *walker) formatIndex(call *ast.CallExpr) int {
	signature, ok := w.info.Types[call.Fun].Type.(*types.Signature)
	if !ok || !signature.Variadic() || signature.Params().Len() < 2 {
		return -1
	}
	last := signature.Params().Len() - 1
	before := signature.Params().At(last - 1).Type()
	// The last parameter is not always a slice: in append(bytes, text...) it is a string.
	rest, ok := signature.Params().At(last).Type().(*types.Slice)
	if !ok || !types.Identical(before, types.Typ[types.String]) ||
		!types.Identical(rest.Elem(), types.Universe.Lookup("any").Type()) {
		return -1
	}
	return last - 1
}

// callee returns the function, method or builtin that a call names, or nil.
func (w *walker) callee(call *ast.CallExpr) types.Object {
	switch f := ast.Unparen(call.Fun).(type) {
	case *ast.Ident:
		return w.info.Uses[f]
	case *ast.SelectorExpr:
		return w.info.Uses[f.Sel]
	}
	return nil
}
