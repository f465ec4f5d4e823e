package main

import (
	"go/ast"
	"path"
	"slices"
	"strings"
	"unicode"
)

// bannedNames are too generic. A package or file with such a name collects unrelated code, and
// eventually everything depends on it.
var bannedNames = []string{"util", "utils", "common", "helper", "helpers", "types", "misc"}

// shortNames are banned abbreviations of Kafka terms. They are easily confused, and a search for
// Kafka's own name does not find them.
var shortNames = map[string]string{
	"hw":  "highWatermark",
	"hwm": "highWatermark",
	"leo": "logEndOffset",
	"lso": "lastStableOffset or logStartOffset",
}

func checkNames(t *tree) {
	for _, p := range t.packages {
		if slices.Contains(bannedNames, path.Base(p.dir)) {
			t.report(p.files[0].name, 1, "banned-name", "package "+p.dir+" has a generic name",
				"name it after its contents")
		}
		for _, f := range p.files {
			base := strings.TrimSuffix(path.Base(f.name), ".go")
			for _, part := range strings.Split(base, "_") {
				if slices.Contains(bannedNames, part) {
					t.report(f.name, 1, "banned-name", "the file has a generic name",
						"name it after its contents")
				}
			}
			t.checkShortNames(f)
		}
	}
}

// checkShortNames checks only the names that the file declares, because imported names cannot be
// changed there.
func (t *tree) checkShortNames(f *file) {
	ast.Inspect(f.syntax, func(n ast.Node) bool {
		for _, id := range declared(n) {
			for _, part := range camelParts(id.Name) {
				if full := shortNames[part]; full != "" {
					t.reportAt(f, id.Pos(), "short-name", id.Name+" abbreviates a Kafka term", full)
				}
			}
		}
		return true
	})
}

// declared returns the names that a node declares.
func declared(n ast.Node) []*ast.Ident {
	switch n := n.(type) {
	case *ast.FuncDecl:
		return []*ast.Ident{n.Name}
	case *ast.TypeSpec:
		return []*ast.Ident{n.Name}
	case *ast.ValueSpec:
		return n.Names
	case *ast.Field:
		return n.Names
	case *ast.AssignStmt:
		var names []*ast.Ident
		for _, left := range n.Lhs {
			if id, ok := left.(*ast.Ident); ok && n.Tok.String() == ":=" {
				names = append(names, id)
			}
		}
		return names
	case *ast.RangeStmt:
		var names []*ast.Ident
		for _, e := range []ast.Expr{n.Key, n.Value} {
			if id, ok := e.(*ast.Ident); ok {
				names = append(names, id)
			}
		}
		return names
	}
	return nil
}

// camelParts splits an identifier into lower-case words, so newHW2 yields new and hw. A run of
// capitals is one word, except for a last capital that starts the next word.
func camelParts(name string) []string {
	var parts []string
	runes := []rune(name)
	start := 0
	flush := func(end int) {
		if end > start {
			parts = append(parts, strings.ToLower(string(runes[start:end])))
		}
		start = end
	}
	for i, r := range runes {
		switch {
		case !unicode.IsLetter(r):
			flush(i)
			start = i + 1
		case i > 0 && unicode.IsUpper(r) && unicode.IsLower(runes[i-1]):
			flush(i)
		case i > 0 && i+1 < len(runes) && unicode.IsUpper(r) && unicode.IsUpper(runes[i-1]) &&
			unicode.IsLower(runes[i+1]):
			flush(i)
		}
	}
	flush(len(runes))
	return parts
}
