package main

import (
	"errors"
	"fmt"
	"go/importer"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"odradek/dev/testkit/golden"
)

func TestNewExemptionMustBeListed(t *testing.T) {
	list := filepath.Join(t.TempDir(), "exemptions.txt")
	check := func(code string, rewrite bool) error {
		fixture := newFixture([]source{{"cmd/a/doc.go", "// Package a.\npackage a\n" + code}})
		fixture.run()
		return checkExemptions(list, fixture, rewrite)
	}
	if err := errors.Join(check("", true), check("", false)); err != nil {
		t.Fatal(err)
	}
	if check("//tidy:"+"allow short-name it means hardware\nvar hw int\n", false) == nil {
		t.Error("an exemption that is not in the list was accepted")
	}
}

func TestFunctionLengthIsAdvice(t *testing.T) {
	fixture := newFixture([]source{{"cmd/a/doc.go", "// Package a.\npackage a\n" +
		"func long() {" + strings.Repeat("\n", 70) + "}\n" +
		"func short() {" + strings.Repeat("\n", 69) + "}\n"}})
	if found := fixture.run(); len(found) > 0 {
		t.Errorf("got findings: %v", found)
	}
	want := []string{"cmd/a/doc.go:3: long has 71 lines"}
	if got := fixture.longFunctions(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestFixtures runs the rules on small trees that violate them. In a fixture, each file follows a
// "-- name --" line, and the expected output follows "-- findings --".
func TestFixtures(t *testing.T) {
	names, err := filepath.Glob(filepath.Join("testdata", "rules", "*.txt"))
	if err != nil || len(names) == 0 {
		t.Fatalf("no fixtures: %v", err)
	}
	var imports []string
	for _, name := range names {
		imports = append(imports, importsOf(t, name)...)
	}
	slices.Sort(imports)
	std, err := listExports(".", slices.Compact(imports)...)
	if err != nil {
		t.Fatal(err)
	}
	broken := map[string]bool{}
	for _, name := range names {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txt"), func(t *testing.T) {
			sources, _ := splitFixture(t, name)
			fixture := newFixture(sources)
			fixture.importer = fixtureImporter{
				importer.ForCompiler(fixture.fset, "gc", std.open),
			}
			var out strings.Builder
			for _, f := range fixture.run() {
				broken[f.rule] = true
				out.WriteString(f.String() + "\n")
			}
			goldenFixture(t, name, out.String())
		})
	}
	for _, r := range rules() {
		if !broken[r.name] {
			t.Errorf("no fixture in testdata/rules breaks the rule %q: does it work?", r.name)
		}
	}
}

// Files that a build constraint limits to another platform are checked too. Deterministic packages
// may not have such files.
func TestFilesOfOtherPlatformsAreChecked(t *testing.T) {
	const constraint = "//go:build plan9\n\npackage p\n"
	root := t.TempDir()
	if err := os.CopyFS(root, fstest.MapFS{
		"core/log/other.go": {Data: []byte(constraint)},
		"netio/other.go":    {Data: []byte(constraint + "import _ \"odradek/broker\"\n")},
	}); err != nil {
		t.Fatal(err)
	}
	repo, err := readTree(root, "odradek")
	if err != nil {
		t.Fatal(err)
	}
	found := fmt.Sprint(repo.run())
	for _, want := range []string{"netio/other.go:4", "a build constraint hides"} {
		if !strings.Contains(found, want) {
			t.Errorf("no finding contains %q:\n%s", want, found)
		}
	}
}

// fixtureImporter imports the standard library, and returns an empty package for any other path.
type fixtureImporter struct{ std types.Importer }

func (i fixtureImporter) Import(path string) (*types.Package, error) {
	if !isStandard(path) {
		empty := types.NewPackage(path, filepath.Base(path))
		empty.MarkComplete()
		return empty, nil
	}
	return i.std.Import(path)
}

func isStandard(path string) bool {
	first, _, _ := strings.Cut(path, "/")
	return first != "odradek" && !strings.Contains(first, ".")
}

type source struct{ name, text string }

// splitFixture splits a fixture into its files and its expected findings.
func splitFixture(t *testing.T, name string) (sources []source, findings string) {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range strings.SplitAfter(string(text), "\n") {
		if title, ok := strings.CutPrefix(strings.TrimSpace(line), "-- "); ok {
			sources = append(sources, source{name: strings.TrimSuffix(title, " --")})
		} else if len(sources) > 0 {
			sources[len(sources)-1].text += line
		}
	}
	last := len(sources) - 1
	if last < 0 || sources[last].name != "findings" {
		return sources, ""
	}
	return sources[:last], sources[last].text
}

func newFixture(sources []source) *tree {
	t := newTree("odradek")
	packages := map[string]*pkg{}
	for _, s := range sources {
		dir := filepath.ToSlash(filepath.Dir(s.name))
		if packages[dir] == nil {
			packages[dir] = &pkg{dir: dir}
		}
		t.add(packages[dir], s.name, []byte(s.text), true)
		if p := packages[dir]; len(p.files) == 1 {
			t.packages = append(t.packages, p)
		}
	}
	return t
}

// importsOf returns the standard packages that a fixture imports, so that their export data can be
// loaded.
func importsOf(t *testing.T, name string) []string {
	sources, _ := splitFixture(t, name)
	var std []string
	fixture := newFixture(sources)
	fixture.eachFile(func(_ *pkg, f *file) {
		for _, spec := range f.syntax.Imports {
			path := strings.Trim(spec.Path.Value, `"`)
			if isStandard(path) {
				std = append(std, path)
			}
		}
	})
	return std
}

func goldenFixture(t *testing.T, name, got string) {
	t.Helper()
	sources, want := splitFixture(t, name)
	if got == want {
		return
	}
	if !golden.Rewriting() {
		t.Fatalf("%s: got\n%s\nwant\n%s", name, got, want)
	}
	var out strings.Builder
	for _, s := range append(sources, source{"findings", got}) {
		out.WriteString("-- " + s.name + " --\n" + s.text)
	}
	if err := os.WriteFile(name, []byte(out.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestParseOrder(t *testing.T) {
	o := parseOrder("a, b < c < d; # a comment\n e < d/sub;")
	for _, c := range []struct {
		from, to string
		want     bool
	}{
		{"c", "a", true}, {"d", "a", true}, {"d", "c", true}, {"d/x", "c", true},
		{"d/x", "d/y", true}, {"d/sub", "e", true},
		{"a", "b", false}, {"a", "c", false}, {"c", "d", false}, {"d", "e", false},
		{"d/sub", "a", false}, {"d", "d/sub", false}, {"nowhere", "a", false}, {"a", "nowhere", false},
	} {
		if got := o.allows(c.from, c.to); got != c.want {
			t.Errorf("may %s import %s: got %v, want %v", c.from, c.to, got, c.want)
		}
	}
}

// A cycle in importOrder would let all packages in the cycle import each other.
func TestImportOrderHasNoCycle(t *testing.T) {
	o := parseOrder(importOrder)
	for _, name := range o.names {
		if o.below[name][name] {
			t.Errorf("%s stands below itself", name)
		}
	}
}

// TestInternalLayers checks that importOrder itself keeps the top-level internal directory below
// the broker and the simulator, and core/base free of domain logic.
func TestInternalLayers(t *testing.T) {
	under := func(name string, dirs ...string) bool {
		return slices.ContainsFunc(dirs, func(dir string) bool {
			return strings.HasPrefix(name+"/", dir+"/")
		})
	}
	o := parseOrder(importOrder)
	for _, from := range o.names {
		for to := range o.below[from] {
			switch {
			case under(from, "core/base") && !under(to, "core/base"):
				t.Errorf("%s may import %s: core/base imports no other layer", from, to)
			case under(from, "sim/apprun", "sim") && o.allows("sim", to):
				// sim and cmd/odradek share them, so Go's visibility rule permits no other place.
			case under(from, "internal") && !under(to, "internal", "core", "diskio", "netio/certs"):
				t.Errorf("%s may import %s: move the package under its owner", from, to)
			case inBroker(from) && under(to, "client/admin", "client", "diskio", "netio"):
				t.Errorf("%s may import %s: the broker uses neither a client nor real I/O", from, to)
			}
		}
	}
}

// The determinism rules do not inspect core/base, which the broker may import.
func TestBrokerCannotImportTheEnvironment(t *testing.T) {
	o := parseOrder(importOrder)
	for _, name := range []string{"memlimit", "version", "wait"} {
		if o.allows("broker", "core/base/"+name) {
			t.Errorf("the broker may import %s, which depends on the machine or the build", name)
		}
	}
}

func TestCamelParts(t *testing.T) {
	for name, want := range map[string]string{
		"hw": "hw", "HW": "hw", "newHW": "new hw", "hwMark": "hw mark", "HTTPServer": "http server",
		"leo_2": "leo", "show": "show", "leonard": "leonard", "logEndOffset": "log end offset",
		"a": "a", "_": "", "x1y": "x y",
	} {
		if got := strings.Join(camelParts(name), " "); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
