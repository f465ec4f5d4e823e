package tree_test

import (
	"testing"

	"odradek/core/metadata/image/internal/tree"
)

func TestUnsharedSkipsSharedNodes(t *testing.T) {
	const size = 20_000
	comparisons := 0
	old := tree.New[int, bool](func(a, b int) int {
		comparisons++
		return a - b
	})
	for i := range size {
		old = tree.Set(old, i, false)
	}
	next := tree.Set(old, 4711, true)
	comparisons = 0
	found := false
	for _, changed := range tree.Unshared(next, old, 0, size) {
		found = found || changed
	}
	if !found || comparisons > size/20 {
		t.Errorf("found is %t after %d comparisons", found, comparisons)
	}
}
