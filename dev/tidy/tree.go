package main

import (
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// tree holds the parsed Go files of the repository.
type tree struct {
	root     string // empty for a fixture
	fset     *token.FileSet
	module   string
	packages []*pkg // in directory order
	findings []finding
	// exports provides the types of imports to checkTypes, unless a test has set importer.
	exports  exports
	importer types.Importer
}

// pkg is one directory with Go files.
type pkg struct {
	dir   string // relative to the root, with slashes: core/log
	files []*file
}

// file is one Go file.
type file struct {
	name      string // relative to the root, with slashes
	source    []byte
	syntax    *ast.File
	test      bool // named _test.go
	built     bool // part of the package on this platform
	generated bool
	allows    []*allow
}

// isDeterministic reports whether the determinism rules apply to a directory. They cover the broker
// and the stream engine.
func isDeterministic(dir string) bool {
	if under(dir, "streams/internal") {
		return !isTestSupport(dir)
	}
	if under(dir, "core/base/readable", "core/base/units") {
		return false // they format and parse text for tools too, with floats and regular expressions
	}
	return inBroker(dir) || under(dir, "client/admin/restore", "client/gateway/calls",
		"schema/registry/state", "schema/registry/instance", "lab/protocols")
}

func inBroker(dir string) bool { return under(dir, "core", "controller", "replica", "broker") }

var generatedLine = regexp.MustCompile(`(?m)^// Code generated .* DO NOT EDIT\.$`)

// readTree parses every Go file below root. Directories that the go command
// ignores (testdata, vendor, node_modules, names that begin with . or _) are ignored here too.
func readTree(root, module string) (*tree, error) {
	t := newTree(module)
	t.root = root
	return t, t.readDir(root, ".")
}

func newTree(module string) *tree {
	return &tree{fset: token.NewFileSet(), module: module}
}

func (t *tree) readDir(root, dir string) error {
	entries, err := os.ReadDir(filepath.Join(root, filepath.FromSlash(dir)))
	if err != nil {
		return err
	}
	p := &pkg{dir: dir}
	for _, entry := range entries {
		name := entry.Name()
		if strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_") {
			continue
		}
		full := path.Join(dir, name)
		switch {
		case entry.IsDir() && name != "testdata" && name != "vendor" && name != "node_modules":
			if err := t.readDir(root, full); err != nil {
				return err
			}
		case !entry.IsDir() && strings.HasSuffix(name, ".go"):
			source, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(full)))
			if err != nil {
				return err
			}
			built, _ := build.Default.MatchFile(filepath.Join(root, filepath.FromSlash(dir)), name)
			t.add(p, full, source, built)
		}
	}
	if len(p.files) > 0 {
		t.packages = append(t.packages, p)
	}
	return nil
}

// add parses one file into p. A file that does not parse is reported and excluded from all other
// checks.
func (t *tree) add(p *pkg, name string, source []byte, built bool) {
	const mode = parser.ParseComments | parser.SkipObjectResolution
	syntax, err := parser.ParseFile(t.fset, name, source, mode)
	if err != nil {
		t.report(name, 1, "compile", "the file does not parse: "+err.Error(), "fix the syntax error")
		return
	}
	f := &file{
		name:      name,
		source:    source,
		syntax:    syntax,
		test:      strings.HasSuffix(name, "_test.go"),
		built:     built,
		generated: generatedLine.Match(source),
	}
	p.files = append(p.files, f)
	t.readAllows(f)
}

func (t *tree) report(file string, line int, rule, problem, instead string) {
	t.findings = append(t.findings,
		finding{file: file, line: line, rule: rule, problem: problem, instead: instead})
}

// reportAt is like report, for a position in a parsed file.
func (t *tree) reportAt(f *file, at token.Pos, rule, problem, instead string) {
	t.report(f.name, t.fset.Position(at).Line, rule, problem, instead)
}

func (t *tree) line(at token.Pos) int { return t.fset.Position(at).Line }
