package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
)

// exports maps an import path to the file that holds its compiled types.
type exports map[string]string

// listExports runs go list to get the export data of the patterns and their dependencies. It omits
// packages that do not compile; checkTypes reports those.
func listExports(root string, patterns ...string) (exports, error) {
	args := append([]string{"list", "-e", "-deps", "-export", "-json=ImportPath,Export"}, patterns...)
	list := exec.Command("go", args...)
	list.Dir = root
	var errs bytes.Buffer
	list.Stderr = &errs
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w: %s", err, errs.String())
	}
	found := exports{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var entry struct{ ImportPath, Export string }
		if err := decoder.Decode(&entry); errors.Is(err, io.EOF) {
			return found, nil
		} else if err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		if entry.Export != "" {
			found[entry.ImportPath] = entry.Export
		}
	}
}

// open is the lookup function for go/importer.
func (e exports) open(path string) (io.ReadCloser, error) {
	if e[path] == "" {
		return nil, fmt.Errorf("no type information for %s: check that it compiles", path)
	}
	return os.Open(e[path])
}

// checkTypes reports the violations that need type information: ranging over a map or channel,
// banned functions under any import name, and floating point.
func checkTypes(t *tree) {
	from := t.importer
	if from == nil {
		from = importer.ForCompiler(t.fset, "gc", t.exports.open)
	}
	for _, p := range t.packages {
		if !isDeterministic(p.dir) {
			continue
		}
		var files []*ast.File
		for _, f := range p.files {
			if f.built && !f.test {
				files = append(files, f.syntax)
			} else if !f.test {
				t.report(f.name, 1, "compile", "a build constraint hides this file from the type checks",
					"move platform-specific code to netio or diskio")
			}
		}
		info := &types.Info{
			Types: map[ast.Expr]types.TypeAndValue{},
			Uses:  map[*ast.Ident]types.Object{},
		}
		config := types.Config{Importer: from, Error: func(err error) { t.reportTypeError(p, err) }}
		// Ignore the returned error: the Error callback above reports every error. Check still fills in
		// info as far as possible.
		_, _ = config.Check(t.module+"/"+p.dir, t.fset, files, info)
		for _, f := range p.files {
			if f.built && !f.test {
				t.checkTyped(f, info)
			}
		}
	}
}

func (t *tree) reportTypeError(p *pkg, err error) {
	file, line, message := p.files[0].name, 1, err.Error()
	var at types.Error
	if errors.As(err, &at) {
		position := at.Fset.Position(at.Pos)
		message = at.Msg
		if position.IsValid() {
			file, line = position.Filename, position.Line
		}
	}
	t.report(file, line, "compile", message, "fix the compile error so that the package can be "+
		"checked")
}

func (t *tree) checkTyped(f *file, info *types.Info) {
	floatLine := 0
	ast.Inspect(f.syntax, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.RangeStmt:
			t.checkRange(f, n, info)
		case *ast.Ident:
			t.checkUse(f, n, info.Uses[n])
		}
		if e, ok := n.(ast.Expr); ok && isFloat(info.Types[e].Type) && t.line(e.Pos()) != floatLine {
			floatLine = t.line(e.Pos())
			t.reportAt(f, e.Pos(), "float",
				"floating-point rounding varies by compiler and architecture",
				"integers in the smallest unit: nanoseconds, bytes, parts per million")
		}
		return true
	})
}

func (t *tree) checkRange(f *file, n *ast.RangeStmt, info *types.Info) {
	typ := info.Types[n.X].Type
	if typ == nil {
		return
	}
	switch coreOf(typ).(type) {
	case *types.Map:
		t.reportAt(f, n.Pos(), "map-range", "map iteration order is nondeterministic",
			"order.Map, or sort the keys first")
	case *types.Chan:
		t.reportChannel(f, n.Pos())
	}
}

// coreOf returns the underlying type of typ. For a type parameter with a constraint such as
// ~map[K]V, it returns the type in the constraint, or the first one if the constraint is a union.
func coreOf(typ types.Type) types.Type {
	parameter, ok := typ.(*types.TypeParam)
	if !ok {
		return typ.Underlying()
	}
	constraint, ok := parameter.Constraint().Underlying().(*types.Interface)
	if !ok || constraint.NumEmbeddeds() != 1 {
		return typ.Underlying()
	}
	union, ok := constraint.EmbeddedType(0).(*types.Union)
	if !ok {
		return constraint.EmbeddedType(0).Underlying()
	}
	return union.Term(0).Type().Underlying()
}

func (t *tree) checkUse(f *file, id *ast.Ident, object types.Object) {
	name := fullName(object)
	if b, ok := bannedCalls[name]; ok {
		t.reportAt(f, id.Pos(), b.name, name+" depends on more than the seed", b.instead)
	}
}

// fullName returns pkg.Name for a function or package variable, and pkg.Type.Name for a method.
func fullName(object types.Object) string {
	switch o := object.(type) {
	case *types.Func:
		return strings.NewReplacer("(", "", ")", "", "*", "").Replace(o.FullName())
	case *types.Var:
		if o.Pkg() != nil && o.Parent() == o.Pkg().Scope() {
			return o.Pkg().Path() + "." + o.Name()
		}
	}
	return ""
}

func isFloat(typ types.Type) bool {
	if typ == nil {
		return false
	}
	basic, ok := typ.Underlying().(*types.Basic)
	return ok && basic.Info()&(types.IsFloat|types.IsComplex) != 0 &&
		basic.Kind() != types.UntypedFloat
}
