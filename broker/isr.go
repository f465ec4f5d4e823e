package broker

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The leaders of a shard's partitions ask the controller to add followers that have caught up to
// those in sync, and to drop those that lag. One request is under way at a time, with as much
// as fits. What came of it the metadata tell, as they tell it to everybody.

const (
	alterPartitionVersion = 3
	// alterPause is how long to wait before a request that failed is made again.
	alterPause = 50 * time.Millisecond
	// alterPatience is how long its answer may take.
	alterPatience = 5 * time.Second
	// alteredMax is how many partitions it names at most: the controller decides them in one turn.
	alteredMax = 10_000
)

// ISRChanges is an event that simulations wait for: a leader asks for a change of who is in sync.
const ISRChanges = "who is in sync changes"

// lookAtISR has the isr of a partition looked at: a follower may have caught up.
func (s *Shard) lookAtISR(host *partition) {
	if !host.lookedAt {
		host.lookedAt = true
		s.caughtUp = append(s.caughtUp, host)
		s.isrMoved.Notify()
	}
}

// mayJoin reports whether a broker's process may be in sync: it serves, and has no successor.
func (s *Shard) mayJoin(id kafka.BrokerID, process kafka.BrokerEpoch) bool {
	b := s.image.Broker(id)
	return b != nil && b.Active() && b.Epoch == process
}

// isrLoop asks for changes as long as the shard lives.
func (s *Shard) isrLoop(t *task.Task) {
	lag := kafka.Milliseconds(s.node.Cluster.LagMs)
	for all := t.Now().Plus(lag / 2); !s.stopping; {
		if len(s.caughtUp) == 0 {
			_ = s.isrMoved.Wait(t, all, "a change of who is in sync") // either way there is something to do
		}
		hosts := s.caughtUp
		s.caughtUp = nil
		for _, host := range hosts {
			host.lookedAt = false
		}
		if t.Now() >= all {
			all = t.Now().Plus(lag / 2)
			hosts = s.inOrder()
		}
		var asked []proposed
		for i, host := range hosts {
			if i%hostsPerTurn == hostsPerTurn-1 {
				t.Yield()
			}
			if p := host.propose(s, t.Now(), lag); p != nil {
				asked = append(asked, proposed{host, p})
			}
		}
		members := 0
		for _, one := range asked {
			members = max(members, len(one.proposal.ISR))
		}
		for part := range slices.Chunk(asked, s.alteredAtOnce(members)) {
			if !s.propose(t, part) {
				t.Sleep(alterPause)
			}
		}
	}
}

// alteredAtOnce is how many partitions one AlterPartition may name, with so many in sync for each.
// A partition takes two elements more: its own, and one for its topic.
func (s *Shard) alteredAtOnce(members int) int {
	return max(1, min(alteredMax, s.elementsMax(wire.KeyAlterPartition)/(2+members)))
}

// proposed is a change that the controller is asked for.
type proposed struct {
	host     *partition
	proposal *replica.Proposal
}

// propose asks for changes. It reports false if some have to be asked for again.
func (s *Shard) propose(t *task.Task, asked []proposed) bool {
	q := kmsg.NewPtrAlterPartitionRequest()
	q.Version, q.BrokerID = alterPartitionVersion, int32(s.node.NodeID)
	q.BrokerEpoch = int64(s.brokerEpoch())
	for _, one := range asked {
		p := kmsg.NewAlterPartitionRequestTopicPartition()
		p.Partition, p.LeaderEpoch = int32(one.host.Partition.Partition), int32(one.proposal.Epoch)
		p.PartitionEpoch = int32(one.proposal.Version)
		for _, m := range one.proposal.ISR {
			member := kmsg.NewAlterPartitionRequestTopicPartitionNewEpochISR()
			member.BrokerID, member.BrokerEpoch = int32(m.ID), int64(m.Process)
			p.NewEpochISR = append(p.NewEpochISR, member)
		}
		topic := kmsg.NewAlterPartitionRequestTopic()
		topic.TopicID = one.host.Partition.Topic
		topic.Partitions = append(topic.Partitions, p)
		q.Topics = append(q.Topics, topic)
	}
	s.world.Trace.Event(ISRChanges, "", int64(len(asked)), 0)
	var response kmsg.Response
	s.on(t, 0, "AlterPartition", func(t *task.Task, first *Shard) {
		response = first.askActive(t, purposeReplicas, q, t.Now().Plus(alterPatience))
	})
	answer, ok := response.(*kmsg.AlterPartitionResponse)
	fine := true
	for i, one := range asked {
		code := kafka.ErrNotController
		if ok && answer.ErrorCode == 0 && i < len(answer.Topics) &&
			len(answer.Topics[i].Partitions) == 1 {
			code = kafka.ErrorCode(answer.Topics[i].Partitions[0].ErrorCode)
		}
		switch code {
		case kafka.None, kafka.ErrNewLeaderElected, kafka.ErrUnknownTopicID,
			kafka.ErrUnknownTopicOrPartition, kafka.ErrFencedLeaderEpoch, kafka.ErrInvalidUpdateVersion,
			kafka.ErrInvalidRequest:
			// The metadata say, or are about to.
		case kafka.ErrIneligibleReplica:
			one.host.Refused(one.proposal)
		default:
			one.host.Unanswered(one.proposal)
			s.lookAtISR(one.host)
			fine = false
		}
	}
	return fine
}
