package main

import (
	"fmt"
	"go/ast"
	"go/types"
	"strings"
)

// findExemptions returns the names of the calls of exempt.New, by the comment above each.
func findExemptions(files []checkerFile) (names map[*ast.CommentGroup]string, problems []error) {
	mentions := map[string]int{}
	for _, f := range files {
		for node := range ast.Preorder(f.syntax) {
			if identifier, ok := node.(*ast.Ident); ok {
				mentions[identifier.Name]++
			}
		}
	}
	names = map[*ast.CommentGroup]string{}
	seen := map[string]bool{}
	for _, f := range files {
		for _, d := range exemptionsIn(f.syntax) {
			problem := ""
			switch {
			case !strings.Contains(d.comment.Text(), "Exemption from "):
				problem = "has no comment `// Exemption from RULE: ...`"
			case seen[d.name]:
				problem = "is declared twice"
			case mentions[d.variable] < 2:
				problem = "is never consulted"
			}
			if problem != "" {
				problems = append(problems, fmt.Errorf("%s: exemption %s %s", f.path, d.name, problem))
			}
			seen[d.name] = true
			names[d.comment] = d.name
		}
	}
	return names, problems
}

// declaredExemption is a package variable that exempt.New initializes.
type declaredExemption struct {
	variable, name string
	comment        *ast.CommentGroup
}

func exemptionsIn(file *ast.File) (all []declaredExemption) {
	for _, declaration := range file.Decls {
		block, ok := declaration.(*ast.GenDecl)
		if !ok {
			continue
		}
		for _, spec := range block.Specs {
			value, ok := spec.(*ast.ValueSpec)
			if !ok || len(value.Values) != 1 {
				continue
			}
			call, ok := value.Values[0].(*ast.CallExpr)
			if !ok || types.ExprString(call.Fun) != "exempt.New" {
				continue
			}
			comment := value.Doc
			if !block.Lparen.IsValid() {
				comment = block.Doc
			}
			all = append(all, declaredExemption{value.Names[0].Name, stringOf(call.Args[0]), comment})
		}
	}
	return all
}
