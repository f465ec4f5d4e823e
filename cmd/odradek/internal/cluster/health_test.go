package cluster

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/console"
)

func TestHealth(t *testing.T) {
	partition := func(id, leader int32, replicas, isr []int32) kadm.PartitionDetail {
		return kadm.PartitionDetail{Topic: "a", Partition: id, Leader: leader, Replicas: replicas,
			ISR: isr}
	}
	metadata := &kadm.Metadata{
		Brokers: kadm.BrokerDetails{
			{NodeID: 1, Host: "one", Port: 9092}, {NodeID: 2, Host: "two", Port: 9092}},
		Topics: kadm.TopicDetails{"a": {Topic: "a", Partitions: kadm.PartitionDetails{
			0: partition(0, 1, []int32{1, 2}, []int32{1, 2}),
			1: partition(1, 1, []int32{1, 3}, []int32{1}),
			2: partition(2, -1, []int32{3}, []int32{3}),
		}}},
	}
	h := healthOf(metadata)
	var out strings.Builder
	rows := h.table()
	rows.Drop("disk full", "quorum", "healthy")
	if err := (&console.Console{Out: &out, OutTerminal: true}).Print(rows, false); err != nil {
		t.Fatal(err)
	}
	out.WriteString(h.inWords())
	want := strings.TrimPrefix(`
ID   UP    HOST   PORT   LEADS   HAS   BEHIND   LEADERLESS   ALONE
 1   yes   one    9092       2     2        0            0       1
 2   yes   two    9092       0     1        0            0       0
 3   no    -         -       0     2        1            1       0
3 partitions, of which
  1 without a leader: a-2
  1 with a replica that is behind: a-1
  1 in sync on one broker only, and gone as long as that is: a-1`, "\n")
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}
