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

	"odradek/dev/testkit/script"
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
	if !script.Rewriting() {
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

func TestLayersImportOnlyEarlierOnes(t *testing.T) {
	var earlier []string
	for _, l := range layers {
		for imported := range strings.FieldsSeq(l.imports) {
			if !under(imported, earlier...) {
				t.Errorf("%s may import %s, which is not above it", l.dir, imported)
			}
		}
		earlier = append(earlier, l.dir)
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
