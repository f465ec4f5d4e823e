package simtest

import (
	"slices"
	"testing"
)

func TestListFindsEverySubset(t *testing.T) {
	all := []int{0, 1, 2, 3, 4, 5, 6}
	for mask := range 1 << len(all) {
		needed := slices.DeleteFunc(slices.Clone(all), func(i int) bool { return mask>>i&1 == 0 })
		best := all
		minimal := shrinkList(all, func(items []int) (failed, stop bool) {
			if slices.ContainsFunc(needed, func(i int) bool { return !slices.Contains(items, i) }) {
				return false, false
			}
			best = items
			return true, false
		})
		if !minimal || best == nil || !slices.Equal(best, needed) {
			t.Errorf("got %#v (minimal: %v), want %v", best, minimal, needed)
		}
	}
}

func TestListStops(t *testing.T) {
	calls := 0
	minimal := shrinkList(make([]int, 100), func([]int) (failed, stop bool) {
		calls++
		return false, calls == 3
	})
	if minimal || calls != 3 {
		t.Errorf("minimal is %v after %d calls", minimal, calls)
	}
}
