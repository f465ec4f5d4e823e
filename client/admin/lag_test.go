package admin

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

func TestSetPartitionsMergesOffsetsAndAssignments(t *testing.T) {
	g := &Group{Members: []Member{{ID: "m", Assigned: Assignment{{"a", []int32{1, 2}}}}}}
	g.setPartitions(kadm.OffsetResponses{"a": {
		0: {Offset: kadm.Offset{Topic: "a", Partition: 0, At: 4}},
		1: {Offset: kadm.Offset{Topic: "a", Partition: 1, At: 12}}}})
	for i, want := range []int64{4, 12, -1} {
		if p := g.Partitions[i]; p.Committed != want || (p.Member != nil) != (i > 0) {
			t.Errorf("got %+v, want offset %d", p, want)
		}
	}
}
