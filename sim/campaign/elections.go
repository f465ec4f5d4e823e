package campaign

import (
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/chance"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// electLeader has a partition be led by its first replica, if that can.
func (d *admin) electLeader(t *task.Task, op *chance.Stream) {
	if target, partition := d.drawTarget(op); target != nil && !target.mayEnd {
		d.elect(t, op, target, partition)
	}
}

// bounce has a partition be led by one of its replicas after the other, while clients go on. A new
// leader knows least of what is committed, and the others may have what it lacks. So it is asked
// again and again where the records end, until it answers.
func (d *admin) bounce(t *task.Task, op *chance.Stream) {
	target, partition := d.drawTarget(op)
	if target == nil || target.mayEnd {
		return
	}
	nodes := uint64(d.run.shape.nodes)
	first := op.Below(nodes)
	for range 2 + op.Below(4) {
		first += 1 + op.Below(nodes-1)
		var replicas []int32
		for i := range nodes {
			replicas = append(replicas, 1+int32((first+i)%nodes))
		}
		broker := d.client.Any(t)
		if broker == nil {
			return
		}
		d.assign(t, op, broker, target, partition, replicas)
		election := broker.Send(electionOf(op, target, partition), true)
		next := d.client.Broker(t, kafka.BrokerID(replicas[0]))
		k := &cursor{topic: target, partition: partition}
		for tries := 0; tries < bounceTries && next != nil && next.Err() == nil &&
			d.listOver(t, next, k, kafka.LatestTimestamp, listWithEpoch) == nil; tries++ {
			t.Yield()
		}
		broker.Answer(t, election, 0)
	}
}

const (
	// bounceTries is how often a new leader is asked.
	bounceTries = 20
	// listWithEpoch is the first version of ListOffsets whose answer tells the leader's epoch.
	listWithEpoch = 4
)

// electionOf asks for a partition to be led by its first replica.
func electionOf(op *chance.Stream, target *topic, partition int32) *kmsg.ElectLeadersRequest {
	request := kmsg.NewPtrElectLeadersRequest()
	request.SetVersion(between(op, 0, 2))
	request.TimeoutMillis = adminTimeoutMillis
	request.Topics = []kmsg.ElectLeadersRequestTopic{
		{Topic: target.name, Partitions: []int32{partition}}}
	return request
}

func (d *admin) elect(t *task.Task, op *chance.Stream, target *topic, partition int32) {
	_, response := d.call(t, electionOf(op, target, partition))
	answer, ok := response.(*kmsg.ElectLeadersResponse)
	if !ok || len(answer.Topics) != 1 {
		return
	}
	switch code := kafka.ErrorCode(answer.Topics[0].Partitions[0].ErrorCode); {
	case code == kafka.None && answer.ErrorCode != 0:
		d.complain("%s-%d is said to have a new leader, by a request that has failed with %v",
			target.name, partition, kafka.ErrorCode(answer.ErrorCode))
	case code == kafka.ErrElectionNotNeeded, code == kafka.ErrPreferredLeaderNotAvailable:
	case refusesChange(code) && !d.run.mayPass(code):
		d.complainOfLoss("%s-%d cannot have its preferred leader: %v", target.name, partition, code)
	}
}
