package clients

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// electLeader requests a preferred leader election.
func (a *admin) electLeader(t *task.Task, op *chance.Stream) {
	if target, partition := a.DrawPartition(op); target != nil && !target.Temporary {
		a.elect(t, op, target, partition)
	}
}

// rotateLeader rotates a partition's leadership under load. It polls each new leader for its end
// offset until the leader responds. This tests the moment just after an election, when the new
// leader may have a stale high watermark and lack records that other replicas have.
func (a *admin) rotateLeader(t *task.Task, op *chance.Stream) {
	target, partition := a.DrawPartition(op)
	if target == nil || target.Temporary {
		return
	}
	nodes := uint64(a.Run.Shape.Nodes)
	first := op.Below(nodes)
	for range 2 + op.Below(4) {
		first += 1 + op.Below(nodes-1)
		var replicas []int32
		for i := range nodes {
			replicas = append(replicas, 1+int32((first+i)%nodes))
		}
		broker := a.Client.Any(t)
		if broker == nil {
			return
		}
		a.assign(t, op, broker, target, partition, replicas)
		election := broker.Send(harness.PreferredElection(op, target, partition), true)
		next := a.Client.Broker(t, kafka.BrokerID(replicas[0]))
		k := &Cursor{Topic: target, Partition: partition}
		for tries := 0; tries < leaderPollsMax && next != nil && next.Err() == nil &&
			ListOffsetOn(a.Actor, t, next, k, kafka.LatestTimestamp, listWithEpoch) == nil; tries++ {
			t.Yield()
		}
		broker.Await(t, election, 0)
	}
}

const (
	// leaderPollsMax limits the polls of a new leader.
	leaderPollsMax = 20
	// listWithEpoch is the first ListOffsets version that returns the leader epoch.
	listWithEpoch = 4
)

func (a *admin) elect(t *task.Task, op *chance.Stream, target *harness.Topic, partition int32) {
	_, response := a.Call(t, harness.PreferredElection(op, target, partition))
	reply, ok := response.(*kmsg.ElectLeadersResponse)
	if !ok || len(reply.Topics) != 1 {
		return
	}
	switch code := kafka.ErrorCode(reply.Topics[0].Partitions[0].ErrorCode); {
	case code == kafka.None && reply.ErrorCode != 0:
		a.Fail("ElectLeaders reports a new leader for %s-%d but failed with %v",
			target.Name, partition, kafka.ErrorCode(reply.ErrorCode))
	case code == kafka.ErrElectionNotNeeded, code == kafka.ErrPreferredLeaderNotAvailable:
	case harness.RejectsChange(code) && !a.Run.Tolerates(code):
		a.FailOnLoss("%s-%d: preferred leader election failed: %v", target.Name, partition, code)
	}
}
