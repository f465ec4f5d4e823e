package main

import (
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"odradek/sim/seedrun"
)

const (
	directivePrefix = "//soak:"
	random          = directivePrefix + "random"
	exhaustive      = directivePrefix + "exhaustive"
)

// Test is a test with a soak directive.
type Test struct {
	// Dir is the package's directory, relative to the repository root.
	Dir        string `json:"package"`
	Name       string `json:"test"`
	Exhaustive bool   `json:"exhaustive"`
}

// String returns the directory and the name.
func (t Test) String() string { return t.Dir + " " + t.Name }

// Find returns the tests in the packages that match the patterns. The working directory must be the
// repository root.
func Find(ctx context.Context, patterns ...string) ([]Test, error) {
	packages, err := seedrun.GoTool{}.List(ctx, "Dir,Module,TestGoFiles,XTestGoFiles", patterns...)
	if err != nil {
		return nil, err
	}
	var tests []Test
	for _, p := range packages {
		if p.Module == nil {
			continue // the standard library
		}
		dir, err := filepath.Rel(p.Module.Dir, p.Dir)
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
			found, err := findInFile(path.Join(dir, name))
			if err != nil {
				return nil, err
			}
			tests = append(tests, found...)
		}
	}
	return tests, nil
}

// findInFile rejects a misspelled or misplaced directive, which would silently omit its test.
func findInFile(name string) ([]Test, error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	documented := map[*ast.CommentGroup]string{}
	for _, declaration := range file.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok {
			documented[f.Doc] = f.Name.Name
		}
	}
	var tests []Test
	for _, group := range file.Comments {
		for _, line := range group.List {
			if !strings.HasPrefix(line.Text, directivePrefix) {
				continue
			}
			test := Test{Dir: path.Dir(name), Name: documented[group], Exhaustive: line.Text == exhaustive}
			known := test.Exhaustive || line.Text == random
			if !known || !strings.HasPrefix(test.Name, "Test") {
				return nil, fmt.Errorf("%s: want %s or %s in the doc comment of a test",
					files.Position(line.Pos()), random, exhaustive)
			}
			tests = append(tests, test)
		}
	}
	return tests, nil
}

// Dirs returns the sorted directories of the tests.
func Dirs(tests []Test) []string {
	var dirs []string
	for _, t := range tests {
		dirs = append(dirs, t.Dir)
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}
