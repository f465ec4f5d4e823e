package main

import (
	"go/ast"
	"slices"
	"strings"
)

// checkClientLock reports libraries that apply kgo options without the lock of franz.NewClient.
// They share their caller's options among goroutines, and kgo writes to some of them.
func checkClientLock(t *tree) {
	const lockFile = "client/gateway/franz/options.go"
	libraries := []string{"connect/", "streams/", "client/gateway/", "schema/"}
	unlocked := []string{"kgo.NewClient", "kgo.NewGroupTransactSession", "kgo.ValidateOpts",
		"kadm.NewOptClient"}
	t.eachFile(func(_ *pkg, f *file) {
		contains := func(dir string) bool { return strings.HasPrefix(f.name, dir) }
		if f.test || f.name == lockFile || !slices.ContainsFunc(libraries, contains) {
			return
		}
		for node := range ast.Preorder(f.syntax) {
			selector, ok := node.(*ast.SelectorExpr)
			if !ok {
				continue
			}
			from, ok := selector.X.(*ast.Ident)
			if ok && slices.Contains(unlocked, from.Name+"."+selector.Sel.Name) {
				t.reportAt(f, selector.Pos(), "client-lock",
					selector.Sel.Name+" writes to options that may be shared", "use franz.NewClient")
			}
		}
	})
}
