package admin

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

func TestLag(t *testing.T) {
	g := &Group{Members: []Member{{ID: "m", Assigned: Assignment{{"a", []int32{1, 2}}}}}}
	g.setPartitions(kadm.OffsetResponses{"a": {
		0: {Offset: kadm.Offset{Topic: "a", Partition: 0, At: 4}},
		1: {Offset: kadm.Offset{Topic: "a", Partition: 1, At: 12}}}})
	ends := kadm.ListedOffsets{"a": {0: {Offset: 10}, 1: {Offset: 10}, 2: {Offset: 10}}}
	g.setLag(ends)
	// Partition 1 is committed past its end; partition 2 is assigned but has no committed offset.
	for i, want := range []int64{6, 0, -1} {
		if p := g.Partitions[i]; p.Lag != want || (p.Member != nil) != (i > 0) {
			t.Errorf("got %+v, want lag %d", p, want)
		}
	}
	if g.Lag() != 6 {
		t.Errorf("total lag %d, want 6", g.Lag())
	}
	ends["a"][0] = kadm.ListedOffset{Err: kerr.LeaderNotAvailable}
	if g.setLag(ends); g.Lag() != -1 {
		t.Errorf("total lag %d with an offline partition, want -1", g.Lag())
	}
}
