package server_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
)

// An ELR member cannot re-replicate a lost log while it is electable, so it must report the loss.
func TestAnELRMemberWithoutItsLogRejoinsTheISR(t *testing.T) {
	s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
	s.steps(s.second.Stop, s.third.Stop)
	s.third.Disk().RemoveAll("orders-0")
	s.steps(s.third.Start)
	s.expect(s.first, 2)
}

// A node on a replaced disk knows only its static voters. If the quorum has directory IDs, the node
// must not vote under its former one, because it has lost the log that justified that vote.
func TestAStaticVoterRejectsAVoteForAnotherDirectory(t *testing.T) {
	s := newReplicaSet(t, config.FlushDurable, "1", 1, 2, 3)
	candidate, voter := s.first, s.second
	epoch := int32(voter.Quorum().Epoch())
	q := &kmsg.VoteRequest{Version: 2, VoterID: int32(voter.ID),
		Topics: []kmsg.VoteRequestTopic{{Topic: kafka.MetadataTopic,
			Partitions: []kmsg.VoteRequestTopicPartition{{CandidateID: int32(candidate.ID),
				CandidateEpoch: epoch + 1, LastOffsetEpoch: epoch, LastOffset: 1 << 20,
				VoterDirectoryID: [16]byte{1}}}}}}
	var response kmsg.Response
	s.driver.Spawn(0, "vote", func(on *task.Task, w *env.World) {
		options := client.Options{World: w, Stamp: func() int64 { return 1 }}
		conn := suite.Must(client.Dial(on, options, voter.PeersAddress(), kafka.Never))
		defer conn.Close()
		_, response = conn.Call(on, q)
	})
	s.world.RunFor(time.Second)
	vote := response.(*kmsg.VoteResponse).Topics[0].Partitions[0]
	if vote.VoteGranted || kafka.ErrorCode(vote.ErrorCode) != kafka.ErrInvalidVoterKey {
		t.Errorf("got %+v, want INVALID_VOTER_KEY", vote)
	}
}
