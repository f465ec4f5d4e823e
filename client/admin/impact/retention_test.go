package impact

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
)

func TestAReplicaMayHaveOnlyWhatIsNotUploaded(t *testing.T) {
	failed := kadm.ListedOffset{Err: kerr.RequestTimedOut}
	for name, c := range map[string]struct {
		leader int64
		last   kadm.ListedOffset
		policy string
		want   int64
	}{
		"all is local on the leader":   {10, kadm.ListedOffset{Offset: 79}, "delete", 80},
		"the leader has offloaded":     {30, kadm.ListedOffset{Offset: 79}, "delete", 80},
		"nothing is uploaded":          {10, kadm.ListedOffset{Offset: -1}, "delete", 10},
		"a mirror":                     {10, kadm.ListedOffset{Offset: 79}, "compact", 10},
		"the store is down":            {30, failed, "delete", 100},
		"a broker that cannot tell it": {10, failed, "delete", 10},
	} {
		log := admin.LogExtent{Start: 10, End: 100}
		got := highestLocalStart(log, c.leader, c.last, values{cleanupPolicy: c.policy})
		if got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
