package branchcount

import (
	"slices"
	"testing"
)

func TestTakeReturnsEachReachedBranchOnce(t *testing.T) {
	Pause()
	Hit(5)
	Resume()
	Hit(Max - 1)
	Hit(7)
	Hit(7)
	if !If(0, true) || If(3, false) {
		t.Error("If does not return its condition")
	}
	if got, want := Take(), []int{0, 7, Max - 1}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := Take(); len(got) > 0 {
		t.Errorf("the next run starts with %v", got)
	}
}
