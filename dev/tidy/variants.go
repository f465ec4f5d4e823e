package main

import (
	"go/ast"
	"strings"
)

// checkVariantRules reports code outside the lab that names variant.Rules other than as a pointer,
// or that takes the Rules out of a protocols.Protocol. Such code can only pass the pointer on, so
// it is nil in every production node. It may define a protocols.Variant: only the lab applies one.
func checkVariantRules(t *tree) {
	t.eachFile(func(_ *pkg, f *file) {
		if f.test || strings.HasPrefix(f.name, "lab/") {
			return
		}
		hasProtocols := false
		t.eachImport(f, func(_ *ast.ImportSpec, path string) {
			hasProtocols = hasProtocols || path == t.module+"/lab/protocols"
		})
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			if pointer, ok := n.(*ast.StarExpr); ok && isVariantRules(pointer.X) {
				return false
			}
			if isVariantRules(n) || (hasProtocols && selectsRules(n)) {
				t.reportAt(f, n.Pos(), "variant-rules", "a production node must follow Kafka's rules",
					"define a protocols.Variant, and run it in a scenario")
			}
			return true
		})
	})
}

func selectsRules(n ast.Node) bool {
	selector, ok := n.(*ast.SelectorExpr)
	return ok && selector.Sel.Name == "Rules"
}

func isVariantRules(n ast.Node) bool {
	selector, ok := n.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	from, ok := selector.X.(*ast.Ident)
	return ok && from.Name == "variant" && selector.Sel.Name == "Rules"
}
