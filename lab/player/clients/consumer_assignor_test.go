package clients

import (
	"fmt"
	"testing"
)

func TestAssignors(t *testing.T) {
	for _, test := range []struct {
		assignor string
		// owned has the partitions of the first member.
		owned []int32
		want  string
	}{
		{"range", nil, "[t-0 t-1 t-2] [t-3 t-4]"},
		{roundRobin, nil, "[t-0 t-2 t-4] [t-1 t-3]"},
		{cooperativeSticky, []int32{0, 1, 2, 3, 4}, "[t-0 t-1 t-2] []"},
		{cooperativeSticky, []int32{1, 3, 4}, "[t-1 t-3 t-4] [t-0 t-2]"},
	} {
		a := &peer{id: "a", topics: []string{"t"}, owned: appendPartitions(nil, "t", test.owned)}
		b := &peer{id: "b", topics: []string{"t"}}
		distribute(test.assignor, map[string]int32{"t": 5, "unread": 1}, []*peer{b, a})
		if got := fmt.Sprint(a.assigned, b.assigned); got != test.want {
			t.Errorf("%s with %v: got %s, want %s", test.assignor, test.owned, got, test.want)
		}
	}
}
