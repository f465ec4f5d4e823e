package main

import (
	"fmt"
	"go/ast"
	"slices"
	"strconv"
	"strings"
)

// layer is a folder, and the other folders that it may import.
type layer struct {
	dir     string
	imports string
}

// layers is the architecture, in which a folder imports only folders above it. A row covers the
// packages below its folder, unless they have their own row. Tests and test support are exempt.
//
// Do not change it to make a build pass: it must agree with docs/internals/architecture.md.
var layers = []layer{
	// The broker, which is deterministic.
	{"core/base", ""},
	{"core", "core/base"},
	{"controller", "core"},
	{"replica", "core controller"},
	{"broker", "core controller replica"},

	// The real world. Of these, only node links the broker.
	{"netio", "core"},
	{"diskio", "core"},
	{"client", "core netio"},
	{"node", "core broker netio diskio client"},

	// Kafka clients, which also work against Apache Kafka.
	{"schema", "core netio client"},
	{"streams", "core netio client schema"},
	{"connect", "core netio diskio client schema"},

	// Verification and teaching.
	{"jepsen", "core netio client node streams"},
	{"sim", "core controller replica broker netio client node schema jepsen"},
	{"lab", "core controller replica broker netio client jepsen sim"},

	// Programs.
	{"cmd", "core controller broker netio diskio client node schema streams connect jepsen sim lab"},
	{"dev", "core netio diskio client node schema streams jepsen sim lab"},
	{"examples", "node streams connect core/variant lab/protocols cmd/labcmd"},
	{"deploy", ""},
}

// testFolders have code that exists to test the others. It may import their test support.
var testFolders = []string{"jepsen", "sim", "lab", "cmd", "dev"}

// layerOf returns the row that covers a package.
func layerOf(dir string) (layer, bool) {
	i := slices.IndexFunc(layers, func(l layer) bool { return under(dir, l.dir) })
	if i < 0 {
		return layer{}, false
	}
	return layers[i], true
}

// under reports whether dir is one of the folders, or below one.
func under(dir string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool {
		return strings.HasPrefix(dir+"/", folder+"/")
	})
}

// isTestSupport reports whether a package only serves tests, as node/nodetest does.
func isTestSupport(dir string) bool {
	return slices.ContainsFunc(strings.Split(dir, "/"), func(name string) bool {
		return strings.HasSuffix(name, "test") || name == "simulation"
	})
}

// mayImport reports whether the code of package from, which is in layer l, may import package to.
func (l layer) mayImport(from, to string) bool {
	if isTestSupport(from) {
		return true
	}
	// Test support would be a way around the table.
	if isTestSupport(to) && !under(from, testFolders...) {
		return false
	}
	return under(to, l.dir) || under(to, strings.Fields(l.imports)...)
}

func checkImportOrder(t *tree) {
	for _, p := range t.packages {
		own, ok := layerOf(p.dir)
		if !ok && p.dir != "." {
			t.report(p.files[0].name, 1, "import-order",
				fmt.Sprintf("package %s is in no layer", p.dir),
				"move it into one of the folders in dev/tidy/order.go")
			continue
		}
		for _, f := range p.files {
			t.eachImport(f, func(spec *ast.ImportSpec, path string) {
				to, inside := strings.CutPrefix(path, t.module+"/")
				if inside && !f.test && !own.mayImport(p.dir, to) {
					t.reportAt(f, spec.Pos(), "import-order",
						fmt.Sprintf("%s may not import %s", p.dir, to),
						"move the shared code to a lower package, or have the caller pass it in")
				}
			})
		}
	}
}

func (t *tree) eachImport(f *file, visit func(spec *ast.ImportSpec, path string)) {
	for _, spec := range f.syntax.Imports {
		if path, err := strconv.Unquote(spec.Path.Value); err == nil {
			visit(spec, path)
		}
	}
}
