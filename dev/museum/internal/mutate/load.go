package mutate

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"path/filepath"
	"slices"

	"odradek/sim/seedrun"
)

// Package is a package of the module, parsed and type-checked, without its tests.
type Package struct {
	Path     string
	files    []*file
	fset     *token.FileSet
	types    *types.Package
	info     *types.Info
	importer types.Importer
}

// file is one file of a package.
type file struct {
	name   string // relative to the module root
	source []byte
	syntax *ast.File
	// outline is syntax without function bodies, which is all that other files need for type checking.
	outline *ast.File
}

// Name returns the name in the package clause.
func (p *Package) Name() string { return p.types.Name() }

// Files returns the sorted file names, relative to the module root.
func (p *Package) Files() []string {
	var names []string
	for _, f := range p.files {
		names = append(names, f.name)
	}
	return names
}

// Source returns the contents of one of the package's files.
func (p *Package) Source(name string) []byte {
	i := slices.IndexFunc(p.files, func(f *file) bool { return f.name == name })
	return p.files[i].source
}

// Load loads the packages that match patterns in dir, except those that are excluded from mutation.
func Load(dir string, patterns ...string) ([]*Package, error) {
	arguments := append([]string{"-deps", "-export"}, patterns...)
	found, err := seedrun.GoTool{Root: dir}.List(context.Background(),
		"ImportPath,Dir,Export,GoFiles,Module,DepOnly", arguments...)
	if err != nil {
		return nil, err
	}
	exports := map[string]string{}
	for _, l := range found {
		exports[l.ImportPath] = l.Export
	}
	fset := token.NewFileSet()
	from := importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) {
		if exports[path] == "" {
			return nil, fmt.Errorf("no types of %s: does it compile?", path)
		}
		return os.Open(exports[path])
	})
	var packages []*Package
	for _, l := range found {
		if l.DepOnly || excludedPackages.MatchString(l.ImportPath) {
			continue
		}
		sources := map[string][]byte{}
		for _, name := range l.GoFiles {
			full := filepath.Join(l.Dir, name)
			relative, err := filepath.Rel(l.Module.Dir, full)
			if err != nil {
				return nil, err
			}
			if sources[relative], err = os.ReadFile(full); err != nil {
				return nil, err
			}
		}
		p, err := Check(l.ImportPath, fset, from, sources)
		if err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
	return packages, nil
}

// Check parses and type-checks the files of a package, given by name.
func Check(path string, fset *token.FileSet, from types.Importer,
	sources map[string][]byte) (*Package, error) {
	p := &Package{Path: path, fset: fset, importer: from, info: &types.Info{
		Types:      map[ast.Expr]types.TypeAndValue{},
		Uses:       map[*ast.Ident]types.Object{},
		Defs:       map[*ast.Ident]types.Object{},
		Selections: map[*ast.SelectorExpr]*types.Selection{},
	}}
	var syntax []*ast.File
	for _, name := range sortedNames(sources) {
		parsed, err := parser.ParseFile(fset, name, sources[name],
			parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		p.files = append(p.files, &file{name, sources[name], parsed, outline(parsed)})
		syntax = append(syntax, parsed)
	}
	var err error
	p.types, err = (&types.Config{Importer: from}).Check(path, fset, syntax, p.info)
	return p, err
}

// outline returns a copy of a file without its function bodies.
func outline(original *ast.File) *ast.File {
	without := *original
	without.Decls = slices.Clone(original.Decls)
	for i, d := range without.Decls {
		if function, ok := d.(*ast.FuncDecl); ok {
			bodiless := *function
			bodiless.Body = nil
			without.Decls[i] = &bodiless
		}
	}
	return &without
}

// Compiles reports whether the package still compiles with a mutation. It ignores errors in other
// files, because a change within a function body cannot cause errors there. Those files do report
// false "unused import" errors, because they are checked without their function bodies.
func (p *Package) Compiles(m *Mutation) bool {
	var syntax []*ast.File
	for _, f := range p.files {
		parsed := f.outline
		if f.name == m.File {
			var err error
			parsed, err = parser.ParseFile(p.fset, f.name, m.Apply(f.source),
				parser.SkipObjectResolution)
			if err != nil {
				return false
			}
		}
		syntax = append(syntax, parsed)
	}
	compiles := true
	config := types.Config{Importer: p.importer, Error: func(err error) {
		var at types.Error
		if !errors.As(err, &at) || p.fset.Position(at.Pos).Filename == m.File {
			compiles = false
		}
	}}
	// Ignore the returned error: the Error callback above has already received it.
	_, _ = config.Check(p.Path, p.fset, syntax, nil)
	return compiles
}
