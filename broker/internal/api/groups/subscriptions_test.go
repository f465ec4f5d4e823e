package groups

import (
	"slices"
	"strings"
	"testing"
)

func TestQueuedSubscriptionsShareOneList(t *testing.T) {
	var s subscriptions
	list := func(last string) []string {
		return strings.Fields(strings.Repeat("a ", sharedNamesMin) + last)
	}
	first := s.share(list("b"))
	second := s.share(list("b"))
	other := s.share(list("c"))
	if &first[0] != &second[0] {
		t.Error("equal lists are not shared")
	}
	if !slices.Equal(first, list("b")) || !slices.Equal(other, list("c")) {
		t.Errorf("the lists have changed to %v and %v", first, other)
	}
	for range 3 {
		s.release()
	}
	if s.received != nil || s.sorted != nil {
		t.Error("a list outlives its requests")
	}
}
