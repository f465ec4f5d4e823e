package sim

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
)

// The reach_*.go files measure the share of simulated runs that reach each probe and each error or
// retry branch of the broker.
//
// This file finds the branches in the syntax tree. reach_build.go builds the simulator with a
// counter in each, reach_measure.go runs workloads on that build, and reach_tally.go adds up the
// results. reach_report.go compares the shares with the target and with the listed reasons
// (reach_reasons.go). The counters do not change a run.

// branchKind classifies a branch.
type branchKind string

// The kinds. A branch has the first kind that applies.
const (
	// probeBranch is a call of Trace.Sometimes. A run reaches it if the condition is true.
	probeBranch branchKind = "probe"
	// retryBranch is a conditional block that waits for, or schedules, another attempt.
	retryBranch branchKind = "retry"
	// handlerBranch is a block that is guarded by an error or an error code.
	handlerBranch branchKind = "handler"
	// rejectionBranch is conditional code that returns or sets a new error or error code.
	rejectionBranch branchKind = "rejection"
)

// branchKinds returns all kinds.
func branchKinds() []branchKind {
	return []branchKind{probeBranch, retryBranch, handlerBranch, rejectionBranch}
}

// codeBranch is a probe, or an error or retry branch.
type codeBranch struct {
	Kind branchKind
	// File is the slash-separated path relative to the module root.
	File string
	// Function is the enclosing function, such as "Log.Append".
	Function string
	// Line is the line of the branch's first statement.
	Line int
	// Code is the branch's condition, or its statement if it has no condition of its own.
	Code string
	// ID identifies the branch even if other code moves its lines.
	ID string
	// repeats counts the branches of the function that have this Code, including this one.
	repeats int
	// annotation is the reason of the //sim:unreached directive that covers the branch, if any.
	annotation string
	// from is the byte offset at which the counter is inserted. A probe's condition is [from, to).
	from, to int
}

// branchFinder collects the branches of one file.
type branchFinder struct {
	files    *token.FileSet
	name     string
	text     []byte
	function string
	// repeats counts the branches with the same function and code.
	repeats  map[string]int
	branches []codeBranch
}

// parseFile returns the branches of a file, and the offset at which its package clause ends.
func parseFile(name string, text []byte) (branches []codeBranch, packageEnd int, err error) {
	f := &branchFinder{files: token.NewFileSet(), name: name, text: text, repeats: map[string]int{}}
	file, err := parser.ParseFile(f.files, name, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, 0, err
	}
	for _, declaration := range file.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok && function.Body != nil {
			f.function = functionName(function)
			ast.Inspect(function.Body, f.visit)
		}
	}
	for i := range f.branches {
		f.branches[i].repeats = f.repeats[branchID(&f.branches[i], 1)]
	}
	return f.branches, f.offset(file.Name.End()), nil
}

func functionName(function *ast.FuncDecl) string {
	if function.Recv == nil {
		return function.Name.Name
	}
	return nameOf(function.Recv.List[0].Type) + "." + function.Name.Name
}

func (f *branchFinder) visit(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.CallExpr:
		f.probe(n)
	case *ast.IfStmt:
		condition := "if " + f.source(n.Cond.Pos(), n.Cond.End())
		if n.Init != nil {
			condition = "if " + f.source(n.Init.Pos(), n.Cond.End())
		}
		f.block(n.Body.Lbrace+1, n.Body.List, condition, meansFailure(n.Cond, true))
		if other, ok := n.Else.(*ast.BlockStmt); ok {
			f.block(other.Lbrace+1, other.List, "else of "+condition, meansFailure(n.Cond, false))
		}
	case *ast.CaseClause:
		guarded := false
		for _, value := range n.List {
			guarded = guarded || meansFailure(value, true) || isErrorValue(value)
		}
		f.block(n.Colon+1, n.Body, f.source(n.Case, n.Colon), guarded)
		f.fallback(n.Body)
	case *ast.BlockStmt:
		f.fallback(n.List)
	}
	return true
}

// probe adds a call of Sometimes, unless it only forwards its caller's site.
func (f *branchFinder) probe(call *ast.CallExpr) {
	if !strings.EqualFold(nameOf(call.Fun), "Sometimes") || len(call.Args) != 2 ||
		strings.HasSuffix(strings.ToLower(f.function), ".sometimes") {
		return
	}
	site, hit := call.Args[0], call.Args[1]
	f.add(probeBranch, f.source(site.Pos(), site.End()), call.Pos(), hit.Pos(), hit.End())
}

// block adds a conditional block that starts at a position, if it is an error or retry branch.
func (f *branchFinder) block(at token.Pos, body []ast.Stmt, code string, guarded bool) {
	first := at
	if len(body) > 0 {
		if first = body[0].Pos(); aborts(body[0]) {
			return
		}
	}
	switch straight := untilConditional(body); {
	case mentions(straight, isRetry) || guarded && mentions(straight, isSleep):
		f.add(retryBranch, code, first, at, at)
	case guarded:
		f.add(handlerBranch, code, first, at, at)
	case createsError(straight):
		f.add(rejectionBranch, code, first, at, at)
	}
}

// fallback adds the last statement of a block if it returns a new error after a conditional
// statement, as in "if ok { return nil }; return ErrInvalid".
func (f *branchFinder) fallback(body []ast.Stmt) {
	if len(untilConditional(body)) == len(body) {
		return
	}
	last, ok := body[len(body)-1].(*ast.ReturnStmt)
	if ok && createsError([]ast.Stmt{last}) {
		f.add(rejectionBranch, f.source(last.Pos(), last.End()), last.Pos(), last.Pos(), last.Pos())
	}
}

func (f *branchFinder) add(kind branchKind, code string, first, from, to token.Pos) {
	b := codeBranch{Kind: kind, File: f.name, Function: f.function, Line: f.files.Position(first).Line,
		Code: code, from: f.offset(from), to: f.offset(to)}
	f.repeats[branchID(&b, 1)]++
	b.ID = branchID(&b, f.repeats[branchID(&b, 1)])
	f.branches = append(f.branches, b)
}

// branchID returns the ID of the nth branch that has the file, function and code of b.
func branchID(b *codeBranch, n int) string {
	id := b.File + " " + b.Function + " " + b.Code
	if n > 1 {
		id += fmt.Sprint(" #", n)
	}
	return id
}

func (f *branchFinder) offset(p token.Pos) int { return f.files.Position(p).Offset }

// source returns a range of the file as one line.
func (f *branchFinder) source(from, to token.Pos) string {
	return strings.Join(strings.Fields(string(f.text[f.offset(from):f.offset(to)])), " ")
}
