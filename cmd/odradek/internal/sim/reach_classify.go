package sim

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// Branches are classified by the repository's naming conventions, without type information.
// A failure that is reported only as false or nil is missed, and so is a loop that retries without
// such a name. A few counted blocks are not error handling.
// The operands of a condition are not counted separately.
var (
	// errorVariable matches the variables, fields and methods that hold an error.
	errorVariable = regexp.MustCompile(
		`^err$|(Err|Error)$|^(?i:failed|failure|problem|rejected|rejection|refusal|check)$`)
	// errorValue matches sentinel errors and Kafka's error codes.
	errorValue = regexp.MustCompile(`^[eE]rr[A-Z]`)
	// errorConstructor matches the functions and types that create an error.
	errorConstructor = regexp.MustCompile(
		`^(Errorf|reject|Rejection|contradiction|Missing|badResponse)$`)
	retryName = regexp.MustCompile(`^retry|^backoff$|(Retry|retry)(At|Interval|Backoff)$|Backoff$`)
)

// nameOf returns the last identifier of a variable, field, call or type, or "".
func nameOf(node ast.Node) string {
	switch n := node.(type) {
	case *ast.Ident:
		return n.Name
	case *ast.SelectorExpr:
		return n.Sel.Name
	case *ast.CallExpr:
		return nameOf(n.Fun)
	case *ast.StarExpr:
		return nameOf(n.X)
	case *ast.IndexExpr:
		return nameOf(n.X)
	case *ast.IndexListExpr:
		return nameOf(n.X)
	}
	return ""
}

// isCallOf reports whether a node calls one of the given functions of a package.
func isCallOf(node ast.Node, pkg string, functions ...string) bool {
	call, ok := node.(*ast.CallExpr)
	if !ok {
		return false
	}
	function, ok := call.Fun.(*ast.SelectorExpr)
	return ok && nameOf(function.X) == pkg && slices.Contains(functions, function.Sel.Name)
}

// meansFailure reports whether a condition has the given value because of an error.
func meansFailure(condition ast.Expr, value bool) bool {
	switch c := condition.(type) {
	case *ast.ParenExpr:
		return meansFailure(c.X, value)
	case *ast.UnaryExpr:
		return c.Op == token.NOT && meansFailure(c.X, !value)
	case *ast.CallExpr:
		return value && isCallOf(c, "errors", "Is", "As")
	case *ast.BinaryExpr:
		if c.Op == token.LAND || c.Op == token.LOR {
			return meansFailure(c.X, value) || meansFailure(c.Y, value)
		}
		if c.Op != token.EQL && c.Op != token.NEQ {
			return false
		}
		if equal := c.Op == token.EQL == value; equal {
			return isErrorValue(c.Y)
		}
		return nameOf(c.Y) == "None" || nameOf(c.Y) == "nil" && errorVariable.MatchString(nameOf(c.X))
	}
	return false
}

func isErrorValue(node ast.Node) bool { return errorValue.MatchString(nameOf(node)) }

func isRetry(node ast.Node) bool { return retryName.MatchString(nameOf(node)) }

func isSleep(node ast.Node) bool { return strings.HasPrefix(nameOf(node), "Sleep") }

// aborts reports whether a statement fails the run.
func aborts(statement ast.Stmt) bool {
	s, ok := statement.(*ast.ExprStmt)
	return ok && (isCallOf(s.X, "assert", "Unreachable") || nameOf(s.X) == "panic")
}

// untilConditional returns the statements before the first one that branches.
func untilConditional(body []ast.Stmt) []ast.Stmt {
	for i, statement := range body {
		switch statement.(type) {
		case *ast.IfStmt, *ast.SwitchStmt, *ast.TypeSwitchStmt, *ast.ForStmt, *ast.RangeStmt:
			return body[:i]
		}
	}
	return body
}

// createsError reports whether the statements use an error constant or construct an error.
func createsError(body []ast.Stmt) bool {
	return mentions(body, func(node ast.Node) bool {
		return isErrorValue(node) || errorConstructor.MatchString(nameOf(node)) ||
			isCallOf(node, "errors", "New")
	})
}

// mentions reports whether a node of the statements matches. It skips function literals, which run
// later, and comparisons, which only test a value.
func mentions(body []ast.Stmt, matches func(ast.Node) bool) (found bool) {
	for _, statement := range body {
		ast.Inspect(statement, func(node ast.Node) bool {
			switch n := node.(type) {
			case *ast.FuncLit:
				return false
			case *ast.BinaryExpr:
				if n.Op == token.EQL || n.Op == token.NEQ {
					return false
				}
			}
			found = found || matches(node)
			return !found && !isCallOf(node, "errors", "Is", "As")
		})
	}
	return found
}
