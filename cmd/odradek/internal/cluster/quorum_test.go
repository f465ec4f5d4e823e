package cluster

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestQuorumInWords(t *testing.T) {
	for fetched, want := range map[int64]string{
		9000: "Controllers: 1, 2 (active), 3; any one of them may end.",
		1000: "Controllers: 1, 2 (active), 3 (silent); if one more ends, nothing is elected, created" +
			" or changed.",
	} {
		got := quorumInWords(&quorumState{LeaderID: 2,
			CurrentVoters: []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
				{ReplicaID: 2, LastFetchTimestamp: 10_000}, {ReplicaID: 1, LastFetchTimestamp: 9900},
				{ReplicaID: 3, LastFetchTimestamp: fetched}}})
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
