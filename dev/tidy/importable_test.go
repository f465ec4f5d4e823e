package main

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"
)

// TestLegacyPackagesAreClosed checks that legacyPackages does not grow and has no stale name that a
// new package could reuse.
func TestLegacyPackagesAreClosed(t *testing.T) {
	const count = 86 // may only decrease
	legacy := fields(legacyPackages)
	if len(legacy) != count {
		t.Errorf("legacyPackages has %d entries, want %d: the list is closed", len(legacy), count)
	}
	// Parsing the whole repository takes seconds, and every package has a doc.go.
	var sources []source
	for _, dir := range append(legacy, ".") {
		name := path.Join(dir, "doc.go")
		if text, err := os.ReadFile(filepath.Join("..", "..", name)); err == nil {
			sources = append(sources, source{name, string(text)})
		}
	}
	repo := newFixture(sources)
	if repo.userPackages() == nil {
		t.Error(`the root doc.go lists no package, which disables the rule "importable"`)
	}
	for _, dir := range legacy {
		if !slices.ContainsFunc(repo.packages, func(p *pkg) bool {
			return p.dir == dir && p.importable()
		}) {
			t.Errorf("%s is not importable: remove it from legacyPackages", dir)
		}
	}
}
