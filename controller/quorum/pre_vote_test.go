package quorum

import (
	"testing"

	"odradek/controller/raft"
	"odradek/core/kafka"
)

func TestAFetchResponseStandsInForAPreVote(t *testing.T) {
	for code, want := range map[kafka.ErrorCode]raft.Response{
		kafka.None:                     {},
		kafka.ErrNotLeaderOrFollower:   {Granted: true},
		kafka.ErrUnknownLeaderEpoch:    {Granted: true},
		kafka.ErrInconsistentClusterID: {Code: kafka.ErrInconsistentClusterID},
	} {
		got := preVoteFrom(&raft.Response{Code: code, Epoch: 4, Leader: 2})
		if got.Code != want.Code || got.Granted != want.Granted || got.Epoch != 4 || got.Leader != 2 {
			t.Errorf("%v: %+v", code, got)
		}
	}
}
