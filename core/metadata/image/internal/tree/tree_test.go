package tree

import (
	"cmp"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
)

// Every version of a tree stays balanced and equal to a Go map with the same updates.
func TestTreeMatchesMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		current := New[int, int](cmp.Compare[int])
		model := map[int]int{}
		type version struct {
			tree  Tree[int, int]
			model map[int]int
		}
		var versions []version
		for i := range rapid.IntRange(0, 300).Draw(t, "operations") {
			key := rapid.IntRange(0, 60).Draw(t, "key")
			if rapid.IntRange(0, 2).Draw(t, "delete") == 0 {
				current = Delete(current, key)
				delete(model, key)
			} else {
				current = Set(current, key, i)
				model[key] = i
			}
			if i%20 == 0 {
				versions = append(versions, version{current, maps.Clone(model)})
			}
		}
		versions = append(versions, version{current, model})
		for _, v := range versions {
			checkBalance(t, v.tree.root)
			if Len(v.tree) != len(v.model) {
				t.Fatalf("%d keys, want %d", Len(v.tree), len(v.model))
			}
			var keys []int
			for key, value := range All(v.tree) {
				keys = append(keys, key)
				if got, ok := Get(v.tree, key); !ok || got != value || value != v.model[key] {
					t.Fatalf("%d is %d", key, value)
				}
			}
			if !slices.Equal(keys, slices.Sorted(maps.Keys(v.model))) {
				t.Fatalf("keys %v", keys)
			}
			first := rapid.IntRange(-1, 61).Draw(t, "first")
			var rest []int
			for key := range From(v.tree, first) {
				rest = append(rest, key)
			}
			at, _ := slices.BinarySearch(keys, first)
			if !slices.Equal(rest, keys[at:]) {
				t.Fatalf("from %d: %v of %v", first, rest, keys)
			}
		}
	})
}

func checkBalance(t *rapid.T, n *node[int, int]) {
	if n == nil {
		return
	}
	if n.size != size(n.left)+size(n.right)+1 {
		t.Fatal("a size is wrong")
	}
	left, right := weight(n.left), weight(n.right)
	if left > weightRatio*right || right > weightRatio*left {
		t.Fatalf("siblings of %d and %d", size(n.left), size(n.right))
	}
	checkBalance(t, n.left)
	checkBalance(t, n.right)
}

func TestIterationStopsEarly(t *testing.T) {
	current := New[int, int](cmp.Compare[int])
	for i := range 100 {
		current = Set(current, i, i)
	}
	seen := 0
	for key := range All(current) {
		if seen++; key == 10 {
			break
		}
	}
	if seen != 11 {
		t.Fatalf("%d keys were seen", seen)
	}
}
