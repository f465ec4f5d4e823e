package main

import (
	"go/ast"
	"strings"
)

// checkVariantRules reports code outside the lab that names variant.Rules other than as a pointer.
// Such code can only pass the pointer on, so it is nil in every production node.
func checkVariantRules(t *tree) {
	t.eachFile(func(_ *pkg, f *file) {
		if f.test || strings.HasPrefix(f.name, "lab/") {
			return
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			if pointer, ok := n.(*ast.StarExpr); ok && isVariantRules(pointer.X) {
				return false
			}
			if isVariantRules(n) {
				t.reportAt(f, n.Pos(), "variant-rules", "a production node must follow Kafka's rules",
					"add the variant to lab/protocols")
			}
			return true
		})
	})
}

func isVariantRules(n ast.Node) bool {
	selector, ok := n.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	from, ok := selector.X.(*ast.Ident)
	return ok && from.Name == "variant" && selector.Sel.Name == "Rules"
}
