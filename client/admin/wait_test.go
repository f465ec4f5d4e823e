package admin

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type replicaState = kmsg.DescribeQuorumResponseTopicPartitionReplicaState

func TestVotersMustFetchAfterTheWaitBegins(t *testing.T) {
	var w HealthWait
	for _, step := range []struct {
		name              string
		epoch             int32
		now, fetched, end int64
		want              string
	}{
		{"a recent fetch proves nothing", 1, 1000, 999, 50, "not yet confirmed"},
		{"nor does the response to a parked fetch", 1, 2000, 1499, 50, "not yet confirmed"},
		{"fetching, but behind", 1, 3000, 2999, 20, "voter 2 is 30 records behind"},
		{"a new leader has another clock", 2, 9000, 8999, 50, "not yet confirmed"},
		{"caught up", 2, 9900, 9800, 50, "[]"},
	} {
		got := fmt.Sprint(w.confirmVoters(&QuorumState{LeaderID: 1, LeaderEpoch: step.epoch,
			HighWatermark: 50, CurrentVoters: []replicaState{
				{ReplicaID: 1, LastFetchTimestamp: step.now, LogEndOffset: 50},
				{ReplicaID: 2, LastFetchTimestamp: step.fetched, LogEndOffset: step.end}}}))
		if !strings.Contains(got, step.want) {
			t.Errorf("%s: got %s, want %s", step.name, got, step.want)
		}
	}
}

type fixedResponse struct{ kmsg.Response }

func (r fixedResponse) Request(context.Context, kmsg.Request) (kmsg.Response, error) {
	return r.Response, nil
}

func TestFailedLogDirectoryIsAProblem(t *testing.T) {
	h := HealthOf(&kadm.Metadata{Brokers: kadm.BrokerDetails{{NodeID: 1}}})
	err := h.Brokers[1].probeDirs(t.Context(), fixedResponse{&kmsg.DescribeLogDirsResponse{
		Dirs: []kmsg.DescribeLogDirsResponseDir{{Dir: "/a"},
			{Dir: "/b", ErrorCode: kerr.KafkaStorageError.Code}}}})
	if got := fmt.Sprint(h.Problems()); err != nil || !strings.Contains(got, "log directory: /b ") {
		t.Error(got, err)
	}
}
