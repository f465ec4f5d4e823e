package main

import (
	"bytes"
	"fmt"
	"go/ast"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Hard size limits. Split code that exceeds them by role, by API or by type.
const (
	screenLines  = 70  // a function should fit on one screen
	fileLinesMax = 600 // a file should cover one concept
	testLinesMax = 1000
	columnsMax   = 100 // in runes; a tab counts as one
)

func checkSizes(t *tree) {
	t.eachFile(func(_ *pkg, f *file) {
		if f.generated {
			return
		}
		lines := bytes.Split(bytes.TrimSuffix(f.source, []byte("\n")), []byte("\n"))
		limit := fileLinesMax
		if f.test {
			limit = testLinesMax
		}
		if len(lines) > limit {
			t.report(f.name, 1, "file-length",
				fmt.Sprintf("%d lines, at most %d", len(lines), limit),
				"split the file by subject")
		}
		for i, line := range lines {
			// Lines with a URL are exempt, because a URL cannot be wrapped.
			if n := utf8.RuneCount(line); n > columnsMax && !bytes.Contains(line, []byte("://")) {
				t.report(f.name, i+1, "line-length",
					fmt.Sprintf("%d columns, at most %d", n, columnsMax),
					"wrap or shorten the line")
			}
		}
	})
}

// longFunctions lists the functions that do not fit on a screen. They are not findings, because a
// hard limit encourages packing several steps into one line.
func (t *tree) longFunctions() (advice []string) {
	t.eachFile(func(_ *pkg, f *file) {
		for _, declaration := range f.syntax.Decls {
			fn, ok := declaration.(*ast.FuncDecl)
			if !ok || f.generated {
				continue
			}
			first := t.line(fn.Pos())
			if n := t.line(fn.End()) - first + 1; n > screenLines {
				advice = append(advice, fmt.Sprintf("%s:%d: %s has %d lines", f.name, first, fn.Name.Name, n))
			}
		}
	})
	return advice
}

// checkDocs requires a doc.go in every package with non-test code, and doc comments on exported
// names.
func checkDocs(t *tree) {
	for _, p := range t.packages {
		hasCode, hasDoc := false, false
		for _, f := range p.files {
			hasCode = hasCode || !f.test
			if strings.HasSuffix("/"+f.name, "/doc.go") {
				hasDoc = hasDoc || f.syntax.Doc != nil
			}
			if !f.test && !f.generated && f.syntax.Name.Name != "main" {
				t.checkDocComments(f)
			}
		}
		if hasCode && !hasDoc {
			t.report(p.files[0].name, 1, "doc-file",
				"package "+p.dir+" has no doc.go with a package comment",
				"document its purpose, constraints, invariants, first file to read and page in docs")
		}
	}
}

// checkFolderMaps requires the package comment of each top-level folder to name the folders in it,
// so that a reader can find code from the top down.
func checkFolderMaps(t *tree) {
	comments := map[string]string{}
	t.eachFile(func(p *pkg, f *file) {
		if f.name == path.Join(p.dir, "doc.go") {
			comments[p.dir] = f.syntax.Doc.Text()
		}
	})
	if comments["."] == "" {
		return // a fixture for another rule
	}
	isBreak := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	reported := map[string]bool{}
	for _, p := range t.packages {
		names := strings.Split(p.dir, "/")
		names = slices.DeleteFunc(names, func(name string) bool { return name == "internal" })
		if len(names) < 2 {
			continue
		}
		top, folder := names[0], names[1]
		named := slices.Contains(strings.FieldsFunc(comments[top], isBreak), folder)
		if !named && !reported[top+"/"+folder] {
			reported[top+"/"+folder] = true
			t.report(top+"/doc.go", 1, "doc-map", "the package comment does not name "+folder,
				"add it to the map, with its subject")
		}
	}
}

func (t *tree) checkDocComments(f *file) {
	missing := func(id *ast.Ident) {
		t.reportAt(f, id.Pos(), "doc-comment", id.Name+" is exported but has no doc comment",
			"document its meaning, units, callers, errors and source")
	}
	for _, declaration := range f.syntax.Decls {
		switch d := declaration.(type) {
		case *ast.FuncDecl:
			if d.Name.IsExported() && d.Doc == nil && exportedReceiver(d) {
				missing(d.Name)
			}
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				switch s := spec.(type) {
				case *ast.TypeSpec:
					if s.Name.IsExported() && d.Doc == nil && s.Doc == nil && s.Comment == nil {
						missing(s.Name)
					}
				case *ast.ValueSpec:
					if s.Names[0].IsExported() && d.Doc == nil && s.Doc == nil && s.Comment == nil {
						missing(s.Names[0])
					}
				}
			}
		}
	}
}

// exportedReceiver reports whether a function has no receiver or an exported receiver type.
func exportedReceiver(d *ast.FuncDecl) bool {
	if d.Recv == nil || len(d.Recv.List) == 0 {
		return true
	}
	exported := false
	ast.Inspect(d.Recv.List[0].Type, func(n ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && !exported {
			exported = id.IsExported()
			return false
		}
		return true
	})
	return exported
}

// checkComments reports markers of unfinished work. A to-do marker is allowed only if an issue
// number follows it, as in (#12).
func checkComments(t *tree) {
	t.eachFile(func(_ *pkg, f *file) {
		for _, group := range f.syntax.Comments {
			for _, comment := range group.List {
				for i, line := range strings.Split(comment.Text, "\n") {
					if mark := unfinishedMark(line); mark != "" {
						t.report(f.name, t.line(comment.Pos())+i, "unfinished",
							mark+" is left in a comment",
							"resolve it, or write TODO(#issue) with the reason for deferring it")
					}
				}
			}
		}
	})
}

func unfinishedMark(line string) string {
	isBreak := func(r rune) bool { return strings.ContainsRune(" \t/*:;,.!?", r) }
	for _, word := range strings.FieldsFunc(line, isBreak) {
		switch {
		case word == "TODO" || word == "FIXME" || word == "XXX" || strings.HasPrefix(word, "FIXME("):
			return word
		case strings.HasPrefix(word, "TODO(") && !strings.HasPrefix(word, "TODO(#"):
			return word
		}
	}
	return ""
}
